import { formatBytes, formatCount, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { meanOf } from '../../../observe/findings/usage.ts';
import type { FaultWindow } from '../../../result/schema.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import { callsOn } from '../call-lists.ts';
import { type CallRate, measureCallRate } from '../link-calls.ts';
import type { Dependency } from '../row-plan.ts';
import { membersOf, readingAt, trafficBetween } from '../traffic.ts';

/** Three attempts for each request stay below this factor. */
const FACTOR = 4;
/** Calls are counted exactly, so three retries, the default of many libraries, must stay below this factor too. */
const CALL_FACTOR = 4.5;
/** Fewer new connections than this may be a pool that fills up again. */
const MIN_CONNECTIONS = 50;
/** Bytes that a new connection may need for TLS and for logging in. They are not counted as calls. */
const HANDSHAKE_BYTES = 4_096;
/** With fewer bytes for each request, the healthy traffic is too rare to compare with. */
const MIN_BYTES = 10;
const MIN_REQUESTS = 5;
/** The reading at a fault's end is taken within this time. */
const READING_DELAY_MS = 200;
const MIN_PERIOD_MS = 500;
/** A caller that waits for a core for this share of the time, and still makes so many attempts a request, may want to make more. */
const STARVED = { cpuWait: 0.4, attempts: 1.5 };

export const amplifies: WeaknessDetector = {
  kind: 'amplifies',
  harm: 'waste',
  remedy: 'Limit retries with a budget, wait longer after each failure, add jitter, and stop calling with a circuit breaker.',
  detect(evidence) {
    const found = linksTo(evidence).flatMap((link) =>
      startsOf(evidence).flatMap((startMs) => judgeLink(link, startMs, evidence)),
    );
    return found.length > 0 ? found.slice(0, 1) : judgeRefused(evidence);
  },
};

/**
 * A link cannot count the connections that it refuses for a dead member. If the whole machine refused enough of them, a second run
 * counts them. That run alone would not do: its link accepts each connection, which makes some clients forget their back-off.
 */
function judgeRefused(evidence: RowEvidence): (Detection | Suspicion)[] {
  const { row, fault, traffic, counted } = evidence;
  if (row.failure.actsOn !== 'dependency' || traffic.some(({ isOnPackets }) => isOnPackets)) return [];
  if (counted !== undefined)
    return startsOf(counted)
      .flatMap((startMs) => judgeLink(row, startMs, counted))
      .slice(0, 1);
  const isSuspect = !hasReadings(fault.startMs, evidence) || judgeLink(row, fault.startMs, evidence, true).length > 0;
  return isSuspect ? [{ service: row.from, needs: 'counted' }] : [];
}

/** Returns why a run with counted connections cannot clear the caller, or undefined. */
export function whyNotCounted(counted: RowEvidence | undefined): string | undefined {
  if (counted === undefined) return 'the run that counts connections gave no result';
  const { row, result, members } = counted;
  const startMs = findCut(counted)?.startMs;
  if (startMs === undefined || !hasReadings(startMs, counted))
    return 'the machine was too busy to count the connections during the failure: stop other work on it, and run this test again with --only';
  const [fromMs, toMs] = findCountedPeriod(startMs, counted);
  const { opened, requests } = measure(row, fromMs, toMs, counted);
  const starved = result.memberResources?.find(
    (each) =>
      membersOf(row.from, members).includes(each.member) && meanOf(each, 'cpuWait', [{ fromMs, toMs }]) >= STARVED.cpuWait,
  );
  if (starved === undefined || opened < STARVED.attempts * Math.max(MIN_REQUESTS, requests)) return undefined;
  return `\`${starved.member}\` retried while it waited for a core, so this machine may have limited its attempts`;
}

function findCut({ result }: RowEvidence): FaultWindow | undefined {
  return result.faults.find(({ kind }) => kind === 'partition');
}

function hasReadings(startMs: number, evidence: RowEvidence): boolean {
  const [fromMs, toMs] = findCountedPeriod(startMs, evidence);
  return (readingAt(evidence.traffic, toMs)?.atMs ?? 0) - fromMs >= MIN_PERIOD_MS;
}

/** Returns the row's own link and the links that lead to it, because every caller on the way may retry. */
function linksTo({ row, survey: { dependencies } }: RowEvidence): Dependency[] {
  const links = new Set(dependencies.filter(({ from, to }) => from === row.from && to === row.to));
  for (const link of links) for (const caller of dependencies) if (caller.to === link.from) links.add(caller);
  return [...links];
}

/**
 * Returns the times from which to count. The refusals that end a container's row `reset` are also judged alone, because a retry
 * succeeds during the resets before them, and would lower the average.
 */
function startsOf(evidence: RowEvidence): number[] {
  const [{ fault }, refusal] = [evidence, findCut(evidence)];
  return refusal === undefined ? [fault.startMs] : [refusal.startMs, fault.startMs];
}

/** @param atMost whether to count every reset of the machine as a connection */
function judgeLink(link: Dependency, startMs: number, evidence: RowEvidence, atMost = false): Detection[] {
  const { row, fault, failureMs } = evidence;
  const calm = measure(link, evidence.warmupMs, fault.startMs, evidence);
  const endMs = Math.min(fault.endMs, fault.startMs + failureMs);
  const failing = measure(link, ...findCountedPeriod(startMs, evidence), evidence);
  const calls = callsOn(link, evidence.linkCalls, evidence.members);
  const rate = calls.length === 0 ? undefined : measureCallRate(link, calls, [startMs, endMs], evidence);
  if (rate !== undefined && rate.factor >= CALL_FACTOR) return atMost ? [] : [describeCalls(link, rate, evidence)];
  if (Math.min(calm.requests, failing.requests) < MIN_REQUESTS) return [];
  const { requests } = failing;
  // Each reset justifies one new connection. The kernel repeats a SYN that gets no reply, so those are not counted.
  const isUnanswered = fault.kind === 'hold' && evidence.traffic.some(({ isOnPackets }) => isOnPackets);
  const opened = isUnanswered ? 0 : atMost ? failing.resetsOfMachine : failing.opened - failing.resets;
  // Connections that carried a call have been judged with the calls.
  const connectionFactor =
    opened < Math.max(MIN_CONNECTIONS, 1.1 * (rate?.calls ?? 0))
      ? 0
      : opened / requests / Math.max(1, calm.opened / calm.requests);
  const usualBytes = calm.bytes / calm.requests;
  const callFactor =
    rate !== undefined || usualBytes < MIN_BYTES ? 0 : (failing.bytes - failing.opened * HANDSHAKE_BYTES) / requests / usualBytes;
  const factor = Math.floor(Math.max(connectionFactor, callFactor));
  if (factor < FACTOR) return [];
  const what = connectionFactor >= callFactor ? 'connections' : 'traffic';
  const describe = (part: typeof calm) =>
    `${what === 'traffic' ? formatBytes(part.bytes) : plural(part.opened, 'new connection')} for ${plural(part.requests, 'request')}`;
  return [
    {
      service: link.from,
      label: `amplifies: ${formatCount(factor)}x the ${what}`,
      sentence: `\`${link.from}\` amplifies the failure: it multiplies its ${what} to \`${link.to}\` ${describeFailure(row)}.`,
      evidence: [`${describe(failing)}; before, ${describe(calm)}`],
      certainty: factor < 2 * FACTOR ? 'possible' : 'likely',
    },
  ];
}

/** The period begins at the first reading in the fault, so that its start and earlier requests do not count. */
function findCountedPeriod(startMs: number, evidence: RowEvidence): [fromMs: number, toMs: number] {
  const { traffic, failureMs } = evidence;
  // On a busy machine, the cut that counts connections may begin only when the crash is over.
  const cut = findCut(evidence);
  const fault = cut?.startMs === startMs ? cut : evidence.fault;
  const firstMs = traffic.find(({ atMs }) => atMs >= startMs)?.atMs ?? startMs;
  const plannedEndMs = Math.min(fault.endMs, fault.startMs + failureMs);
  // Such a machine may also take no further reading before the planned end. The next one within the fault then ends the period.
  const lastMs = Math.max(fault.endMs, evidence.fault.endMs) + READING_DELAY_MS;
  const next = traffic.find(({ atMs }) => atMs >= firstMs + MIN_PERIOD_MS && atMs <= lastMs);
  return [firstMs, Math.max(plannedEndMs + READING_DELAY_MS, next?.atMs ?? 0)];
}

function describeCalls({ from, to }: Dependency, rate: CallRate, { row }: RowEvidence): Detection {
  const describe = (calls: number, requests: number): string => `${plural(calls, 'call')} for ${plural(requests, 'request')}`;
  return {
    service: from,
    label: `amplifies: ${formatCount(Math.round(rate.factor))}x the calls`,
    sentence: `\`${from}\` amplifies the failure: it multiplies its calls to \`${to}\` ${describeFailure(row)}.`,
    evidence: [`${describe(rate.calls, rate.requests)}; before, ${describe(rate.calmCalls, rate.calmRequests)}`],
    certainty: rate.factor < 1.5 * CALL_FACTOR ? 'possible' : 'likely',
  };
}

function measure({ from, to }: Dependency, startMs: number, endMs: number, { traffic, members, operations }: RowEvidence) {
  const readings = [readingAt(traffic, startMs), readingAt(traffic, endMs)] as const;
  const [first = 0, last = 0] = readings.map((reading) => reading?.atMs);
  const [callers, callees] = [membersOf(from, members), membersOf(to, members)];
  const users = operations.filter(({ whyUnused }) => whyUnused === undefined);
  const sent = trafficBetween(readings, callers, callees);
  return {
    ...sent,
    resetsOfMachine: (readings[1]?.resetsOfMachine ?? Infinity) - (readings[0]?.resetsOfMachine ?? 0),
    requests: sum(users, ({ calls }) => calls.filter((call) => call.startMs >= first && call.startMs < last).length),
  };
}
