// Defines a detector's input and output, and the tests of significance that all detectors share.

import { largestOf, lengthOf, totalMs, type Interval } from '../../../runtime/intervals.ts';
import type { FindingLink } from '../../result/parts/findings.ts';
import type { MemberResources } from '../../result/parts/members.ts';
import type { PartKind } from '../../result/parts/path-details.ts';
import type { PlanBook } from '../../result/plans/statement-plan.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { Call } from '../calls/call.ts';
import type { Activity } from './activity.ts';
import { isReached, type Reached } from './reach.ts';
import type { Sample, Step } from './samples.ts';
import { silentSteps } from './stalls.ts';
import { MIN_MS, MIN_SHARE } from './thresholds.ts';
import { busyShareOf, isStrained, membersOf, readingsOf } from './usage.ts';

export interface Detector {
  /** The name of the cause in run.json. */
  readonly kind: string;
  /** The words with which a finding's headline begins, such as 'Slow query'. */
  readonly title: string;
  /** The usual fix, as a sentence. */
  readonly remedy: string;
  /**
   * Whether the detector also runs for the phases `fault` and `recovery`. Most do not, because the fault explains slowness there.
   */
  readonly duringFaults?: true;
  /** Where the calls of its samples may come from. Default: only from the system's spans. */
  readonly sources?: readonly ('spans' | 'links' | 'survey')[];
  /** Whether the cause is a wait that other requests bring about, so that a request which is alone does not have it. */
  readonly isQueue?: true;
  /** Whether the cause shows in counts or in a server's own work, so that the cost of links cannot bring it about. */
  readonly holdsWithoutLinks?: true;
  /** Returns the evidence that stands for the further detections of a group. */
  describeGroup?(others: readonly Detection[]): string;
  /** Returns nothing when in doubt: a wrong finding is worse than none. */
  detect(evidence: Evidence): Detection[];
  /** Restates a detection that has lost a part of its steps to another cause. Default: it holds for the rest as it is. */
  narrow?(rest: Detection, evidence: Evidence): Detection[];
}

export interface Evidence {
  readonly result: ScenarioResult;
  readonly activity: Activity;
  readonly sample: Sample;
  /** The services that the sample's requests have reached. A detection about any other is dropped. */
  readonly reached: Reached;
  /** The highest number of open connections, by `linkName`. */
  readonly maxOpen: ReadonlyMap<string, number>;
  /** The members' figures for each second. `result` has fewer for a long run. */
  readonly resources?: readonly MemberResources[] | undefined;
  /** The plans of the slow statements that links have seen. */
  readonly plans?: PlanBook | undefined;
  /** The critical-path steps of the sampled requests. */
  readonly steps: readonly Step[];
}

/** The evidence of a sample, with only the steps that no finding accounts for. */
export interface Unexplained extends Evidence {
  readonly areFailuresExplained: boolean;
}

export interface Detection {
  readonly service: string;
  /** Identifier that distinguishes findings of the same kind in one service, such as the text of a statement. */
  readonly subject?: string;
  /** Further subjects that this cause accounts for, such as the statements that wait behind it. */
  readonly covers?: readonly string[];
  /** The number of these calls from which a route has this problem. Default 1. */
  readonly minCalls?: number;
  /** The called service, if a link has shown it. */
  readonly peer?: string | undefined;
  /** The service in which the requests met the cause, if that is not `service`. */
  readonly metIn?: string;
  /** Whether this is a fact that costs too little to be a cause. It is listed last, and accounts for no time. */
  readonly isMinor?: boolean;
  /** Whether this takes too little time to be a cause by itself. It is dropped unless other causes of its size take the rest. */
  readonly isSmall?: boolean | undefined;
  /** Detections of one kind and service that have the same group become one finding, so that they hide no others. */
  readonly group?: string | undefined;
  /** Whether the application's own code takes the time, so that its calls do not explain it. */
  readonly isInOwnCode?: boolean;
  /** Whether the evidence is of a kind that spans do not have, such as transactions. */
  readonly needsLinks?: boolean;
  /** Replaces the detector's title. */
  readonly title?: string;
  /** Replaces the detector's remedy. */
  readonly remedy?: string;
  /** The sentence of the evidence that names the source line, or says how to find it. Default: the line that issues the call. */
  readonly place?: string;
  /** The size of the problem for the headline, such as '24 times'. */
  readonly figure?: string;
  /** The conclusion, without a full stop. The share of `steps` is appended to it. */
  readonly sentence: string;
  readonly evidence: readonly string[];
  /** The steps whose time this cause accounts for. */
  readonly steps: readonly Step[];
  /** The time that this cause takes in all requests of the sample, where `steps` do not have all of it. */
  readonly totalMs?: number;
  /** Description of the time in `steps` that `sentence` does not mention. It is appended as ', including ...'. */
  readonly including?: string | undefined;
  /** Whether the sentence names two causes that the evidence cannot tell apart. */
  readonly isUndecided?: boolean;
  /** Link to the evidence. Default: the trace with the most time in `steps`. */
  readonly link?: FindingLink;
  /**
   * For a finding about a queue: the statement or call that fills the queue. If that call is an N+1 or waits for a lock, the
   * queue is reported only as evidence of that finding.
   */
  readonly filledBy?: string | undefined;
  /** Whether this cause is why the requests of the sample failed. */
  readonly explainsFailures?: boolean;
  /** Ids of the failed traces on which the detection rests. */
  readonly failedTraces?: readonly string[];
}

