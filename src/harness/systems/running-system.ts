// A system under test while it runs: a small required part, and the optional parts that it offers.

import { ExpectedError } from '../../runtime/exit-code.ts';
import type { TraceCounts } from '../../telemetry/tracing.ts';
import type { CallSource, LinkGap } from '../links/call-report.ts';
import type { SeenMember } from './members/seen-member.ts';
import type { Parts } from './parts.ts';
import type { LinkTimes } from '../links/link-times.ts';
import type { SystemExtent } from './outside/extent.ts';
import type { Obstacle } from './sandbox/obstacles.ts';
import type { TestSuite } from './suite/test-suite.ts';

/** One instance of a service, as it is known before the system runs. */
export interface Member {
  /** Name of the member, such as 'n1' or 'api-2'. A single member has the name of its service. */
  readonly id: string;
  readonly service: string;
  readonly hasRoles: boolean;
}

export interface RunningMember {
  readonly id: string;
  /** host:port for clients of its gRPC server. This is a link if the system has links. */
  readonly endpoint: string;
  /** host:port for clients of its HTTP server. */
  readonly httpEndpoint: string;
  /** host:port of the gRPC server itself, bypassing the links. */
  readonly directEndpoint: string;
  readonly directHttpEndpoint: string;
  /** Direct host:port of its further ports, by name. */
  readonly furtherEndpoints?: Readonly<Record<string, string>>;
}

/** Returns a member that uses one port for both gRPC and HTTP. */
export function memberAt(id: string, endpoint: string, directEndpoint = endpoint): RunningMember {
  return { id, endpoint, httpEndpoint: endpoint, directEndpoint, directHttpEndpoint: directEndpoint };
}

export type Role = 'leader' | 'follower' | 'candidate' | 'pre-candidate';

/** How a member's process or container ended. One of the two is null. */
interface ExitStatus {
  readonly code: number | null;
  readonly signal: string | null;
}

/** Details of a member that exited by itself, or did not start. */
interface Downfall {
  /** The last lines of the member's output. */
  readonly outputTail?: string;
  /** Set if the member never became ready: it `ended` first, or was killed because it was `late`. */
  readonly failedStart?: 'ended' | 'late';
  /** Set if the member may have finished its work, as a job does. Its exit is a finding only if it follows a fault. */
  readonly mayBeDone?: true;
  /** Set if the process that exited belongs to the harness, such as the link proxy, and not to the system under test. */
  readonly isOurs?: true;
}

export type Happening =
  | { readonly type: 'started' }
  /** `expected` is true if the harness stopped or killed the member. */
  | ({ readonly type: 'exited'; readonly expected: boolean; readonly how: string } & Partial<ExitStatus> & Downfall)
  /** The simulated disk itself failed, so the system is not blamed for what follows. */
  | { readonly type: 'disk-failed'; readonly reason: string }
  | { readonly type: 'role'; readonly role: Role; readonly term: number; readonly leader?: string }
  /** The harness deleted the member's data. */
  | { readonly type: 'wiped' }
  /** The numbers of spans that the member exported and dropped. Reported only on a clean shutdown. */
  | ({ readonly type: 'traces' } & TraceCounts)
  /** The member's log is not complete. `note` says why. */
  | { readonly type: 'log-cut'; readonly note: string };

/** A report by a member, or an observation about it. The time is in wall-clock milliseconds. */
export type SystemEvent<What = Happening> = What & { readonly member: string; readonly wallMs: number };

/** The spans that one member keeps for a short time. */
export interface KeptSpans {
  /** Yields the spans of these traces as OTLP in protobuf. The member then forgets them. */
  take(traceIds: readonly string[]): AsyncIterable<Buffer>;
  close(): void;
}

/** Whether the members' own reports agree with what the system promises. */
export type InvariantVerdict = { readonly checker: string; readonly counts: Readonly<Record<string, number>> } & (
  | { readonly verdict: 'valid' }
  | { readonly verdict: 'unknown'; readonly reason: string }
  | { readonly verdict: 'violated'; readonly reason: string; readonly explanation: readonly string[] }
);

export interface RunningSystem extends Parts {
  readonly members: readonly RunningMember[];
  /** All events so far, oldest first. */
  readonly events: readonly SystemEvent[];
  /** Calls `listener` for every event from now on. Returns a function that unsubscribes. */
  onEvent(listener: (event: SystemEvent) => void): () => void;
  /** Stops what the run has started, and leaves the rest running. Never rejects. */
  stop(): Promise<void>;
  /** The members whose processes, containers or logs the run can see. */
  readonly seen?: readonly SeenMember[] | undefined;
  /** The processes and containers that the run has started. */
  readonly extent?: SystemExtent | undefined;
  /** Notes on other observations, and on what could not be observed. Complete after `stop`. */
  readonly notes?: readonly string[] | undefined;
  /** Reasons why a member may have died, or reached an outside server, unseen. They make the run INVALID. Complete after `stop`. */
  readonly blindSpots?: readonly string[] | undefined;
  /** Present if the system has links. Resolves with the times of each of their processes, always in the same order. */
  readonly readLinkTimes?: (() => Promise<readonly LinkTimes[]>) | undefined;
  /** The member that a fault is waiting for now, such as 'api-1 (CrashLoopBackOff)'. */
  readonly awaited?: string | undefined;
  /** Present if links read the calls between the system's services. Take its last report before `stop`. */
  readonly calls?: CallSource | undefined;
  /** An obstacle that an application on the host has met in its sandbox. With `yieldsToCopy`, the next start avoids it. */
  readonly obstacle?: Obstacle | undefined;
  /** See `SystemFacts.hasTests`. */
  readonly tests?: TestSuite | undefined;
  /** The calls that should be read, but pass no link. */
  readonly linkGaps?: readonly LinkGap[];
  /** Runs a command line in a service's first member. `signal` stops it. @throws LaunchError if it fails */
  readonly runCommand?: ((command: ServiceCommand, signal: AbortSignal) => Promise<void>) | undefined;
  /** Connects to the members that give out spans. */
  readonly spans?: (() => Promise<readonly KeptSpans[]>) | undefined;
  /** Checks the members' reports against the system's invariants. Call it after `stop`. `operations` is the number of reports. */
  readonly invariants?: (() => InvariantVerdict & { readonly operations: number }) | undefined;
}

/** The system did not start, or an action on it failed. The message has the member's last output. */
export class LaunchError extends ExpectedError {
  override readonly name = 'LaunchError';
}

/** A member's program ran, but did not become ready. Its event 'exited' has `failedStart`. */
export class FailedStartError extends LaunchError {}

/** The harness stopped a member before it was ready, for example because a second fault hit it during its restart. */
export class InterruptedStartError extends LaunchError {}

export interface ServiceCommand {
  readonly service: string;
  readonly command: string;
}

export function isPortTaken(error: unknown): boolean {
  return (
    error instanceof LaunchError &&
    /EADDRINUSE|cannot listen|address already in use|port is already allocated/.test(error.message)
  );
}
