// Tells whether a compose project may keep state that a run does not throw away.

import { attempt } from '../../../runtime/attempt.ts';
import { composeFileKind } from '../../systems/kinds/compose/compose.ts';
import { type ProjectInput, toComposeSystem } from './compose-system.ts';

/** Whether a service has a setting that points outside the project. False for files that cannot be read, which the run reports. */
export function reachesOutside(project: ProjectInput): boolean {
  const risks = attempt(() => composeFileKind.describeRisks?.(toComposeSystem(project), process.cwd()));
  return risks !== undefined && risks.length > 0;
}
