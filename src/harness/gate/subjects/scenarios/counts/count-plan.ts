// Decides how many single requests the gate's counts need, and which routes need pauses around them.
//
// A few rounds with pauses give each route's usual counts. Many more are needed to meet a rare branch, so those go without pauses,
// and a route gets its pauses back if HEAD's requests look more costly.

import { sum } from '../../../../../runtime/sum.ts';
import { routeKey } from '../../../../observe/calls/call.ts';
import { MAX_FRUITLESS_ROUNDS, type RoundProgress } from '../../../../survey/round-plan.ts';
import type { PassReadings } from './counted-routes.ts';
import type { JudgedCounts, OpenRoute } from './judge-counts.ts';
import { isLargeRise } from './judge-route.ts';
import { FULL_PASS, type PassBatch, type PassPlan } from './play-pass.ts';

/** The gate without rounds needs no times of single requests. */
export const SHORT_PASS: PassBatch = { rounds: 5, ms: 5_000 };
/** The requests that each route should get to meet a rare branch, and the time for them. A slow load gets fewer. */
const WANTED = [
  { requests: FULL_PASS.rounds, ms: 20_000 },
  { requests: 12, ms: 60_000 },
];

export function planCounting(judge: (readings: PassReadings) => JudgedCounts, needsTimes: boolean): PassPlan {
  return {
    first: needsTimes ? FULL_PASS : SHORT_PASS,
    readsPlans: true,
    measuresCpu: needsTimes,
    planMore(readings, progress) {
      const { open, fewestRequests } = judge(readings).needs;
      return open.length > 0 ? planForOpenRoutes(open, progress) : planForBranches(fewestRequests, progress);
    },
    countJobEvidence: (readings) => judge(readings).needs.jobs,
    hasRisenRoute: (readings) => judge(readings).changes.some((each) => each.verdict !== 'undecided' && isLargeRise(each)),
  };
}

export function planForOpenRoutes(open: readonly OpenRoute[], { rounds }: RoundProgress): PassBatch {
  const focus = new Set(open.map(({ route }) => routeKey(route)));
  const wait = { stake: 'verdict', evidence: sum(open, ({ evidence }) => evidence) } as const;
  const replay = open.find((each) => each.replay !== undefined)?.replay;
  if (replay !== undefined) return { rounds: 1, focus, replay, wait };
  // Judging takes longer with every round, so the batches grow.
  return { ...SHORT_PASS, rounds: Math.max(SHORT_PASS.rounds, Math.floor(rounds / 2)), focus, wait };
}

function planForBranches(fewestRequests: number, { rounds, elapsedMs }: RoundProgress): PassBatch | undefined {
  // Each iteration is also a chance for a branch of the load, however many requests its routes have.
  const fewest = Math.min(rounds, fewestRequests);
  const wanted = WANTED.find(({ requests, ms }) => fewest < requests && elapsedMs < ms);
  if (wanted === undefined || rounds >= MAX_FRUITLESS_ROUNDS) return undefined;
  const needed = Math.min(MAX_FRUITLESS_ROUNDS, Math.ceil((rounds * wanted.requests) / fewest));
  return { rounds: needed - rounds, ms: wanted.ms - elapsedMs, focus: new Set() };
}
