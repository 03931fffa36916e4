// `windtunnel stack`: runs Prometheus, Grafana and Jaeger with Windtunnel's dashboards, for any system.

import { dirname, join, resolve } from 'node:path';
import { COMPOSE_FILE, writeStack } from '../../harness/observe/stack/stack-files.ts';
import {
  addressOf,
  type Answering,
  answering,
  FIRST_PORT,
  portsFrom,
  readStackNote,
  type Stack,
  StackError,
  stackNotePath,
  writeStackNote,
} from '../../harness/observe/stack/stack.ts';
import { composeProgram } from '../../harness/systems/kinds/compose/compose-program.ts';
import { systemClock } from '../../runtime/clock.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { describeEnd, startProgram } from '../../runtime/program.ts';
import { poll } from '../../runtime/wait.ts';
import { type CommandDefinition, type OptionSpecs, wholeNumber } from '../command.ts';
import { shortPath } from '../../runtime/folders.ts';

const ACTIONS = ['up', 'write', 'status', 'down'];
/** How long Prometheus, Grafana and Jaeger may take to respond after their containers have started. */
const READY_TIMEOUT_MS = 90_000;
const UP = 'npx --no-install windtunnel stack up';
const OWN_PROGRAMS =
  'To use your own Prometheus and Jaeger instead, give windtunnel run the flags --push-metrics http://HOST:9090 and --traces otlp=http://HOST:4318. Prometheus must have its OTLP receiver turned on.';

const OPTIONS = {
  port: {
    placeholder: 'N',
    description: "first of four ports on 127.0.0.1: Grafana, Prometheus, Jaeger's page, and OTLP for traces",
    defaultText: `the port that was used last, or ${FIRST_PORT}`,
  },
} satisfies OptionSpecs;

export const stack: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `  up      writes the compose file, configuration and dashboards to DIR, and starts the stack with Docker Compose
  write   only writes the files
  status  prints the addresses; exit code 1 unless all respond
  down    stops the stack; Prometheus keeps its data

The first start pulls three images from Docker Hub. ${OWN_PROGRAMS}

While the stack runs, all your runs send their metrics and traces to it, and print links to its dashboards. WINDTUNNEL_STACK=off prevents that. DIR must be new or empty, or hold an earlier stack. Without DIR, the files go to the folder that was used last, or below ~/.local/state/windtunnel.

Examples:
  windtunnel stack up
  windtunnel stack write observability --port 9400
  windtunnel stack down`,
  async run(invocation) {
    const [action = 'status', folder, ...more] = invocation.positionals;
    if (!ACTIONS.includes(action))
      throw new UsageError(`stack takes ${ACTIONS.join(', ')}, not '${action}'${didYouMean(action, ACTIONS)}`);
    const first = wholeNumber(invocation, 'port', 1, 65_532);
    const isWriting = action === 'up' || action === 'write';
    if (more.length > 0) throw new UsageError(`stack takes one folder, not also '${more.join("', '")}'`);
    if (!isWriting && (folder !== undefined || first !== undefined))
      throw new UsageError(
        `stack ${action} takes neither a folder nor --port: it acts on the stack of the last 'stack up' or 'stack write'`,
      );
    const note = stackNotePath(process.env);
    if (note === undefined)
      throw new UsageError('WINDTUNNEL_STACK is off, so no run would send data to the monitoring stack: unset it');
    const known = await readStackNote(note);
    if (!isWriting) {
      if (known === undefined) throw new StackError(`there is no stack yet: ${UP} starts one`);
      if (action === 'status') return printStatus(known, await answering(known));
      await compose(known, 'down');
      process.stdout.write(
        'the stack is down; Prometheus keeps its data in a volume. The traces in Jaeger are gone, but the page of each run has its own\n',
      );
      return EXIT.passed;
    }
    const chosen = {
      folder: folder === undefined ? (known?.folder ?? join(dirname(note), 'stack')) : resolve(folder),
      ports: first === undefined ? (known?.ports ?? portsFrom(FIRST_PORT)) : portsFrom(first),
    };
    await writeStack(chosen);
    await writeStackNote(note, chosen);
    process.stdout.write(`wrote ${shortPath(join(chosen.folder, COMPOSE_FILE))}\n`);
    if (action === 'write') {
      process.stdout.write(`start it: ${UP}, or docker compose up -d in that folder\n`);
      return EXIT.passed;
    }
    await compose(chosen, 'up', '-d');
    return printStatus(chosen, await whenReady(chosen));
  },
};

/**
 * Runs Docker Compose and shows its output, because pulling the images takes a while.
 * @throws StackError
 */
async function compose({ folder }: Stack, ...args: ['up' | 'down', ...string[]]): Promise<void> {
  const program = composeProgram();
  const file = join(folder, COMPOSE_FILE);
  if (program === undefined)
    throw new StackError(
      `Docker Compose is not installed, so ${file} cannot be run here. Install Docker with its Compose plugin, and run this command again`,
    );
  const end = await startProgram([...program, '-f', file, ...args], { stdio: ['ignore', 2, 2] }).ended;
  if (end.code !== 0)
    throw new StackError(
      `'${[...program, ...args].join(' ')}' failed for ${file} with ${describeEnd(end)}. ${adviseAfterFailure(args[0])}`,
    );
}

export function adviseAfterFailure(action: 'up' | 'down'): string {
  const reason = "Docker's output above has the reason.";
  if (action === 'down') return reason;
  return [
    reason,
    'The first start pulls three images from the registry Docker Hub, so Docker must be able to reach it.',
    'If a port is taken, choose another with stack up --port.',
    OWN_PROGRAMS,
  ].join('\n  ');
}

/** Polls the stack until all programs respond or the timeout passes. Resolves with which of them respond. */
async function whenReady(chosen: Stack): Promise<Answering> {
  const ready = await poll(systemClock, { intervalMs: 250, timeoutMs: READY_TIMEOUT_MS }, async () => {
    const answers = await answering(chosen);
    return Object.values(answers).every(Boolean) && answers;
  });
  return ready ?? answering(chosen);
}

function printStatus(chosen: Stack, answers: Answering): number {
  if (!answers.prometheus)
    throw new StackError(`the stack does not respond at ${addressOf(chosen, 'prometheus')}: ${UP} starts it`);
  const names = { grafana: 'Grafana', prometheus: 'Prometheus', jaeger: 'Jaeger' } as const;
  for (const program of ['grafana', 'prometheus', 'jaeger'] as const)
    process.stdout.write(
      `${names[program].padEnd(12)}${addressOf(chosen, program)}${answers[program] ? '' : '  does not respond'}\n`,
    );
  process.stdout.write('runs send their metrics and traces there, and print links\n');
  return Object.values(answers).every(Boolean) ? EXIT.passed : EXIT.error;
}
