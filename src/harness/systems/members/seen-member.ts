// A member as the run observes it from outside: its resource usage and its output.

import type { Family } from './process-family.ts';

/** One reading of resource usage. Totals may start at any value. Fields that the source does not know are absent. */
export interface Usage {
  /** Time of the reading by the source's own clock. Default: when it arrives. */
  readonly takenMs?: number | undefined;
  readonly cpuSeconds?: number | undefined;
  readonly diskReadBytes?: number | undefined;
  readonly diskWrittenBytes?: number | undefined;
  /** Number of scheduler periods, and the number in which the CPU limit was reached. */
  readonly periods?: number | undefined;
  readonly throttledPeriods?: number | undefined;
  /** Seconds that the busiest thread of each interval ran, and that it waited for a core. */
  readonly threadSeconds?: number | undefined;
  readonly threadWaitSeconds?: number | undefined;
  readonly memoryBytes?: number | undefined;
  readonly processes?: number | undefined;
  readonly threads?: number | undefined;
  readonly openFiles?: number | undefined;
  readonly limits?: UsageLimits | undefined;
}

export interface UsageLimits {
  readonly cores?: number;
  readonly memoryBytes?: number;
  readonly openFiles?: number;
}

/** A container's id, and its first process on the engine's machine. */
export interface ContainerProcess {
  readonly id: string;
  readonly pid: number;
}

/** Reports about once a second, until `signal` is aborted or the member ends. Never rejects. */
export type UsageStream = (onUsage: (usage: Usage, container?: ContainerProcess) => void, signal: AbortSignal) => Promise<void>;

export interface SeenMember {
  readonly id: string;
  /** Path of the member's log. Each line begins with the time at which it arrived. */
  readonly logFile: string;
  /** The member's processes. Defined while it runs on this machine. */
  readonly family: Family | undefined;
  /** The member's processes, if they are no family, because tests have started them. */
  readonly pids?: readonly number[] | undefined;
  /** The member's resource usage. Defined while it runs as a container. Each restart has a new stream. */
  readonly usage: UsageStream | undefined;
  /**
   * Resolves with the result of the member's readiness check. Undefined if the member is down, or has no check that can fail
   * after its start. Never rejects.
   */
  pollReadiness?(signal: AbortSignal): Promise<boolean | undefined>;
  /** Resolves with the entries 'NAME=value' of all processes of a container. Never rejects. */
  readEnvironments?(): Promise<readonly string[]>;
  /** Time that the member needed to become ready at its first start. */
  readonly firstStartMs?: number | undefined;
  /** Path of the member's HTTP readiness check, if it has one. */
  readonly readinessPath?: string | undefined;
}
