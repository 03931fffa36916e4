// Draws the plan of a try (one run of the hunt) from a seed. Each try has only a few kinds of faults, so that the kinds which
// matter are not crowded out by the rest (Groce and others, "Swarm Testing", ISSTA 2012).

import { known } from '../../../runtime/assert.ts';
import { Random } from '../../../runtime/random.ts';
import { aimsAtLeader } from '../../faults/scheduling/begin-fault.ts';
import { faultKind } from '../../faults/kinds/registry.ts';
import { collide, harmsSyncedData } from '../../faults/kinds/together.ts';
import { weighted } from '../../scenario/nemesis.ts';
import { type Choice, endOf, type SearchSpace, type Plan, type Template, tenths, type TimedFault } from './plan.ts';

/** Timing of the second fault of a pair: after the recovery from the first, during that recovery, or overlapping the first. */
const RHYTHMS = ['apart', 'in-recovery', 'overlapping'] as const;
type Rhythm = (typeof RHYTHMS)[number];

/** The first try, and every fourth after it, runs the scenario's own fault schedule. */
const AS_WRITTEN_EVERY = 4;
const MAX_KINDS = 3;
/**
 * Probability that a draw considers only the faults that target a leader. The other draws consider all faults, so they may hit a
 * leader too.
 */
const AT_LEADERS = 0.6;

/**
 * Draws the plan of try `number`.
 * @param attempt increase it to get another plan for the same try, if a plan is invalid
 */
export function drawPlan(space: SearchSpace, huntSeed: number, number: number, attempt = 0): Plan {
  const random = new Random(huntSeed).fork(`try ${number}/${attempt}`);
  const seed = random.integer(1, 999_999_999);
  const sizes = Object.fromEntries(Object.entries(space.loads).map(([name, { size }]) => [name, size]));
  if (space.asWritten && (number % AS_WRITTEN_EVERY === 1 || space.choices.length === 0))
    return { seed, sizes, ...space.asWritten(seed) };
  return { seed, sizes, durationMs: space.durationMs, faults: drawFaults(space, random) };
}

function drawFaults(space: SearchSpace, random: Random): TimedFault[] {
  const rhythm = random.pick(RHYTHMS);
  const mix = someOf(space.choices, random.integer(rhythm === 'overlapping' ? 2 : 1, MAX_KINDS), random);
  const untilMs = space.durationMs - space.recoveryMs;
  const faults: TimedFault[] = [];
  for (;;) {
    const hasHarm = faults.some(({ fault }) => harmsSyncedData(fault));
    const template = drawTemplate(mix, hasHarm, random);
    if (template === undefined) return faults;
    const drawn = { ...template, id: faults.length, optional: true, atMs: 0, durationMs: drawDuration(space, random) };
    // Faults come in pairs, and the system recovers between the pairs.
    const next = placed(drawn, faults, faults.length % 2 === 1 ? rhythm : 'apart', space, random);
    const durationMs = Math.min(next.durationMs, untilMs - next.atMs);
    const leastMs = Math.max(0, ...faults.map((fault) => endOf(fault) - next.atMs)) + space.shortestFaultMs;
    if (durationMs < leastMs) return faults;
    faults.push({ ...next, durationMs });
  }
}

function someOf(choices: readonly Choice[], count: number, random: Random): Choice[] {
  const first = count > 0 ? weighted(choices, random) : undefined;
  if (first === undefined) return [];
  const rest = choices.filter((choice) => choice !== first);
  return [first, ...someOf(rest, count - 1, random)];
}

/**
 * Draws one fault.
 * @param hasHarm whether an earlier fault of the plan destroys synced data; no system survives that repeatedly
 */
function drawTemplate(mix: readonly Choice[], hasHarm: boolean, random: Random): Template | undefined {
  const allowed = mix.filter(({ kind }) => !(hasHarm && harmsSyncedData({ kind })));
  const templates = weighted(allowed, random)?.templates;
  if (templates === undefined) return undefined;
  const aimed = templates.filter(({ fault }) => aimsAtLeader(fault));
  return random.pick(aimed.length > 0 && random.chance(AT_LEADERS) ? aimed : templates);
}

/**
 * Draws a fault's duration. Most faults outlast the usual timeouts of failure detectors. Some end before the system detects them.
 */
function drawDuration({ lasts, shortestFaultMs }: SearchSpace, random: Random): number {
  const luck = random.float();
  const [low, high] = lasts
    ? [lasts.shortestMs, lasts.longestMs]
    : luck < 0.2
      ? [500, 2_000]
      : luck < 0.8
        ? [3_000, 7_000]
        : [7_000, 14_000];
  return Math.max(shortestFaultMs, between(low, high, random));
}

function placed(
  next: TimedFault,
  earlier: readonly TimedFault[],
  rhythm: Rhythm,
  space: SearchSpace,
  random: Random,
): TimedFault {
  if (earlier.length === 0) return { ...next, atMs: space.firstFaultMs + between(0, 1_500, random) };
  const last = known(earlier.at(-1), 'there is an earlier fault');
  if (rhythm === 'apart' || isSolitary(last) || isSolitary(next))
    return { ...next, atMs: endOf(last) + space.recoveryMs + between(0, 1_500, random) };
  if (rhythm === 'overlapping') {
    // The two faults overlap only partly. Each must be the only active fault for a while, so that its effect can be observed.
    const atMs = last.atMs + Math.max(space.shortestFaultMs, between(0.3 * last.durationMs, 0.9 * last.durationMs, random));
    const overlapping = { ...next, atMs, durationMs: Math.max(next.durationMs, endOf(last) - atMs + space.shortestFaultMs) };
    if (atMs < endOf(last) && mayOverlap(last, overlapping, space)) return overlapping;
  }
  return { ...next, atMs: endOf(last) + between(100, 1_500, random) };
}

/**
 * Whether the fault must not overlap another fault. True for harsh kinds (which may break even a correct system) and unknown
 * kinds, because a system need not survive their overlaps.
 */
function isSolitary({ fault }: Template): boolean {
  const { hunted } = faultKind(fault.kind);
  return hunted === undefined || hunted.isHarsh === true;
}

function mayOverlap(first: TimedFault, second: TimedFault, { members, majorities }: SearchSpace): boolean {
  const timed = ({ fault, atMs, durationMs }: TimedFault) => ({ ...fault, atMs, durationMs });
  const killsBoth = [first, second].every(({ fault }) => faultKind(fault.kind).needs.includes('processes'));
  // The effect of a fault that only slows traffic cannot be observed while another fault blocks that traffic.
  const isHidden = faultKind(second.fault.kind).impact === 'slower';
  return (majorities || !killsBoth) && !isHidden && !collide(timed(first), timed(second), members);
}

function between(lowMs: number, highMs: number, random: Random): number {
  return tenths(lowMs + random.float() * (highMs - lowMs));
}
