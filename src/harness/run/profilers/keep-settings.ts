// Runs the passes of a scenario, and begins again without profilers if these have hidden a setting of a service.

import { join } from 'node:path';
import { createCleanup, discardFolder } from '../../../runtime/clean-up.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { hasSurveyPass } from '../../scenario/passes.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../../scenario/variables.ts';
import { factsOf, systemKind } from '../../systems/registry.ts';
import { LaunchError } from '../../systems/running-system.ts';
import { blamesSystem } from '../../verdict/blame.ts';
import { reasonsFor } from '../../verdict/decide.ts';
import { SURVEY_FOLDER } from '../observers/survey-pass.ts';
import { doubtDeaths, withNotes, withPassFailures } from '../pass-failures.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import { startSystem } from '../steps/launch.ts';
import { HiddenSettingError, ProfilerGuard } from './profiler-guard.ts';
import { confine, OutsideNeededError } from '../outside/confine.ts';

/** Rejects like `run`. */
export async function runWithOwnSettings<Options extends RunScenarioOptions>(
  scenario: ValidScenario,
  options: Options,
  run: (options: Options) => Promise<ScenarioResult>,
): Promise<ScenarioResult> {
  const { profiles = false, signal } = options;
  const { isLaunched, services } = factsOf(scenario.system);
  if (!isLaunched || services.length === 0 || !(profiles || hasSurveyPass(scenario))) return run(options);
  await using cleanup = createCleanup();
  cleanup.use(await systemKind(scenario.system).shareBuilds?.(scenario.system));
  const guard = new ProfilerGuard();
  const notes: string[] = [];
  try {
    // The timed pass usually is the system without profilers. The survey's table should not wait for a further start.
    if (profiles && scenario.passes !== 'survey') notes.push(...(await readPlainSystem(scenario, options, guard)));
    const result = await run({ ...options, profilerGuard: guard });
    if (scenario.passes === 'survey' && !signal.aborted) {
      if (guard.lacksComparison) notes.push(...(await readPlainSystem(scenario, options, guard)));
      guard.throwIfHidden();
    }
    // The user's load has been sent, and must not be sent twice.
    if (guard.hidden !== undefined)
      notes.push(`the profiled system lacked a setting, so its figures may be wrong: ${guard.hidden}`);
    if (result.memberResources?.some(({ profiled }) => profiled) === true && reasonsFor(result).some(blamesSystem))
      notes.push(
        'the services had profilers during the load. Run without --cpu-profile to rule them out as the cause of the failure',
      );
    return withNotes(withEarlierDeaths(result, guard), notes);
  } catch (error) {
    if (!(error instanceof HiddenSettingError)) throw error;
    options.onStep("a profiler has hidden a service's own setting, so the system starts again without profilers", 'starting');
    for (const pass of ['', SURVEY_FOLDER]) await discardFolder(join(options.folder, pass, scenario.name));
    const refusing = Object.assign(new ProfilerGuard(), { refusal: error.message });
    return withEarlierDeaths(await run({ ...options, startedSystem: undefined, profilerGuard: refusing }), guard);
  }
}

/** Adds the deaths in surveys that were given up, unless the result has a death of the same member. */
function withEarlierDeaths(result: ScenarioResult, { deaths }: ProfilerGuard): ScenarioResult {
  const named = new Set([...(result.casualties ?? []), ...(result.passFailures ?? [])].map(({ member }) => member));
  return withPassFailures(
    result,
    doubtDeaths(
      'survey',
      deaths.filter(({ member }) => !named.has(member)),
    ),
  );
}

/** Starts a system without profilers, which gets no request. Resolves with notes. */
async function readPlainSystem(scenario: ValidScenario, options: RunScenarioOptions, guard: ProfilerGuard): Promise<string[]> {
  rememberScenarioSecrets(scenario);
  await using cleanup = createCleanup();
  const folder = cleanup.adopt(makeTemporaryFolder('settings'), discardFolder);
  options.onStep("starting once without profilers, to read the services' own settings", 'starting');
  const plain = { ...options, profiles: false, isSurveyed: false };
  try {
    const idle = { ...scenario, readCalls: false, faults: [], nemesis: undefined };
    await confine({ ...options, startedSystem: undefined }, async (confinement) =>
      guard.probe(await startSystem(idle, folder, { ...plain, ...confinement }, cleanup)),
    );
    return [];
  } catch (error) {
    if (!(error instanceof LaunchError || error instanceof OutsideNeededError) && !options.signal.aborted) throw error;
    const [why] = errorMessage(error).split(/\n|\. /);
    return [
      `it is not known whether the profilers kept the services' own settings, because a system without them did not start: ${why}`,
    ];
  }
}
