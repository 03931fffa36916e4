// Starting a profiler can stall a large server for a second, which is longer than some tests wait. So a suite that fails with
// profilers runs again without them.

import { join } from 'node:path';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { findSuiteTimeout } from '../../survey/suite/suite-timeouts.ts';
import { SUITE_LOG } from '../../systems/suite/test-suite.ts';
import { type Attempt, retryWithoutProfilers } from '../profilers/retry-without-profilers.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import { type PlayedSuite, playSuite } from './play-suite.ts';

const RETRY_FOLDER = 'without-profilers';

export interface DecidingSuite extends PlayedSuite {
  /** The folder of its logs, from that of run.json. */
  readonly folder: string;
}

/** Resolves with the first run, unless only the second passes. Rejects like `playSuite`. */
export async function playWithRetry(scenario: ValidScenario, options: RunScenarioOptions): Promise<DecidingSuite> {
  const attempts = await retryWithoutProfilers({
    run: (onStart) => playSuite(scenario, { ...options, isSurveyed: true, onStart }),
    findCause,
    beforeRetry: (cause) => options.onNote?.(`${cause}, so they run again without them`),
    runWithoutProfilers: () => playSuite(scenario, { ...options, folder: join(options.folder, RETRY_FOLDER), isSurveyed: false }),
    signal: options.signal,
  });
  if (attempts.first.outcome.status === 'rejected') throw attempts.first.outcome.reason;
  const first = { ...attempts.first.outcome.value, folder: scenario.name };
  // The first run's table must not be lost to an interrupt, or to a system that does not start again.
  if (attempts.second?.outcome.status !== 'fulfilled' || options.signal.aborted) return first;
  const second = attempts.second.outcome.value;
  const folder = join(RETRY_FOLDER, scenario.name);
  if (second.problems.length > 0)
    return {
      ...first,
      notes: [...first.notes, `the tests did not pass without profilers either: see ${join(folder, SUITE_LOG)}`],
    };
  // One run of each kind cannot tell a profiler's delay from a server that fails at times.
  const timeout = findSuiteTimeout(first.end, first.waits);
  const problem = {
    kind: 'unseen',
    reason: 'the tests passed only in a second run, without profilers',
    remedy:
      timeout === undefined
        ? `Read the failure in ${join(first.folder, SUITE_LOG)}. If it is a timeout, set WINDTUNNEL_PROFILES=off.`
        : `The first run failed ${timeout.evidence}. Raise that timeout, or set WINDTUNNEL_PROFILES=off.`,
  } as const;
  return { ...second, folder, deaths: [...first.deaths, ...second.deaths], problems: [problem] };
}

function findCause({ outcome }: Attempt<PlayedSuite>): string | undefined {
  if (outcome.status === 'rejected') return undefined;
  const { end, problems, profiled } = outcome.value;
  if (profiled.length === 0 || end.hasAskedForDocker || end.obstacle !== undefined) return undefined;
  return problems.some(({ kind }) => kind === 'failed') ? 'the tests have failed with profilers in the servers' : undefined;
}
