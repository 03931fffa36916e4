// Tells whether a compose project may keep state that a run does not throw away.

import { attempt } from '../../../runtime/attempt.ts';
import { compose } from '../../scenario/scenario.ts';
import { composeFileKind } from '../../systems/kinds/compose/compose.ts';
import type { ComposeInput } from '../inputs.ts';

/** Whether a service has a setting that points outside the project. False for files that cannot be read, which the run reports. */
export function reachesOutside({ files, profiles, without }: Pick<ComposeInput, 'files' | 'profiles' | 'without'>): boolean {
  const options = { ...(profiles.length > 0 && { profiles }), ...(without.length > 0 && { without }) };
  const risks = attempt(() =>
    composeFileKind.describeRisks?.(composeFileKind.schema.parse(compose(files, {}, options)), process.cwd()),
  );
  return risks !== undefined && risks.length > 0;
}
