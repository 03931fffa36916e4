// Finds a load whose requests mostly end at one other page. A login page fails the run, although it responds with 200. Any other
// page gives a flow a warning, because short links and aliases lead to one page too.

import { EXIT } from '../../runtime/exit-code.ts';
import { sum } from '../../runtime/sum.ts';
import { OTHER } from '../load/statistics/name-limit.ts';
import type { ReasonOf } from '../result/parts/reasons.ts';
import { tally } from '../result/parts/subjects.ts';
import type { ScenarioResult } from '../result/schema.ts';

/** From this many redirects to a page for each visit of it, the flow is sent there again after the visit. */
const REPEATED = 1.5;
/**
 * Share of a load's requests from which those that end at a login page fail the run. The shortest sound flow is sent there with
 * one of its two requests, and then logs in. The margin is for iterations that the end of the load cuts off between the two.
 */
const LOGIN_SHARE = 0.6;

export function findRedirectedFlows({ network = [], subjects = [] }: ScenarioResult): ReasonOf<'redirected'>[] {
  return network.flatMap(({ load, redirects }): ReasonOf<'redirected'>[] => {
    const logins = redirects?.endings.filter(({ isLogin }) => isLogin) ?? [];
    const count = sum(logins, (login) => login.count);
    if (redirects !== undefined && logins[0] !== undefined && count >= LOGIN_SHARE * redirects.requests)
      return [
        { kind: 'redirected', exitCode: EXIT.thresholds, load, place: logins[0].place, count, requests: redirects.requests },
      ];
    const own = subjects.filter((subject) => subject.load === load && subject.kind === 'request');
    const most = redirects?.endings.find(({ place }) => place !== OTHER);
    if (redirects === undefined || most === undefined || own.length === 0) return [];
    const { requests } = redirects;
    // Leave out the requests that were sent to that page, such as those of a login that is refused. But a flow that is sent to its
    // login once, and then logs in, is sound.
    const sentThere = own.filter(({ name }) => name.endsWith(` ${most.place}`));
    const direct = sentThere.map(({ periods }) => tally(periods).tried);
    const isRepeated = most.count >= REPEATED * Math.max(0, ...direct);
    const isMost = most.count > (requests - (isRepeated ? sum(direct) : 0)) / 2;
    return isMost ? [{ kind: 'redirected', exitCode: EXIT.passed, load, place: most.place, count: most.count, requests }] : [];
  });
}
