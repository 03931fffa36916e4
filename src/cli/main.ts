// The command line: finds the command, parses its flags, prints errors and sets the exit code.

import '../runtime/node-22.ts';
import { EXIT, ExpectedError } from '../runtime/exit-code.ts';
import { didYouMean } from '../runtime/did-you-mean.ts';
import { beforeDashes, type Command, parseInvocation, UsageError } from './command.ts';
import { COMMANDS } from './commands/registry.ts';
import { endProcess } from './end-process.ts';
import { helpOf } from './help.ts';
import { outliveReaders } from './output.ts';
import { allowRestart } from '../runtime/restart.ts';
import { guardTerminal } from '../runtime/terminal-guard.ts';
import { widthOf } from '../runtime/terminal.ts';
import { version } from '../runtime/version.ts';

export async function main(argv: readonly string[]): Promise<void> {
  outliveReaders();
  guardTerminal();
  allowRestart();
  endProcess(await execute(argv));
}

export async function execute(argv: readonly string[]): Promise<number> {
  try {
    return await dispatch(argv);
  } catch (error) {
    process.stderr.write(`windtunnel: ${describe(error)}\n`);
    return error instanceof ExpectedError ? error.exitCode : EXIT.error;
  }
}

async function dispatch(argv: readonly string[]): Promise<number> {
  const [name, ...rest] = argv;
  if (name === undefined || name === '--help' || name === '-h' || name === 'help') {
    const topic = name === 'help' ? rest[0] : undefined;
    process.stdout.write(topic === undefined ? overview() : helpOf(await load(topic), widthOf(process.stdout)));
    return EXIT.passed;
  }
  if (name === '--version' || name === '-v') {
    process.stdout.write(`windtunnel ${version()} (Node ${process.version})\n`);
    return EXIT.passed;
  }
  const command = await load(name);
  if (beforeDashes(rest).some((arg) => arg === '--help' || arg === '-h')) {
    process.stdout.write(helpOf(command, widthOf(process.stdout)));
    return EXIT.passed;
  }
  return command.run(parseInvocation(command, rest));
}

async function load(name: string): Promise<Command> {
  const entry = COMMANDS.find((each) => each.name === name);
  if (entry !== undefined) return { ...entry, ...(await entry.load()) };
  const names = COMMANDS.map((each) => each.name);
  throw new UsageError(`unknown command '${name}'${didYouMean(name, names)} (windtunnel --help lists the commands)`);
}

export function allCommands(): Promise<Command[]> {
  return Promise.all(COMMANDS.map(({ name }) => load(name)));
}

/** Returns the commands for users, in the order of the help text. */
export async function publicCommands(): Promise<Command[]> {
  return (await allCommands()).filter((command) => !command.internal);
}

function overview(): string {
  const rows = COMMANDS.filter(({ internal }) => !internal).map(
    (command) => [`${command.name} ${command.arguments}`.trim(), command.summary] as const,
  );
  const width = Math.max(...rows.map(([left]) => left.length));
  return [
    'Windtunnel puts a distributed system under load and faults, checks every response, and says whether it got slower.',
    '',
    'Usage: windtunnel COMMAND [options]',
    '',
    'Commands:',
    ...rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`),
    '',
    'windtunnel COMMAND --help explains one command. Exit codes: 0 passed, 1 usage or unexpected error, 94 regression,',
    '95 correctness violated, 96 run invalid, 99 thresholds failed, 104 invalid configuration, 105 interrupted.',
    '',
  ].join('\n');
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof ExpectedError) return error.message;
  if (process.env['WINDTUNNEL_DEBUG'] !== undefined) return error.stack ?? error.message;
  return `unexpected error: ${error.message} (set WINDTUNNEL_DEBUG=1 for the stack)`;
}
