// Reads the document or the recording of a load.

import { formatDuration } from '../../runtime/duration.ts';
import { refuseMissingApp } from './compose/missing-app.ts';
import { reachesOutside } from './compose/outside-state.ts';
import { readHarFile } from './har/har-file.ts';
import { chooseFlowRate } from './openapi/trial/flow-rate.ts';
import type { ResolvedInputs } from './source/input-source.ts';
import type { DescribedInputs } from './inputs.ts';
import type { OpenApiTrialOptions, WorkingFlow } from './openapi/trial/openapi-trial.ts';

export type ResolveOptions = OpenApiTrialOptions;

/** @throws ExpectedError */
export async function resolveInputs(
  given: DescribedInputs,
  options: ResolveOptions,
): Promise<ResolvedInputs & Partial<Pick<WorkingFlow, 'startedSystem'>>> {
  const { system, traffic } = given;
  if (system.kind === 'compose') refuseMissingApp(system);
  const inputs = { ...given, isSurveyed: system.kind === 'compose' && !reachesOutside(system) };
  if (traffic.kind === 'har') {
    const { recording, warnings } = await readHarFile(traffic.path);
    for (const warning of warnings) options.say(warning);
    // The system stands for one origin. The recording's other servers may be production, and must get no load.
    const { own = [], other = [] } = Object.groupBy(recording.visits, ({ url }) =>
      url.origin === recording.origin ? 'own' : 'other',
    );
    for (const origin of new Set(other.map(({ url }) => url.origin)))
      options.say(`The requests to ${origin} are left out, because the system stands only for ${recording.origin}.`);
    return { ...inputs, traffic: { ...traffic, recording: { ...recording, visits: own } } };
  }
  if (traffic.kind !== 'openapi') return { ...inputs, traffic };
  const { findWorkingFlow } = await import('./openapi/trial/openapi-trial.ts');
  const keepsSystemIn = inputs.isSurveyed ? options.keepsSystemIn : undefined;
  const { flow, iterationMs, startedSystem } = await findWorkingFlow(inputs, traffic, { ...options, keepsSystemIn });
  const ratePerSecond = Math.max(options.minRate ?? 0, chooseFlowRate(flow.operations.length, iterationMs));
  const isLowered =
    (inputs.size.ratePerSecond ?? inputs.size.vus) === undefined && ratePerSecond < chooseFlowRate(flow.operations.length);
  if (isLowered)
    options.say(
      `One iteration takes ${formatDuration(iterationMs)} on the idle system, so the load starts only ${ratePerSecond} a second. --rate changes that.`,
    );
  return {
    ...inputs,
    startedSystem,
    size: { ...inputs.size, ...(isLowered && { ratePerSecond }) },
    traffic: { ...traffic, flow },
  };
}
