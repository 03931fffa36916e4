import { hideSecrets } from '../../runtime/secrets.ts';
import type { LinkResult } from '../result/parts/links.ts';
import type { Parts } from '../systems/parts.ts';

/** Returns the calls that each link has carried. Empty if the links do not read calls. */
export async function readLinkResults({ network, requests }: Pick<Parts, 'network' | 'requests'>): Promise<LinkResult[]> {
  // A network that has failed makes the run invalid elsewhere.
  const counters = (requests && (await network?.counters().catch(() => []))) ?? [];
  return counters.flatMap(({ from, to, calls }) => {
    if (calls === undefined || calls.protocols.length === 0) return [];
    const routes = calls.routes.map((each) => ({ ...each, route: hideSecrets(each.route) }));
    return [{ from, to, protocols: [...calls.protocols], routes }];
  });
}
