// Starts a fresh system, runs the project's own tests against it, and stops it.

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { createCleanup } from '../../../runtime/clean-up.ts';
import { type Death, findDeaths } from '../../faults/members/member-failures.ts';
import type { SuiteProblem } from '../../result/parts/suite.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../../scenario/variables.ts';
import { listSuiteProblems } from '../../survey/suite/suite-problems.ts';
import { type SuiteSurveyOptions, type SurveyedSuite, surveySuite } from '../../survey/suite/survey-suite.ts';
import { createRunCalls, meterServices } from '../observers/links/create-survey.ts';
import type { RunCalls, WantedPlans } from '../observers/links/run-calls.ts';
import { type RunScenarioOptions, withRouteTable } from '../run-options.ts';
import { startSystem } from '../steps/launch.ts';
import { factsOf } from '../../systems/registry.ts';
import { withCopyIfNeeded } from '../../systems/sandbox/copy-needs.ts';

export interface PlayedSuite extends SurveyedSuite {
  readonly problems: readonly SuiteProblem[];
  readonly deaths: readonly Death[];
  readonly links: RunCalls;
  readonly members: readonly string[];
  readonly startedWallMs: number;
  readonly durationMs: number;
}

type PlayOptions = RunScenarioOptions &
  Pick<SuiteSurveyOptions, 'replacedFiles' | 'maxWaitMs'> & { readonly wantedPlans?: WantedPlans };

/**
 * Tests that fail at something that an overlay cannot do run once more, on a copy of the project.
 * @throws ExpectedError if the system does not start, or the tests cannot be watched
 */
export function playSuite(scenario: ValidScenario, options: PlayOptions): Promise<PlayedSuite> {
  return withCopyIfNeeded(
    () => playOnce(scenario, options),
    (outcome) => {
      if (outcome.status === 'rejected' || options.signal.aborted) return false;
      const { problems, deaths, end } = outcome.value;
      return end.obstacle?.yieldsToCopy === true && problems.length + deaths.length > 0;
    },
  );
}

async function playOnce(scenario: ValidScenario, given: PlayOptions): Promise<PlayedSuite> {
  const options = withRouteTable(scenario, given);
  const { clock, onStep } = options;
  rememberScenarioSecrets(scenario);
  const folder = join(options.folder, scenario.name);
  await mkdir(folder, { recursive: true });
  await using cleanup = createCleanup();
  onStep('starting the system', 'starting');
  const started = await startSystem(scenario, folder, options, cleanup);
  const { system, profiler } = started;
  const links = cleanup.use(createRunCalls({ ...started, scenario, options }));
  const stopped = cleanup.adopt(new AbortController(), (each) => each.abort());
  const startCpuMeter = meterServices({ system, options }, links.serviceOf, stopped.signal);
  links.wantedPlans = given.wantedPlans ?? 'slow';
  await links.read();
  const startedWallMs = Math.floor(clock.wallTime());
  links.beginTotals(startedWallMs);
  const onProgress = (text: string): void => onStep(text, 'surveying');
  const surveyed = await surveySuite(known(system.tests, 'the system has tests'), {
    ...options,
    folder,
    links,
    profiler,
    startCpuMeter,
    onProgress,
    maxWaitMs: factsOf(scenario.system).testSettings?.maxWaitMs ?? given.maxWaitMs,
  });
  const deaths = findDeaths(system.events);
  const durationMs = clock.wallTime() - startedWallMs;
  await links.finishPlans(options.signal);
  onStep('stopping the system', 'stopping');
  return {
    ...surveyed,
    problems: options.signal.aborted ? [] : listSuiteProblems(surveyed),
    deaths,
    notes: [...surveyed.notes, ...links.notes, ...(system.notes ?? [])],
    links,
    members: system.members.map(({ id }) => id),
    startedWallMs,
    durationMs,
  };
}
