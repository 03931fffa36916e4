import { formatDuration } from '../../../../runtime/duration.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { TrafficReading } from '../../../result/documents/details.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import type { RowEvidence } from '../evidence.ts';
import { unanswered } from '../run-evidence.ts';
import { DEAD_MS, deadConnections } from '../failures/dead-connections.ts';
import { type Period, within } from '../call-lists.ts';
import { describeFailures, failuresAmong } from '../operations.ts';
import { membersOf, readingAt, trafficBetween } from '../traffic.ts';

/** The last part of the failure, by which the caller must work again. */
const TAIL_MS = { usual: 2_000, longer: 4_000 };
/** The reset at the end of the failure may fail requests that began this long before it. */
const END_MS = 300;
const MIN_FAILURES = 3;

export const keepsDeadConnections: WeaknessDetector = {
  kind: 'keeps-dead-connections',
  harm: 'lasting-outage',
  remedy:
    "Close a connection when a call on it times out, or turn on the client's pings, such as gRPC's keepalive. If you rely on TCP keepalive or TCP_USER_TIMEOUT, this test cannot show their effect, so test with dropped packets.",
  explains: ['hangs', 'needs-optional'],
  detect(evidence): (Detection | Suspicion)[] {
    const { row, failureMs, operations, timeoutMs } = evidence;
    if (row.failure !== deadConnections) return [];
    const tail = tailOf(evidence);
    const kept = countKept(tail, evidence);
    const [failing] = operations
      .filter(({ calm, whyUnused }) => calm.failed === 0 && whyUnused === undefined)
      .map(({ name, during }) => ({ name, calls: within(during, tail) }))
      .filter(({ calls }) => new Set([...failuresAmong(calls), ...unanswered(calls, timeoutMs)]).size >= MIN_FAILURES);
    if (kept === 0 || (failing === undefined && !isSilent(tail, evidence))) return [];
    if (failureMs < DEAD_MS.longer) return [{ service: row.from, needs: 'watchesLonger' }];
    return [
      {
        service: row.from,
        label: 'keeps dead connections',
        sentence: `\`${row.from}\` keeps using dead connections to \`${row.to}\`, although new ones work.`,
        evidence: [
          `after ${formatDuration(failureMs)}, it still had ${plural(kept, 'connection')} open on which it had sent data and got nothing`,
          failing === undefined
            ? `nothing came from \`${row.to}\` at that time`
            : `\`${failing.name}\` at that time: ${describeFailures(failing.calls)}`,
        ],
        certainty: 'likely',
      },
    ];
  },
};

/** A caller that only listens may rely on TCP keepalive, which the link's kernel answers. */
export function notesOnDeadConnections(evidence: RowEvidence): string[] {
  const { row, failureMs, operations } = evidence;
  // A caller whose requests fail has noticed, and may only be waiting for its circuit breaker.
  if (row.failure !== deadConnections || operations.some(({ during }) => failuresAmong(during).length > 0)) return [];
  const tail = tailOf(evidence);
  const [callers, callees] = sidesOf(evidence);
  const { opened } = trafficBetween(readingsAt([evidence.fault.startMs, tail[1]], evidence), callers, callees);
  if (countKept(tail, evidence) > 0 || opened > 0 || !isSilent(tail, evidence)) return [];
  return [
    `\`${row.from}\` sent nothing on its dead connections to \`${row.to}\` for ${formatDuration(failureMs)}. Without a heartbeat or TCP keepalive, it would never notice them.`,
  ];
}

function tailOf({ fault, failureMs }: RowEvidence): Period {
  return [fault.endMs - (failureMs < DEAD_MS.longer ? TAIL_MS.usual : TAIL_MS.longer), fault.endMs - END_MS];
}

function sidesOf({ row, members }: RowEvidence): [string[], string[]] {
  return [membersOf(row.from, members), membersOf(row.to, members)];
}

function readingsAt(
  [startMs, endMs]: Period,
  { traffic }: RowEvidence,
): [TrafficReading | undefined, TrafficReading | undefined] {
  return [readingAt(traffic, startMs), readingAt(traffic, endMs)];
}

/** Returns the dead connections that the caller had written to, and kept open throughout the period. */
function countKept(period: Period, evidence: RowEvidence): number {
  const [callers, callees] = sidesOf(evidence);
  const counts = readingsAt(period, evidence).map((reading) =>
    sum(reading?.directions ?? [], ({ from, to, keptDead = 0 }) =>
      callers.includes(from) && callees.includes(to) ? keptDead : 0,
    ),
  );
  return Math.min(...counts);
}

/** Whether the dependency had sent the caller something under load, and sent nothing in the period. */
function isSilent(period: Period, evidence: RowEvidence): boolean {
  const [callers, callees] = sidesOf(evidence);
  const received = (some: Period): number => trafficBetween(readingsAt(some, evidence), callees, callers).bytes;
  return received([0, evidence.fault.startMs]) > 0 && received(period) === 0;
}
