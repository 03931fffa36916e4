// Compares two load generators round by round. A machine's speed drifts, but hardly within one round, so the ratios of single rounds
// vary much less than the rates do.

import { estimateDifference } from '../../src/harness/compare/statistics/signed-rank.ts';

const CONFIDENCE = 0.95;
/** The most rounds for which the interval can be computed. */
export const MAX_ROUNDS = 200;

export interface Ratio {
  readonly estimate: number;
  /** The 95 % confidence interval. Undefined with fewer than six rounds. */
  readonly interval: readonly [low: number, high: number] | undefined;
}

type Measurement = Readonly<
  Partial<Record<'perSecond' | 'p99Ms' | 'responseP99Ms' | 'processorUs' | 'memoryBytes' | 'connections', number | undefined>>
>;
type Figure = readonly [peer: string, field: keyof Measurement];

/** The rounds of several generators with the same load. */
interface Contest {
  readonly server?: string | undefined;
  readonly loop: 'closed' | 'open' | 'once' | 'parts' | 'constant' | 'highest' | 'requests';
  readonly n: number;
  readonly peers: readonly { readonly peer: string; readonly rounds: readonly Measurement[] }[];
}

interface Goal {
  readonly title: string;
  readonly server: string;
  readonly loop: Contest['loop'];
  readonly ours: Figure;
  readonly theirs: Figure;
  readonly bound: readonly [side: 'at least' | 'at most', ratio: number];
}

const rateGoal = (title: string, server: string, ours: string, theirs: string, least: number): Goal => ({
  title: `${title}: rate, ours / ${theirs === 'windtunnel' ? 'our plain HTTP' : theirs}`,
  server,
  loop: 'closed',
  ours: [ours, 'perSecond'],
  theirs: [theirs, 'perSecond'],
  bound: ['at least', least],
});

const p99Goal = (title: string, ours: string): Goal => ({
  title: `${title}p99 from the schedule / vegeta's p99`,
  server: 'node',
  loop: 'open',
  ours: [ours, 'responseP99Ms'],
  theirs: ['vegeta', 'p99Ms'],
  bound: ['at most', 1],
});

const startGoal = (title: string, field: keyof Measurement, most: number): Goal => ({
  title: `a run with one request: ${title}, ours / autocannon`,
  server: 'node',
  loop: 'once',
  ours: ['windtunnel', field],
  theirs: ['autocannon', field],
  bound: ['at most', most],
});

/** The outcomes whose CPU time is compared. */
export const REQUEST_KINDS = ['a success', 'status 500', 'refused', 'timed out'] as const;

const nginxGoal = (title: string, loop: Goal['loop'], ours: Figure, theirs: Figure, ...bound: Goal['bound']): Goal => ({
  title,
  server: 'nginx',
  loop,
  ours,
  theirs,
  bound,
});

const costGoal = (title: string, ours: string, theirs: string, most: number): Goal =>
  nginxGoal(title, 'requests', [ours, 'processorUs'], [theirs, 'processorUs'], 'at most', most);

const FAILURE_GOALS = ['', ', in a flow'].flatMap((where) =>
  REQUEST_KINDS.slice(1).map((kind) => costGoal(`${kind}${where}: CPU time / a success`, kind + where, `a success${where}`, 1.3)),
);

