import { hideSecrets } from '../../../../runtime/secrets.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { LinkResult } from '../../../result/parts/links.ts';
import { settleRoutes } from '../../../links/recorder/settle-routes.ts';
import type { RouteNames } from '../../../links/route-names.ts';
import type { Parts } from '../../../systems/parts.ts';

/** Returns the calls that each link has carried. Empty if the links do not read calls. */
export async function readLinkResults(
  { network, requests }: Pick<Parts, 'network' | 'requests'>,
  names: RouteNames,
): Promise<LinkResult[]> {
  // A network that has failed makes the run invalid elsewhere.
  const counters = (requests && (await network?.counters().catch(() => []))) ?? [];
  const rename = settleRoutes(counters, names);
  return counters.flatMap(({ from, to, calls }) => {
    if (calls === undefined || calls.protocols.length === 0) return [];
    const routes = [...Map.groupBy(calls.routes, ({ route }) => hideSecrets(rename(to, route)))].map(([route, same]) => {
      const total = (counter: 'calls' | 'repeats' | 'answered' | 'lost'): number => sum(same, (each) => each[counter]);
      return { route, calls: total('calls'), repeats: total('repeats'), answered: total('answered'), lost: total('lost') };
    });
    return [{ from, to, protocols: [...calls.protocols], routes }];
  });
}
