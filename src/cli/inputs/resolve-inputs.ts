// Reads the document or the recording of a load.

import { readHarFile } from '../init/har/har-file.ts';
import type { ResolvedInputs } from './input-source.ts';
import type { DescribedInputs } from './inputs.ts';
import type { OpenApiTrialOptions } from './openapi-trial.ts';

export type ResolveOptions = OpenApiTrialOptions;

/** @throws ExpectedError */
export async function resolveInputs(inputs: DescribedInputs, options: ResolveOptions): Promise<ResolvedInputs> {
  const { traffic } = inputs;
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
  const { findWorkingFlow } = await import('./openapi-trial.ts');
  return { ...inputs, traffic: { ...traffic, flow: await findWorkingFlow(inputs, traffic, options) } };
}
