// Reads the calls between members beside their traffic. A link only notes each chunk with its time, and forwards it. The chunks
// are decoded later, some dozens at a time, which costs less than decoding each one with cold CPU caches.

import type { Clock } from '../../../../runtime/clock.ts';
import type { Edge, ReportOrder } from '../../call-report.ts';
import type { PlanTap } from '../../plans/caller-session.ts';
import { PlanCollector } from '../../plans/plan-collector.ts';
import type { Sender } from '../../protocols/wire-protocol.ts';
import { directionKey } from '../../rule.ts';
import { CallTally } from './call-tally.ts';
import { ConnectionCalls } from './connection-calls.ts';
import type { PackedReport } from './packed-report.ts';

const BATCH = { chunks: 64, bytes: 64 << 10 };

export interface ObservationPlan {
  /** The service of each member. Only calls between two services are read: not the load, nor the peers of a cluster. */
  readonly services: Readonly<Record<string, string>>;
}

/** Gets one connection's traffic as its caller sees it, and so with the delays and responses of faults. */
export interface ConnectionTap {
  add(sender: Sender, bytes: Buffer): void;
  readonly plans: PlanTap;
  /** Call this when the caller's connection is over. Later calls are ignored. */
  close(): void;
}

interface Chunk {
  readonly connection: ConnectionCalls;
  readonly sender: Sender;
  /** Undefined for the end of the connection. */
  readonly bytes: Buffer | undefined;
  readonly atMs: number;
}

export class CallObserver {
  readonly #services: ReadonlyMap<string, string>;
  readonly #clock: Clock;
  readonly #tally = new CallTally();
  readonly #plans: PlanCollector;
  readonly #refusals = new Map<string, () => boolean>();
  #chunks: Chunk[] = [];
  #bytes = 0;
  #isScheduled = false;
  #lastReport: { readonly atMs: number; readonly cpuMs: number };

  constructor({ services }: ObservationPlan, clock: Clock, plans: PlanCollector = new PlanCollector()) {
    this.#plans = plans;
    this.#services = new Map(Object.entries(services));
    this.#clock = clock;
    this.#lastReport = { atMs: clock.wallTime(), cpuMs: readCpuMs() };
  }

  /** Returns undefined if the calls of this edge are not read. */
  tap(edge: Edge): ConnectionTap | undefined {
    const [from, to] = [this.#services.get(edge.from), this.#services.get(edge.to)];
    if (from === undefined || from === to) return undefined;
    const connection = new ConnectionCalls(this.#tally, this.#tally.open(edge, this.#clock.wallTime()));
    let isOpen = true;
    const add = (sender: Sender, bytes: Buffer): void => {
      if (connection.isReading) this.#enqueue(connection, sender, bytes);
    };
    return {
      add,
      plans: {
        edge,
        collector: this.#plans,
        clock: this.#clock,
        findSource: () => {
          this.#decode();
          return connection.plans;
        },
        isWanted: () => true,
        addResponse: (bytes) => add('member', bytes),
      },
      close: () => {
        if (isOpen) this.#enqueue(connection, 'caller', undefined);
        isOpen = false;
      },
    };
  }

  /** Reports mark the edge as refused until the member's port is open again. */
  noteRefusal(edge: Edge, isStillClosed: () => boolean): void {
    this.#refusals.set(directionKey(edge), isStillClosed);
  }

  take(order: ReportOrder = {}): PackedReport {
    const last = this.#lastReport;
    const { atMs, cpuMs } = (this.#lastReport = { atMs: this.#clock.wallTime(), cpuMs: readCpuMs() });
    this.#decode();
    const busyShare = atMs > last.atMs ? Math.min(1, (cpuMs - last.cpuMs) / (atMs - last.atMs)) : 0;
    for (const [key, isStillClosed] of this.#refusals) if (!isStillClosed()) this.#refusals.delete(key);
    const tallied = this.#tally.take();
    const edges = tallied.edges.map((edge) => (this.#refusals.has(directionKey(edge)) ? { ...edge, isRefused: true } : edge));
    return { ...tallied, edges, ...this.#plans.take(order), nowMs: atMs, busyShare };
  }

  #enqueue(connection: ConnectionCalls, sender: Sender, bytes: Buffer | undefined): void {
    this.#chunks.push({ connection, sender, bytes, atMs: this.#clock.wallTime() });
    this.#bytes += bytes?.length ?? 0;
    if (this.#isScheduled || (this.#chunks.length < BATCH.chunks && this.#bytes < BATCH.bytes)) return;
    this.#isScheduled = true;
    // A microtask runs when this chunk has been forwarded, and is still in the CPU's cache.
    queueMicrotask(() => this.#decode());
  }

  #decode(): void {
    const chunks = this.#chunks;
    this.#chunks = [];
    this.#bytes = 0;
    this.#isScheduled = false;
    for (const { connection, sender, bytes, atMs } of chunks)
      if (bytes === undefined) connection.close(atMs);
      else connection.read(sender, bytes, atMs);
  }
}

/** Leaves out the threads of the compiler and the garbage collector, which carry no traffic. */
export function readCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}
