// Generated requests write only to a system that cannot pass the writes on to a server outside the run.

import { statSync } from 'node:fs';
import { hasPrivateNetwork } from '../../../systems/kinds/compose/app/app-seal.ts';
import { APP } from '../../../systems/kinds/compose/app/options.ts';
import { type AllowedServer, readAllowedServers } from '../../../systems/outside/allowed-servers.ts';
import { predictGaps } from '../../../systems/sandbox/machine-support.ts';
import { APP_POLICY } from '../../../systems/sandbox/policy.ts';
import { toComposeSystem } from '../../compose/compose-system.ts';
import type { ComposeInput } from '../../inputs.ts';

/** Says why a system can reach outside, as far as that is known before its start. @throws UsageError */
export function findWayOutside(system: ComposeInput): string | undefined {
  const { app } = toComposeSystem(system);
  if (app !== undefined && !hasPrivateNetwork(app)) return `${APP} shares this machine's network`;
  if (app !== undefined && predictGaps({ policy: APP_POLICY, files: app.files, sharesNetwork: false }).files !== undefined)
    return `${APP} has no whole sandbox here`;
  // The private network of an application stays closed, so only containers reach an allowed address.
  const isReached = ({ path }: AllowedServer): boolean =>
    path === undefined ? system.files.length > 0 : statSync(path, { throwIfNoEntry: false })?.isSocket() === true;
  return readAllowedServers().some(isReached) ? '--allow-outside names a server' : undefined;
}
