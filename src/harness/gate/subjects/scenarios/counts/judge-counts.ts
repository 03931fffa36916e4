// Turns a pass of single requests into subjects of the gate's result.

import { formatCount } from '../../../../../runtime/numbers.ts';
import { hideSecrets } from '../../../../../runtime/secrets.ts';
import { countLimit, findCountCauses } from '../../../../benchmarks/compare/count-rule.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import { summariseRoute } from '../../../../observe/calls/route-calls.ts';
import type { GateRatios, GateSubject } from '../../../../result/documents/gate.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import { leastChangeFor, type Threshold } from '../../../lists/thresholds.ts';
import {
  alwaysFails,
  type CountChange,
  type CountedRoute,
  findChanges,
  isCompared,
  pairRoutes,
  type PassReadings,
  type RouteSide,
} from './counted-routes.ts';

export interface JudgedCounts {
  readonly routes: readonly CountedRoute[];
  /** The counts that changed. */
  readonly changes: readonly GateSubject[];
  /** The routes that only BASE has counts for, or that fail in both commits. The rounds judge those, if there are any. */
  readonly losses: readonly GateSubject[];
  /** Whether more requests could decide a count, or reach a rare route. */
  readonly needsMore: boolean;
  readonly notes: readonly string[];
  readonly questions: readonly Question[];
}

const MAX_NAMED_ROUTES = 5;
const NO_ROUNDS: GateRatios = { rounds: [], judged: 0, pSlower: 1, pFaster: 1 };
const COUNT = {
  kind: 'scenario',
  measure: 'calls',
  unit: 'per operation',
  better: 'lower',
  first: NO_ROUNDS,
  seconds: 0,
} as const;

export function judgeCounts(scenario: string, readings: PassReadings, thresholds: readonly Threshold[]): JudgedCounts {
  const routes = pairRoutes(readings);
  const changes = routes.flatMap((route) =>
    findChanges(route).flatMap((change) => judgeChange(scenario, route, change, thresholds)),
  );
  const uncounted = routes.filter((route) => !isCompared(route));
  const isRare = ({ base, head }: CountedRoute) => [base, head].every((side) => !alwaysFails(side) || side.sent < MIN_REQUESTS);
  return {
    routes,
    questions: routes.filter(isCompared).map(({ load, name }) => ({
      topic: 'route',
      name: hideSecrets(`${scenario} ${load}: ${name}`),
      figure: 'counts',
      answer: 'held',
    })),
    changes,
    losses: uncounted.flatMap((route) => judgeLoss(scenario, route)),
    needsMore: changes.some(({ verdict }) => verdict === 'undecided') || uncounted.some(isRare),
    notes: [...describeLinks(readings), ...describeUncounted(uncounted)],
  };
}

/** Returns the subject of a scenario that has no counts, for a gate that measures nothing else. */
export function withoutCounts(scenario: string, verdict: 'failed' | 'undecided', reason: string): GateSubject {
  return { ...COUNT, id: `${scenario} counts`, verdict, reason: hideSecrets(reason) };
}

function judgeChange(
  scenario: string,
  route: CountedRoute,
  change: CountChange,
  thresholds: readonly Threshold[],
): GateSubject[] {
  const { quantity, base, head, isCertain } = change;
  const id = hideSecrets(`${scenario} ${route.load}: ${route.name} ${quantity}`);
  // An entry that ends with the quantity replaces the rule. A wider entry may be meant for times, so it only loosens the rule.
  const own = leastChangeFor(
    id,
    thresholds.filter(({ benchmark }) => benchmark.endsWith(quantity)),
  );
  const wider = leastChangeFor(id, thresholds) ?? leastChangeFor(scenario, thresholds) ?? 0;
  const limitFor = (value: number): number => {
    const listed = Number((value * Math.exp(own ?? wider)).toFixed(3));
    return Math.floor(own === undefined ? Math.max(listed, countLimit(quantity, value)) : listed);
  };
  const limit = limitFor(base);
  if (!isCertain && head <= limit) return [];
  const verdict = !isCertain ? 'undecided' : head > limit ? 'slower' : base > limitFor(head) ? 'faster' : 'same';
  const requests = Math.min(route.base.requests.length, route.head.requests.length);
  const causes = findCountCauses(
    summariseRoute(route.base.requests),
    summariseRoute(route.head.requests),
    quantity,
    Math.sign(head - base),
  );
  return [
    {
      ...COUNT,
      id,
      ...(quantity === 'response bytes' && { measure: 'traffic', unit: 'bytes' }),
      verdict,
      ...(!isCertain && { fewSamples: true, reason: `too few samples: the count varies too much among ${requests} requests` }),
      base,
      head,
      first: { ...NO_ROUNDS, ratio: Math.max(1, head) / Math.max(1, base) },
      counted: { route: hideSecrets(route.name), quantity, requests, limit },
      ...(causes.length > 0 && { causes }),
    },
  ];
}

function judgeLoss(scenario: string, { load, name, base, head }: CountedRoute): GateSubject[] {
  if (head.sent < MIN_REQUESTS) return [];
  const route = hideSecrets(`${scenario} ${load}: ${name}`);
  if (alwaysFails(base) && alwaysFails(head)) {
    const remedy =
      head.failedStatus === 401
        ? 'log in with valid credentials, in the script or with -H or --user'
        : 'repair the request, or leave it out';
    return [withoutCounts(route, 'undecided', `it fails in both commits${describeStatus(head)}: ${remedy}`)];
  }
  if (base.requests.length === 0) return [];
  if (base.failed === 0 && alwaysFails(head))
    return [{ ...COUNT, id: `${route} failures`, measure: 'failures', unit: 'percent', verdict: 'slower', base: 0, head: 100 }];
  return [withoutCounts(route, 'undecided', 'its requests to HEAD failed, overlapped, or made more calls than a link keeps')];
}

function describeStatus({ failedStatus }: RouteSide): string {
  return failedStatus === undefined ? '' : ` (status ${failedStatus})`;
}

function describeLinks({ base, head }: PassReadings): string[] {
  if (!base.hasLinks || !head.hasLinks)
    return ['Only response bytes were counted, because no link reads calls to another service.'];
  return [...new Set([...base.notes, ...head.notes])].map((note) => `In the single requests, ${note}`);
}

function describeUncounted(routes: readonly CountedRoute[]): string[] {
  if (routes.length === 0) return [];
  const names = routes
    .slice(0, MAX_NAMED_ROUTES)
    .map(({ name, base, head }) => hideSecrets(name) + describeStatus(head.failed > 0 ? head : base));
  const more = routes.length > names.length ? `, and ${formatCount(routes.length - names.length)} more` : '';
  return [`Not counted, because a side had fewer than ${MIN_REQUESTS} successful single requests: ${names.join(', ')}${more}.`];
}
