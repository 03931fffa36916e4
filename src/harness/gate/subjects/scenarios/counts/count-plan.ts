// Decides how many single requests the gate's counts need, and which routes need pauses around them.
//
// A few rounds with pauses give each route's usual counts. Many more are needed to meet a rare branch, so those go without pauses,
// and a route gets its pauses back if HEAD's requests look more costly.

import type { GateSubject } from '../../../../result/documents/gate.ts';
import type { PassReadings } from './counted-routes.ts';
import type { JudgedCounts } from './judge-counts.ts';
import { isLargeRise } from './judge-route.ts';
import { FULL_PASS, type PassPlan } from './play-pass.ts';

/** The gate without rounds needs no times of single requests. */
const SHORT_PASS = { rounds: 5, ms: 5_000 };
/**
 * The requests that each route should get, and the time for them. Thirty meet a branch that one request in ten takes, with a chance
 * of 96 %. A slow load gets fewer.
 */
const WANTED = [
  { requests: 30, ms: 20_000 },
  { requests: 12, ms: 60_000 },
];
/** A route that is still rare after this many rounds stays so. */
const MAX_ROUNDS = 150;
/** The time for a count that may have risen. */
const DOUBT_MS = 150_000;
/** The time for a rise that several requests have shown already. A rare branch needs about ten for a proof. */
const PROOF_MS = 600_000;
const MAX_BATCH_MS = 15_000;
const MIN_BATCH_ROUNDS = 5;

export function planCounting(judge: (readings: PassReadings) => JudgedCounts, needsTimes: boolean): PassPlan {
  return {
    first: needsTimes ? FULL_PASS : SHORT_PASS,
    measuresCpu: needsTimes,
    planMore(readings, { rounds, elapsedMs }) {
      const { needs, changes } = judge(readings);
      const { doubtful, rare, fewestRequests } = needs;
      const focus = new Set([...doubtful, ...rare]);
      const further = Math.max(MIN_BATCH_ROUNDS, Math.floor(rounds / 2));
      if (elapsedMs >= (changes.some(isNearProof) ? PROOF_MS : DOUBT_MS)) return undefined;
      if (doubtful.length > 0 || (rare.length > 0 && rounds < MAX_ROUNDS)) return { rounds: further, ms: MAX_BATCH_MS, focus };
      // Each iteration is also a chance for a branch of the load, however many requests its routes have.
      const fewest = Math.min(rounds, fewestRequests);
      const wanted = WANTED.find(({ requests, ms }) => fewest < requests && elapsedMs < ms);
      if (wanted === undefined || rounds >= MAX_ROUNDS) return undefined;
      const needed = Math.min(MAX_ROUNDS, Math.ceil((rounds * wanted.requests) / fewest));
      return { rounds: needed - rounds, ms: wanted.ms - elapsedMs, focus };
    },
    needsJobs: (readings) => judge(readings).needs.jobs,
    hasRisenRoute: (readings) => judge(readings).changes.some((each) => each.verdict !== 'undecided' && isLargeRise(each)),
  };
}

function isNearProof({ verdict, counted }: GateSubject): boolean {
  return verdict === 'undecided' && counted?.risen !== undefined;
}
