// The command line: finds the command, parses its flags, prints errors and sets the exit code.

import { EXIT, ExpectedError, UsageError } from '../runtime/exit-code.ts';
import { didYouMean } from '../runtime/did-you-mean.ts';
import { version } from '../runtime/package-files.ts';
import { beforeDashes, type Command, parseInvocation } from './command.ts';
import { COMMANDS } from './commands/registry.ts';
import { endProcess } from './end-process.ts';
import { type HelpScope, helpOf } from './help.ts';
import { outliveReaders } from './output.ts';
import { renderOverview } from './overview.ts';
import { allowRestart } from '../runtime/restart.ts';
import { guardTerminal } from '../runtime/terminal-guard.ts';
import { widthOf } from '../runtime/terminal.ts';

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
  // k6 also takes flags before its command.
  const runAt = /^-(?!h$|-help$|-version$)/.test(argv[0] ?? '') ? argv.indexOf('run') : -1;
  const [name, ...rest] = runAt < 0 ? argv : ['run', ...argv.toSpliced(runAt, 1)];
  if (name === undefined || name === '--help' || name === '-h' || name === 'help') {
    const scope: HelpScope = rest.includes('all') ? 'all' : 'everyday';
    const topic = name === 'help' ? rest.find((arg) => arg !== 'all') : undefined;
    const help =
      topic === undefined ? renderOverview(scope === 'all') : helpOf(await load(topic), widthOf(process.stdout), scope);
    process.stdout.write(help);
    return EXIT.passed;
  }
  if (name === '--version' || name === '-v') {
    process.stdout.write(`windtunnel ${version()} (Node ${process.version})\n`);
    return EXIT.passed;
  }
  const command = await load(name);
  const helpAt = beforeDashes(rest).findIndex((arg) => arg === '--help' || arg === '-h');
  if (helpAt >= 0) {
    process.stdout.write(helpOf(command, widthOf(process.stdout), rest[helpAt + 1] === 'all' ? 'all' : 'everyday'));
    return EXIT.passed;
  }
  const invocation = parseInvocation(command, rest);
  if (!('step-timeout' in command.options)) return command.run(invocation);
  return (await import('./run-steps.ts')).runSteps(command, invocation);
}

async function load(name: string): Promise<Command> {
  const entry = COMMANDS.find((each) => each.name === name);
  if (entry !== undefined) return { ...entry, ...(await entry.load()) };
  const names = COMMANDS.map((each) => each.name);
  throw new UsageError(
    `unknown command '${name}'${didYouMean(name, names)} (npx --no-install windtunnel --help lists the commands)`,
  );
}

export function allCommands(): Promise<Command[]> {
  return Promise.all(COMMANDS.map(({ name }) => load(name)));
}

/** Returns the commands for users, in the order of the help text. */
export async function publicCommands(): Promise<Command[]> {
  return (await allCommands()).filter((command) => !command.internal);
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof ExpectedError) return error.message;
  if (process.env['WINDTUNNEL_DEBUG'] !== undefined) return error.stack ?? error.message;
  const { code, path } = error as NodeJS.ErrnoException;
  if (code === 'ENOSPC' || code === 'EDQUOT')
    return `the disk is full (${error.message}). Free some space, or choose other folders with --results and TMPDIR`;
  if ((code === 'EROFS' || code === 'EACCES' || code === 'EPERM') && path !== undefined)
    return `${path} ${code === 'EROFS' ? 'is on a read-only file system' : 'may not be used by this user'} (${error.message}). Change its permissions, or choose other folders with --results and TMPDIR`;
  return `unexpected error: ${error.message}\nRun the command again with WINDTUNNEL_DEBUG=1 to see the stack. If it points to your own code, fix that. Otherwise report it as a bug in Windtunnel, with the command and the stack.`;
}
