// Reads the document or the recording of a load.

import { refuseMissingApp } from './compose/missing-app.ts';
import { readHarFile } from './har/har-file.ts';
import { fitSize } from './load-size.ts';
import type { ResolvedInputs } from './source/input-source.ts';
import type { DescribedInputs } from './inputs.ts';
import type { OpenApiTrialOptions, WorkingFlow } from './openapi/trial/openapi-trial.ts';

export type ResolveOptions = OpenApiTrialOptions;

/** @throws ExpectedError */
export async function resolveInputs(
  given: DescribedInputs,
  options: ResolveOptions,
): Promise<ResolvedInputs & Partial<Pick<WorkingFlow, 'startedSystem' | 'broken'>>> {
  const { system, traffic } = given;
  if (traffic.kind === 'tests') return { ...given, traffic };
  if (system.kind === 'compose') refuseMissingApp(system);
  const inputs = { ...given, isSurveyed: system.kind === 'compose' };
  if (traffic.kind === 'har') {
    const { recording, warnings } = await readHarFile(traffic.path);
    for (const warning of warnings) options.say(warning);
    // The system stands for one origin. The recording's other servers may be production, and must get no load.
    const { own = [], other = [] } = Object.groupBy(recording.visits, ({ url }) =>
      url.origin === recording.origin ? 'own' : 'other',
    );
    for (const origin of new Set(other.map(({ url }) => url.origin)))
      options.say(`The requests to ${origin} are left out, because the system under test replaces only ${recording.origin}.`);
    return { ...inputs, traffic: { ...traffic, recording: { ...recording, visits: own } } };
  }
  if (traffic.kind !== 'openapi') return { ...inputs, traffic };
  const { findWorkingFlow } = await import('./openapi/trial/openapi-trial.ts');
  const keepsSystemIn = inputs.isSurveyed ? options.keepsSystemIn : undefined;
  const { flow, fastestMs, ...tried } = await findWorkingFlow(inputs, traffic, { ...options, keepsSystemIn });
  const timesMs = flow.flows.map((names) => names.map((name) => fastestMs.get(name) ?? 0));
  const { size, note } = fitSize(inputs.size, timesMs, options.minRate);
  if (note !== undefined) options.say(note);
  return { ...inputs, ...tried, size, traffic: { ...traffic, flow } };
}
