// What a running system consists of, and the interfaces of those who block or watch its connections.

import type { Family } from '../members/process-family.ts';
import type { Destination } from './boundary.ts';
import type { AllowedServer } from './allowed-servers.ts';

export interface MemberProcesses {
  readonly member: string;
  readonly family: Family;
}

export interface SystemContainers {
  /** The system ID that was passed to `labelsOf`. */
  readonly owner: string;
  /** The member for the name of each container. A relay counts as the member whose connections it carries. */
  readonly members: ReadonlyMap<string, string>;
}

export interface SystemExtent {
  readonly processes: readonly MemberProcesses[];
  readonly containers?: SystemContainers;
}

/** Reports the connections that one member makes. */
export interface ConnectionMonitor {
  readonly member: string;
  /** Whether the reported connections were refused. Otherwise they have reached their servers, which may be the run's own. */
  readonly isBlocking: boolean;
  /** Why a container has no firewall. */
  readonly whyNotBlocking?: string | undefined;
  /** Resolves with the destinations since the last call. @throws if the connections cannot be seen */
  read(): Promise<readonly Destination[]>;
  /** Ends the member at once. */
  kill(): void;
  close(): void;
}

/** The part of `OutsideGuard` that a system uses while it starts and stops. */
export interface LaunchGuard {
  readonly allowed: readonly AllowedServer[];
  /** The covered members whose connections are only watched. */
  readonly unblockedMembers: readonly string[];
  cover(extent: SystemExtent): Promise<void>;
  recordBlocked(from: string, address: string): void;
  stopIfBlocked(step: string): Promise<void>;
  release(): Promise<void>;
}