/** Returns the mean time of these steps per request of the sample, in milliseconds. */
export function costOf(steps: readonly Step[], sample: Sample): number {
  return totalMs(steps) / sizeOf(sample);
}

/** Returns the number of the sample's requests, and at least 1. */
export function sizeOf({ requests, links }: Sample): number {
  return (links?.sent ?? requests).length || 1;
}

export function stepsOfCalls(calls: readonly Call[], { steps }: Evidence): Step[] {
  const wanted = new Set<Call | undefined>(calls);
  return steps.filter(({ call }) => wanted.has(call));
}

export function shareOf(steps: readonly Step[], sample: Sample): number {
  return Math.min(1, costOf(steps, sample) / (sample.meanMs || 1));
}

export function matters(steps: readonly Step[], sample: Sample): boolean {
  return costOf(steps, sample) >= MIN_MS && shareOf(steps, sample) >= MIN_SHARE;
}

/** Returns the members of the services that the sample's requests have reached. */
export function reachedMembers({ result, reached }: Evidence): MemberResources[] {
  return (result.memberResources ?? []).filter(({ service }) => isReached(service, reached));
}

/** Returns the language of a service, as its OpenTelemetry SDK names it. Undefined if the sample has no span that says so. */
export function languageOf(service: string, { requests }: Sample): string | undefined {
  const language = requests.flatMap(({ trace }) => trace.spans).find((span) => span.service === service)?.resource[
    'telemetry.sdk.language'
  ];
  return language === undefined ? undefined : String(language);
}

/** Critical-path steps that belong to one service. They also share one span name, unless they were grouped by service. */
export interface Group {
  readonly service: string;
  readonly name: string;
  /** The longest of the steps. */
  readonly worst: Step;
  readonly steps: readonly Step[];
}

export function groupsOf(steps: readonly Step[], kinds: readonly PartKind[], by: 'part' | 'service' = 'part'): Group[] {
  const chosen = steps.filter(({ kind }) => kind !== undefined && kinds.includes(kind));
  return [...Map.groupBy(chosen, (step) => step[by]).values()].map((own) => {
    const worst = own.reduce((a, b) => (lengthOf(b) > lengthOf(a) ? b : a));
    return { service: worst.service ?? '', name: worst.name ?? '', worst, steps: own };
  });
}

/** Returns the intervals in which the sample's requests were in flight, or the whole phase if the sample has no requests. */
export function windowsOf({ requests, during }: Sample): readonly Interval[] {
  return requests.length > 0 ? requests : [during];
}

/**
 * Estimates how long a busy machine alone may have delayed a request. The estimate uses the generator's event loop delay, and the
 * time that members waited for a core.
 */
export function noiseMs({ result, sample }: Evidence): number {
  const waits = (result.memberResources ?? []).flatMap((member) => readingsOf(member, 'cpuWait', windowsOf(sample)));
  return Math.max(MIN_MS, 3 * (result.instrument.eventLoopDelay.p99 ?? 0), 1_000 * largestOf(waits.map(({ value }) => value)));
}

export function hadFreeCore({ result, sample }: Evidence): boolean {
  return busyShareOf(result, sample.during) < 0.8;
}

export function isBeyondNoise(steps: readonly Step[], evidence: Evidence): boolean {
  return costOf(steps, evidence.sample) > noiseMs(evidence);
}

/**
 * Whether the time was really spent where the steps say. A single-threaded process ends a span only when its thread is free. So a
 * stall of the process itself looks like a slow statement or call.
 */
export function isTrusted({ service, worst, steps }: Group, evidence: Evidence): boolean {
  // A link measures outside the service. Its times hold if the machine had a free core.
  if (worst.call !== undefined) return hadFreeCore(evidence);
  if (membersOf(evidence.result, service).some((member) => isStrained(member, steps))) return false;
  const language = worst.span.resource['telemetry.sdk.language'] ?? 'nodejs';
  return language !== 'nodejs' || totalMs(silentSteps(steps, evidence)) < totalMs(steps) / 2;
}