const GOALS: readonly Goal[] = [
  nginxGoal(
    'CPU time of the whole command, ours / oha',
    'constant',
    ['windtunnel', 'processorUs'],
    ['oha', 'processorUs'],
    'at most',
    1,
  ),
  nginxGoal('p99, ours / oha', 'constant', ['windtunnel', 'responseP99Ms'], ['oha', 'p99Ms'], 'at most', 1),
  // oha has 50 connections, and the goal is 100.
  nginxGoal('connections, ours / oha', 'constant', ['windtunnel', 'connections'], ['oha', 'connections'], 'at most', 2),
  nginxGoal(
    'the highest constant rate, ours / oha',
    'highest',
    ['windtunnel', 'perSecond'],
    ['oha', 'perSecond'],
    'at least',
    1.2,
  ),
  p99Goal('', 'windtunnel'),
  p99Goal("a flow's ", 'windtunnel, a flow'),
  rateGoal('plain HTTP, Node server', 'node', 'windtunnel', 'autocannon', 1),
  rateGoal('plain HTTP, nginx', 'nginx', 'windtunnel', 'wrk', 0.95),
  rateGoal('plain HTTP, nginx', 'nginx', 'windtunnel', 'autocannon', 2),
  rateGoal('a flow', 'nginx', 'windtunnel, a flow', 'windtunnel', 0.75),
  rateGoal('gRPC, grpc-go', 'go', 'windtunnel', 'ghz', 1.5),
  ...FAILURE_GOALS,
  costGoal('HTTP/2: CPU time, ours / h2load', 'HTTP/2', 'HTTP/2, h2load', 2),
  startGoal('CPU time', 'processorUs', 1.5),
  startGoal('memory', 'memoryBytes', 1.8),
];

/** Returns the ratio of two figures, from the rounds in which both were measured. Undefined without any. */
export function ratioIn({ peers }: Contest, ours: Figure, theirs: Figure): Ratio | undefined {
  const valuesOf = ([name, field]: Figure) =>
    peers.find(({ peer }) => peer === name)?.rounds.map((one: Measurement) => one[field] ?? NaN) ?? [];
  return estimateRatio(valuesOf(ours), valuesOf(theirs));
}

/** Returns the Hodges-Lehmann estimate of the ratio, from the rounds in which both values are positive. Undefined without any. */
export function estimateRatio(ours: readonly number[], theirs: readonly number[]): Ratio | undefined {
  const logs = ours.map((value, round) => Math.log(value) - Math.log(theirs[round] ?? NaN)).filter(Number.isFinite);
  if (logs.length === 0) return undefined;
  const { estimate, low, high, confidence } = estimateDifference(logs, CONFIDENCE);
  return { estimate: Math.exp(estimate), interval: confidence < CONFIDENCE ? undefined : [Math.exp(low), Math.exp(high)] };
}

export function formatRatio(ratio: Ratio | undefined): string {
  if (ratio === undefined) return '–';
  const interval = ratio.interval?.map((end) => end.toFixed(2)).join(' – ');
  return `x${ratio.estimate.toFixed(2)}${interval === undefined ? '' : ` (${interval})`}`;
}

/** Returns our rate divided by a peer's, as text. */
export function rateRatioText(contest: Contest, peer: string): string {
  const isComparable = peer !== 'windtunnel' && contest.loop === 'closed';
  return formatRatio(isComparable ? ratioIn(contest, ['windtunnel', 'perSecond'], [peer, 'perSecond']) : undefined);
}

/** Returns a heading, and a row for each goal that was measured. A goal is decided only if its whole interval lies on one side. */
export function goalRows(contests: readonly Contest[]): string[][] {
  const rows = GOALS.flatMap(({ title, server, loop, ours, theirs, bound: [side, bound] }) =>
    contests.flatMap((contest) => {
      const ratio = (contest.server ?? 'node') === server && contest.loop === loop ? ratioIn(contest, ours, theirs) : undefined;
      if (ratio === undefined) return [];
      const ends = ratio.interval?.map((end) => (side === 'at least' ? end >= bound : end <= bound));
      const verdict = ends === undefined || ends[0] !== ends[1] ? 'undecided' : ends[0] === true ? 'reached' : 'missed';
      return [
        [
          loop === 'open' || loop === 'constant' ? `at ${contest.n}/s: ${title}` : title,
          formatRatio(ratio),
          `${side} ${bound}`,
          verdict,
        ],
      ];
    }),
  );
  return [['comparison', 'ratio (95 % interval)', 'goal', 'verdict'], ...rows];
}
