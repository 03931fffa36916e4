// The observations of a row's run. A failure reads them to check its premise, and detectors to find weaknesses.

import type {
  Call,
  LinkCall,
  LinkStatement,
  MemberExit,
  MemberReadiness,
  TrafficReading,
} from '../../result/documents/details.ts';
import type { Tally } from '../../result/parts/subjects.ts';
import type { FaultWindow, MemberFailure, ScenarioResult } from '../../result/schema.ts';
import type { Member } from '../../systems/running-system.ts';
import type { LongCall } from './long-calls.ts';
import type { Operation } from './operations.ts';
import type { Dependency, Limits } from './row-plan.ts';
import type { Survey } from './survey.ts';
import { exchangedBytes, membersOf, readingAt } from './traffic.ts';

/** A part of a dependency, such as a table, with the observation that an operation does not use it. */
export interface UnusedPart {
  readonly name: string;
  readonly evidence: string;
}

export interface ObservedOperation extends Operation {
  /** Calls that began after the warm-up, and ended before any fault. */
  readonly before: readonly Call[];
  /** Calls that were in flight at any time of the failure. */
  readonly during: readonly Call[];
  /** Calls that began after the failure, and ended before the next one. */
  readonly after: readonly Call[];
  /** The calls of `after` that began when the time for recovery was over. */
  readonly late: readonly Call[];
  /** The number of further calls that began after the load, and that the end of the run cut off before their timeout. */
  readonly cutShort: number;
  /** Counts without faults, of all runs so far. */
  readonly calm: Tally;
  /** The observation that the operation does not use the dependency. Undefined if it does, or if that is not known. */
  readonly whyUnused: string | undefined;
  readonly unusedPart?: UnusedPart | undefined;
  /** Whether the user has declared that it must work without the dependency. */
  readonly isOptional: boolean;
}

export interface RunEvidence extends Limits {
  readonly row: Dependency;
  readonly result: ScenarioResult;
  readonly members: readonly Member[];
  readonly survey: Pick<
    Survey,
    | 'dependencies'
    | 'fronts'
    | 'hasTraffic'
    | 'hasUnreadTraffic'
    | 'operations'
    | 'servicesOf'
    | 'dropsPackets'
    | 'effects'
    | 'ledger'
    | 'jointWrites'
  >;
  /** The row's failure. A restart ends when the member is ready again. */
  readonly fault: FaultWindow;
  /** The faults that make up `fault`, in the order in which they began. */
  readonly parts: readonly FaultWindow[];
  /** The services or members that the failure stops. */
  readonly stopped: readonly string[];
  /** The second failure, if the run had two. */
  readonly again: FaultWindow | undefined;
  /** Planned duration of the failure. */
  readonly failureMs: number;
  /** When the load stopped beginning operations. */
  readonly loadEndMs: number;
  readonly operations: readonly ObservedOperation[];
  /** The checks and iterations of flows. Only their failures say something, and not their times. */
  readonly assertions: readonly ObservedOperation[];
  readonly traffic: readonly TrafficReading[];
  /** The HTTP and gRPC calls between members. */
  readonly linkCalls: readonly LinkCall[];
  readonly statements: readonly LinkStatement[];
  readonly exits: readonly MemberExit[];
  /** The run's casualties, without jobs that ended with exit code 0, and without callers that their restart policy covers. */
  readonly casualties: readonly MemberFailure[];
  readonly readiness: readonly MemberReadiness[];
  /** Whether the load went on for long enough to tell a slow recovery from none. */
  readonly isWatchedLongest: boolean;
  /** Whether the failure allows a back-off that is longer than this run. Failures at its end are then no weakness yet. */
  readonly mayRecoverLater: boolean;
  /** When the load went on after its pause. Undefined if it did not pause. */
  readonly resumeMs: number | undefined;
  /** Time after which callers gave a request up and repeated it. Undefined if they repeated nothing. */
  readonly giveUpMs: number | undefined;
  /** Whether the system lasts as long under this load without a failure. Undefined until a detector has asked for it. */
  readonly endures: boolean | undefined;
  readonly longCalls: readonly LongCall[];
}

/** Returns the calls that got no response in time. A function without a timeout gets its response, but too late. */
export function unanswered(calls: readonly Call[], timeoutMs: number): Call[] {
  return calls.filter(({ tookMs }) => tookMs >= 0.95 * timeoutMs);
}

/** @param fromMs undefined counts from the start of the members */
export function bytesOnLink({ row, traffic, members }: RunEvidence, fromMs: number | undefined, toMs: number): number {
  const readings = [fromMs === undefined ? undefined : readingAt(traffic, fromMs), readingAt(traffic, toMs)] as const;
  return exchangedBytes(readings, membersOf(row.from, members), membersOf(row.to, members));
}
