// Runs the commands that prepare a fresh system, such as migrations.

import { known } from '../../../../runtime/assert.ts';
import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { hideSecrets } from '../../../../runtime/secrets.ts';
import { RAISE_STEP_TIMEOUT, stepTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { poll } from '../../../../runtime/wait.ts';
import { LastLines } from '../../members/output-lines.ts';
import { LaunchError } from '../../running-system.ts';
import { indented } from '../../services/service-member.ts';
import { JOB_WITHIN_MS } from './job.ts';
import type { SetupCommand } from './options.ts';

export interface CommandEnd {
  readonly exitCode: number;
  readonly output: string;
}

/** A 'seed' command adds data to a running system. */
export type CommandKind = 'setup' | 'seed';

/** The member in which a service's commands run. */
export interface SetupMember {
  /** Whether the member accepts connections, but does not count as ready. */
  listensUnready(): Promise<boolean>;
  /**
   * Runs a command, and settles when it has ended.
   * @param signal stops the command and all its processes
   * @throws LaunchError if the member does not run
   */
  execute(args: readonly string[], signal: AbortSignal, kind: CommandKind): Promise<CommandEnd>;
}

export interface SetupSurroundings {
  /** Returns undefined until the start of the member has begun. */
  readonly memberOf: (service: string) => SetupMember | undefined;
  /** Resolves when all members are ready, and all jobs have ended. */
  readonly started: Promise<unknown>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly beforeCommand?: (() => Promise<void>) | undefined;
  readonly onStep?: ((step: string) => void) | undefined;
}

const POLL_MS = 500;
/** A member that listens for this long without becoming ready may be waiting for the command. */
const UNREADY_MS = 3_000;
const EARLY_RETRY_MS = 5_000;

/**
 * Runs the commands in their order, once the system has started. A health check may need the very tables that a command creates.
 * So the commands also run if one of their members listens, but stays unready. A command that fails then is tried again.
 * @throws LaunchError
 */
export async function runSetupCommands(commands: readonly SetupCommand[], surroundings: SetupSurroundings): Promise<void> {
  const { memberOf, clock, signal, onStep } = surroundings;
  if (commands.length === 0) return;
  let hasStarted = false;
  // The caller reports a failed start, and then aborts the signal.
  surroundings.started.then(() => (hasStarted = true)).catch(() => {});
  for (const [at, command] of commands.entries()) {
    let unreadySinceMs = Infinity;
    await poll(clock, { intervalMs: POLL_MS, signal }, async () => {
      const isEarly = !hasStarted;
      if (isEarly) {
        const members = commands.slice(at).flatMap(({ service }) => memberOf(service) ?? []);
        const isUnready = (await Promise.all(members.map((member) => member.listensUnready()))).includes(true);
        unreadySinceMs = isUnready ? Math.min(unreadySinceMs, clock.now()) : Infinity;
        if (clock.now() - unreadySinceMs < UNREADY_MS) return false;
      }
      await surroundings.beforeCommand?.();
      const which = commands.length === 1 ? 'the set-up command' : `set-up command ${at + 1} of ${commands.length}`;
      onStep?.(`running ${which} in ${command.service}`);
      try {
        await runCommand(command, surroundings);
        if (!hasStarted) onStep?.('waiting for the services to be ready');
        return true;
      } catch (error) {
        if (!isEarly) throw error;
        await sleep(clock, EARLY_RETRY_MS, signal);
        return false;
      }
    });
  }
}

/** Settles only when the command has ended. @throws LaunchError, or the reason of the aborted `signal` */
export async function runCommand(
  { service, command }: SetupCommand,
  { memberOf, clock, signal }: Pick<SetupSurroundings, 'memberOf' | 'clock' | 'signal'>,
  kind: CommandKind = 'setup',
): Promise<void> {
  const noun = kind === 'setup' ? 'the set-up command' : 'the command';
  const subject = hideSecrets(`${noun} '${command}' in ${service}`);
  // Plain words run without a shell, which some images lack.
  const isPlain = /^[\w./-]+( [\w./:=@,+-]+)*$/.test(command) && !/^(\.|source|exec|exit|cd) /.test(command);
  const member = known(memberOf(service), `${service} has started`);
  const timeoutMs = stepTimeoutMs(JOB_WITHIN_MS);
  const deadline = new AbortController();
  const stopping = AbortSignal.any([signal, deadline.signal]);
  stopping.throwIfAborted();
  const cancel = clock.schedule(timeoutMs, () =>
    deadline.abort(
      new LaunchError(
        `${subject} has not ended after ${formatDuration(timeoutMs)}. A set-up command must exit by itself, so it cannot start a server or wait for input. ${RAISE_STEP_TIMEOUT}`,
      ),
    ),
  );
  const { exitCode, output } = await member
    .execute(isPlain ? command.split(' ') : ['sh', '-c', command], stopping, kind)
    .finally(cancel);
  // A command that is stopped may well exit with 0.
  stopping.throwIfAborted();
  if (exitCode === 0) return;
  const tail = new LastLines();
  for (const line of hideSecrets(output).split(/\r?\n/)) tail.add(line);
  throw new LaunchError(`${subject} failed with exit code ${exitCode}${tail.text && `:\n${indented(tail.text)}`}`);
}
