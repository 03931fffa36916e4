// Decides whether a statement, call or span is slow by itself.

import { lengthOf, meanAtOnce, overlapMs, quantileOf, totalMs, type Interval, unionOf } from '../../../runtime/intervals.ts';
import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import type { MemberResources } from '../../result/parts/members.ts';
import {
  costOf,
  type Evidence,
  type Group,
  groupsOf,
  isBeyondNoise,
  isTrusted,
  MIN_MS,
  MIN_OBSERVATIONS,
  MIN_SHARE,
  matters,
  silentSteps,
  windowsOf,
} from './detector.ts';
import type { Step } from './samples.ts';
import { isStarved, isStrained, meanOf, membersOf, othersShareOf } from './usage.ts';
import { named, time } from './format.ts';

export interface Slowness {
  /** The duration in words, such as '152ms' or 'up to 400ms at times'. */
  readonly takes: string;
  readonly evidence: string[];
}

/** A statement or call that takes this long is always reported, even if the queue that it causes costs more time. */
const VERY_SLOW_MS = 250;
/** If even the fastest execution takes this long, the work itself is slow. A busy machine alone does not explain that. */
const UNMISTAKABLE_MS = 100;

/** CPU time of a database that no look-up by an index needs. */
const HEAVY_CALL_MS = 4;

/**
 * Describes how slow the group's work is. Returns undefined unless the work is slow every time, or slow at times by more than
 * noise can explain. A busy machine makes anything slow at times, but never every time.
 */
export function slownessOf(group: Group, evidence: Evidence): Slowness | undefined {
  const { sample } = evidence;
  const { service, steps, worst } = group;
  if (costOf(steps, sample) < MIN_MS) return undefined;
  const spans = spansOf(group, evidence);
  const lengths = spans.map(({ ms }) => ms);
  const [fastestMs, medianMs] = [quantileOf(lengths, 0), quantileOf(lengths, 0.5)];
  const isNeverQuick = fastestMs >= UNMISTAKABLE_MS || (fastestMs >= UNMISTAKABLE_MS / 2 && medianMs <= 3 * fastestMs);
  const isSteady = isNeverQuick && !isPoolGrowing(spans, group, evidence);
  const isAlways =
    lengths.length >= MIN_OBSERVATIONS && (isCalm(service, evidence) ? fastestMs >= MIN_MS / 2 && medianMs >= MIN_MS : isSteady);
  const isVerySlow = Math.min(medianMs, costOf(steps, sample)) >= VERY_SLOW_MS;
  if (isOneStall(spans, group, evidence)) return undefined;
  if (isAlways && (isVerySlow || costOf(steps, sample) >= MIN_SHARE * (sample.meanMs - starvedMs(group, evidence)))) {
    const atOnce = meanAtOnce(evidence.activity.executions({ service, kind: worst.kind, name: group.name }), steps);
    if (medianMs > 4 * fastestMs && atOnce >= 3)
      return {
        takes: `${time(fastestMs)} at best, and ${time(medianMs)} with ${Math.round(atOnce)} in flight`,
        evidence: ['The extra time may be spent in a queue inside it, such as for a connection, or in an overloaded dependency.'],
      };
    const range = `from ${time(fastestMs)} to ${time(quantileOf(lengths, 1))}`;
    return {
      takes: time(medianMs),
      evidence: [`That is the median of ${plural(lengths.length, 'measurement')}, which range ${range}.`],
    };
  }
  const cpuMs = cpuOfCallMs(group, evidence);
  if (cpuMs >= HEAVY_CALL_MS && medianMs >= MIN_MS / 2 && fastestMs >= HEAVY_CALL_MS / 2)
    return {
      takes: `${time(fastestMs)} at best, and ${time(medianMs)} under this load`,
      evidence: [`Each costs ${named(worst.peer ?? '')} about ${time(cpuMs)} of CPU time.`],
    };
  if (!matters(steps, sample) || !isBeyondNoise(steps, evidence) || !isTrusted(group, evidence)) return undefined;
  const slowMs = lengthOf(worst) / 2;
  if (lengths.length === 0) return { takes: `up to ${time(lengthOf(worst))}`, evidence: [] };
  const slow = lengths.filter((ms) => ms >= slowMs);
  // One or two slow executions may be chance.
  if (slow.length < MIN_OBSERVATIONS || slowMs < MIN_MS / 2) return undefined;
  return {
    takes: `up to ${time(lengthOf(worst))} at times`,
    evidence: [
      `It took over ${time(slowMs)} in ${slow.length} of ${plural(lengths.length, 'time')}. Its median is ${time(medianMs)}.`,
    ],
  };
}

