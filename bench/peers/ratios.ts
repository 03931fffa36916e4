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
  Partial<Record<'perSecond' | 'p99Ms' | 'responseP99Ms' | 'processorUs' | 'memoryBytes', number | undefined>>
>;
type Figure = readonly [peer: string, field: keyof Measurement];

/** The rounds of several generators with the same load. */
interface Contest {
  readonly server?: string | undefined;
  readonly loop: 'closed' | 'open' | 'once' | 'parts';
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

const GOALS: readonly Goal[] = [
  p99Goal('', 'windtunnel'),
  p99Goal("a flow's ", 'windtunnel, a flow'),
  rateGoal('plain HTTP, Node server', 'node', 'windtunnel', 'autocannon', 1),
  rateGoal('plain HTTP, nginx', 'nginx', 'windtunnel', 'wrk', 0.9),
  rateGoal('a flow', 'nginx', 'windtunnel, a flow', 'windtunnel', 0.75),
  rateGoal('gRPC, grpc-go', 'go', 'windtunnel', 'ghz', 1.5),
  startGoal('CPU time', 'processorUs', 2.5),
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
      return [[loop === 'open' ? `at ${contest.n}/s: ${title}` : title, formatRatio(ratio), `${side} ${bound}`, verdict]];
    }),
  );
  return [['comparison', 'ratio (95 % interval)', 'goal', 'verdict'], ...rows];
}
