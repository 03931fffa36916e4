// Judges the system on which the operations of an OpenAPI document were tried. An operation that fails there is left out of the
// load, so a profiler must not be the reason.

import { EXIT, ExpectedError } from '../../../runtime/exit-code.ts';
import { createCleanup } from '../../../runtime/clean-up.ts';
import { type Death, describeDeaths } from '../../faults/members/member-failures.ts';
import { MAY_NOT_NEED_SERVER, ONLY_WITH_PROFILERS } from '../pass-failures.ts';
import type { StartedSystem } from '../started-system.ts';
import { OutsideNeededError } from '../outside/confine.ts';
import { type Attempt, retryWithoutProfilers } from './retry-without-profilers.ts';

const MAX_QUOTED_LINES = 10;

export interface TrialSettings {
  /** If given, the system has profilers, and keeps running for the survey until this stack is disposed. */
  readonly keepsSystemIn?: AsyncDisposableStack | undefined;
  readonly onStart: (started: StartedSystem) => void;
}

export interface RetriedTrial<Outcome> extends Pick<TrialSettings, 'keepsSystemIn'> {
  readonly run: (settings: TrialSettings) => Promise<Outcome>;
  /** Whether the service has failed in a way that a profiler could cause. */
  readonly hasFailed: (outcome: PromiseSettledResult<Outcome>) => boolean;
  readonly say: (line: string) => void;
}

/** The operations that failed after a death say nothing about the document, so no load can be planned. */
export class TrialDeathError extends ExpectedError {
  override readonly name = 'TrialDeathError';

  constructor(deaths: readonly Death[], remedy: string) {
    const ended = describeDeaths(deaths);
    const output = deaths.flatMap(({ member, lastLines }) =>
      lastLines.slice(-MAX_QUOTED_LINES).map((line) => `${member}: ${line}`),
    );
    super([`while the operations were tried, ${ended}. ${remedy}.`, ...output].join('\n'));
  }

  override get exitCode(): number {
    return EXIT.invalid;
  }
}

/** Runs the trial, and again without profilers if it fails with them. @throws TrialDeathError, or the error of `run` */
export async function runTrialWithRetry<Outcome>(trial: RetriedTrial<Outcome>): Promise<Outcome> {
  const { keepsSystemIn, run, hasFailed, say } = trial;
  await using kept = createCleanup();
  const { first, second } = await retryWithoutProfilers({
    run: (onStart) => run({ keepsSystemIn: keepsSystemIn && kept, onStart }),
    check: throwIfCutShort,
    findCause: ({ deaths, outcome }) => deaths[0]?.reason ?? (hasFailed(outcome) ? 'some operations failed' : undefined),
    async beforeRetry(cause) {
      say(`${cause}, so the operations are tried again without profilers`);
      await kept.disposeAsync();
    },
    runWithoutProfilers: (onStart) => run({ keepsSystemIn: undefined, onStart }),
  });
  const { outcome, deaths } = second ?? first;
  if (deaths.length > 0)
    throw new TrialDeathError(deaths, 'Repair the service, or leave out the operation that ends it with --exclude');
  if (outcome.status === 'rejected') throw outcome.reason;
  if (first.deaths.length > 0) throw new TrialDeathError(first.deaths, ONLY_WITH_PROFILERS);
  if (second === undefined) keepsSystemIn?.use(kept.move());
  return outcome.value;
}

/** Throws if an interruption or a blocked connection has ended the trial, so that it says nothing about profilers. */
function throwIfCutShort({ outcome }: Attempt<unknown>): void {
  if (outcome.status === 'fulfilled') return;
  const error: unknown = outcome.reason;
  if (error instanceof ExpectedError && error.exitCode === EXIT.interrupted) throw error;
  if (error instanceof OutsideNeededError && error.deaths.length === 0)
    throw error.doubtfulDeaths.length === 0 ? error : new TrialDeathError(error.doubtfulDeaths, MAY_NOT_NEED_SERVER);
}