/**
 * Returns the CPU time that the called service spends on one of these calls, which a busy machine does not change. Returns 0
 * unless the statements that matter to the requests together take most of the time in which that service is called.
 */
function cpuOfCallMs({ name, worst: { call }, steps }: Group, evidence: Evidence): number {
  const { result, activity, sample } = evidence;
  if (call?.kind !== 'statement' || sample.links?.route !== undefined || !matters(steps, sample)) return 0;
  const all = activity.calls.filter((each) => each.to === call.to && each.role !== 'wait' && overlapMs(each, sample.during) > 0);
  const heavy = groupsOf(evidence.steps, ['statement']).filter((group) => matters(group.steps, sample));
  if (totalMs(all.filter((each) => heavy.some((group) => group.name === each.name))) < totalMs(all) / 2) return 0;
  const own = all.filter((each) => each.name === name);
  const share = totalMs(own) / totalMs(all);
  const busy = unionOf(all);
  const cores = sum(membersOf(result, call.to), (member) => meanOf(member, 'cpu', [sample.during]));
  return (share * cores * totalMs(busy)) / own.length;
}

/**
 * Whether fewer than half of the service's requests opened a connection. A pool opens one when all others are in use, and a busy
 * machine brings that about by its stalls. All such spans are then slow, even if connecting is quick at other times.
 */
function isPoolGrowing(spans: readonly TimedSpan[], { service, worst }: Group, { activity, sample }: Evidence): boolean {
  if (worst.kind !== 'connect') return false;
  const served = activity.executions({ service, kind: 'own' }).filter((each) => overlapMs(each, sample.during) > 0);
  return spans.length < served.length / 2;
}

function isCalm(service: string, { result, sample: { during } }: Evidence): boolean {
  const isTroubled = (member: MemberResources): boolean =>
    isStarved(member, [during]) || (member.service === service && isStrained(member, [during]));
  return othersShareOf(result, during) < 0.6 && !(result.memberResources ?? []).some(isTroubled);
}

/**
 * Returns the time per request that was spent in the load generator, or in services that waited for a core, excluding the group's
 * steps. The caller subtracts this time from the response time, so that a busy machine does not hide a cause.
 */
function starvedMs(group: Group, { result, sample, steps }: Evidence): number {
  const starved = (result.memberResources ?? [])
    .filter((member) => isStarved(member, windowsOf(sample)))
    .map(({ service }) => service);
  const own = new Set(group.steps);
  const isStarvedStep = ({ service = '', caller = '', kind }: Step): boolean =>
    kind === 'generator' || starved.includes(service) || (kind === 'answer' && starved.includes(caller));
  return costOf(
    steps.filter((step) => isStarvedStep(step) && !own.has(step)),
    sample,
  );
}

interface TimedSpan {
  readonly toMs: number;
  /** Duration in milliseconds. Server and internal spans exclude their children's time. */
  readonly ms: number;
}

/** Returns the matching spans of the phase. */
function spansOf({ service, name, worst: { kind } }: Group, { activity, sample }: Evidence): TimedSpan[] {
  const isThen = (each: Interval): boolean => overlapMs(each, sample.during) > 0;
  if (kind !== 'own' && kind !== 'internal')
    return activity
      .executions({ service, kind, name })
      .filter(isThen)
      .map((each) => ({ toMs: each.toMs, ms: lengthOf(each) }));
  return activity
    .visits({ service, kind, name })
    .filter(isThen)
    .map(({ toMs, holes }) => ({ toMs, ms: totalMs(holes) }));
}

/**
 * Whether the slow spans all ended together, after a time in which their process began and ended no span. That is one event, and
 * any span that was open during a stall of the process looks like this.
 */
function isOneStall(spans: readonly TimedSpan[], { steps, worst }: Group, evidence: Evidence): boolean {
  const ends = spans.filter(({ ms }) => ms >= lengthOf(worst) / 4).map(({ toMs }) => toMs);
  const areTogether = ends.length > 0 && quantileOf(ends, 1) - quantileOf(ends, 0) < lengthOf(worst) / 4;
  return areTogether && totalMs(silentSteps(steps, evidence)) >= totalMs(steps) / 2;
}
