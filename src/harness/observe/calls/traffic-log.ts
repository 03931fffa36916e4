// Keeps the latest single calls and requests of a run, in limited memory.

import { holesOf, type Interval } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { linkName } from '../../result/parts/calls.ts';
import type { CallReport, ObservedCall, ObservedConnection, UnreadTraffic } from '../../links/call-report.ts';
import type { Call, SentRequest, Traffic } from './call.ts';

/** Limit for calls, and for requests. The older half is dropped when a list reaches it. */
const MAX_ENTRIES = 60_000;

export interface TrafficLogOptions {
  readonly serviceOf: (member: string) => string;
  /** The wall time to which all times are relative. */
  readonly originWallMs: number;
  /** When the log begins. */
  readonly fromMs: number;
  readonly maxEntries?: number;
  /** Whether to keep the traffic of unread connections, which `maxEntries` does not limit. Default false. */
  readonly keepsUnread?: boolean;
}

export class TrafficLog {
  readonly #options: TrafficLogOptions;
  readonly #calls: Call[] = [];
  readonly #requests: SentRequest[] = [];
  readonly #unread: UnreadTraffic[] = [];
  readonly #maxOpen = new Map<string, number>();
  /** The times for which the links sent only totals. */
  #truncated: Interval[] = [];
  #fromMs: number;
  #toMs: number;

  constructor(options: TrafficLogOptions) {
    this.#options = options;
    this.#fromMs = this.#toMs = options.fromMs;
  }

  /** @param wallMs when the report was taken */
  addReport({ calls, connections, edges, unreadTraffic = [], truncatedFromMs }: CallReport, wallMs: number): void {
    const { originWallMs, serviceOf, keepsUnread = false } = this.#options;
    this.#toMs = wallMs - originWallMs;
    if (truncatedFromMs !== undefined) this.#truncated.push({ fromMs: truncatedFromMs - originWallMs, toMs: this.#toMs });
    for (const each of connections) this.#calls.push(this.#toOpening(each));
    for (const each of calls) this.#calls.push(this.#toCall(each));
    if (keepsUnread)
      for (const each of unreadTraffic)
        this.#unread.push({ ...each, from: serviceOf(each.from), to: serviceOf(each.to), atMs: each.atMs - originWallMs });
    this.#trim(this.#calls);
    for (const [link, own] of Map.groupBy(edges, ({ from, to }) => linkName({ from: serviceOf(from), to: serviceOf(to) }))) {
      const open = sum(own, ({ connectionsOpen }) => connectionsOpen);
      this.#maxOpen.set(link, Math.max(this.#maxOpen.get(link) ?? 0, open));
    }
  }

  addRequest(request: SentRequest): void {
    this.#requests.push(request);
    this.#trim(this.#requests);
  }

  traffic(): Traffic {
    const sorted = <T extends Interval>(all: readonly T[]): T[] => all.toSorted((a, b) => a.fromMs - b.fromMs);
    const complete = holesOf({ fromMs: this.#fromMs, toMs: this.#toMs }, this.#truncated);
    return {
      requests: sorted(this.#requests),
      calls: sorted(this.#calls),
      unread: this.#unread.toSorted((a, b) => a.atMs - b.atMs),
      complete,
      maxOpen: this.#maxOpen,
    };
  }

  #trim(entries: Interval[]): void {
    const { maxEntries = MAX_ENTRIES } = this.#options;
    if (entries.length < maxEntries) return;
    for (const { toMs } of entries.splice(0, entries.length - maxEntries / 2)) this.#fromMs = Math.max(this.#fromMs, toMs);
    this.#truncated = this.#truncated.filter(({ toMs }) => toMs > this.#fromMs);
  }

  #toCall(call: ObservedCall): Call {
    const { serviceOf, originWallMs } = this.#options;
    return {
      ...call,
      from: serviceOf(call.from),
      to: serviceOf(call.to),
      member: call.from,
      server: call.to,
      connection: `${call.from}\n${call.to}\n${call.connection}`,
      fromMs: call.startMs - originWallMs,
      toMs: call.endMs - originWallMs,
    };
  }

  #toOpening({ openedMs: startMs, readyMs: endMs, ...connection }: ObservedConnection): Call {
    const empty = { protocol: '', kind: 'call', name: 'connect', requestBytes: 0, responseBytes: 0 } as const;
    return { ...this.#toCall({ ...connection, ...empty, startMs, endMs }), kind: 'connect' };
  }
}
