// Names a load whose only operation is called after its method, such as 'GET'.

import { known } from '../../runtime/assert.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import type { ValidScenario } from './valid-scenario.ts';

/** Returns the method and URL of a load that always sends the same HTTP request. */
export function requestLine(load: string, loads: ValidScenario['loads']): string | undefined {
  const { workload } = known(loads[load], `there is a load ${load}`);
  if (!('url' in workload && 'method' in workload)) return undefined;
  const { method, url, isMade } = workload;
  return isMade === true ? undefined : `${String(method)} ${shownUrl(String(url))}`;
}
