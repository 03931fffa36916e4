// Records details.json: every operation, every request of a flow, and the traffic between members.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { excerpt } from '../../../../runtime/plain-text.ts';
import {
  type Call,
  type CheckSample,
  type Details,
  DETAILS_FILE,
  type TrafficReading,
} from '../../../result/documents/details.ts';
import type { DirectionCounters } from '../../../links/rule.ts';
import type { CallWitness, NetworkControl } from '../../../systems/parts.ts';
import type { Ended } from '../ended.ts';
import type { Listener } from '../recorder.ts';
import type { Sample } from '../requests/sample-recorder.ts';
import { RouteNames } from '../../../links/route-names.ts';
import { documentWithoutSecrets } from '../../../result/storage/secrets.ts';

/** Limit for calls, for checks and for traffic readings, each. */
const MAX_ENTRIES = 200_000;
const MAX_MESSAGE_LENGTH = 200;

export class DetailLog implements Listener {
  readonly #calls: Call[] = [];
  readonly #checks: CheckSample[] = [];
  readonly #traffic: TrafficReading[] = [];
  readonly #network: Pick<NetworkControl, 'counters'> | undefined;
  readonly #elapsedMs: () => number;
  readonly #witness: CallWitness | undefined;
  #isCut = false;

  constructor(network: Pick<NetworkControl, 'counters'> | undefined, elapsedMs: () => number, witness?: CallWitness) {
    this.#witness = witness;
    this.#network = network;
    this.#elapsedMs = elapsedMs;
  }

  ended(event: Ended): void {
    this.#addCall(event, event.exchange === undefined ? 'operation' : 'request');
  }

  stepEnded(step: Ended): void {
    if (step.exchange !== undefined) this.#addCall(step, 'step');
  }

  sampled({ load, kind, name, value, atMs }: Sample): void {
    if (kind === 'check') this.#add(this.#checks, { load, name, atMs: Math.round(atMs), passed: value !== 0 });
  }

  /** Reads, records and returns the network's counters. Directions that never had traffic are left out. */
  async readTraffic(): Promise<readonly DirectionCounters[]> {
    const atMs = Math.round(this.#elapsedMs());
    const counters = (await this.#network?.counters()) ?? [];
    const directions = counters
      .filter(({ bytesIn, connectionsTotal, connectionsOpen }) => bytesIn + connectionsTotal + connectionsOpen > 0)
      .map(({ from, to, bytesForwarded, connectionsOpen, connectionsTotal, resets, dead, isDialler = false }) => ({
        from,
        to,
        isDialler,
        bytes: bytesForwarded,
        open: connectionsOpen,
        opened: connectionsTotal,
        resets,
        keptDead: dead?.kept,
      }));
    const isOnPackets = counters.some(({ packets }) => packets !== undefined);
    this.#add(this.#traffic, { atMs, isOnPackets, directions, resetsOfMachine: counters[0]?.resetsOfMachine });
    return counters;
  }

  /** Takes a last reading, and writes the file. */
  async write(
    folder: string,
    members: Pick<Details, 'exits' | 'readiness'> = {},
    routeNames: RouteNames = new RouteNames(),
  ): Promise<void> {
    // A network that has failed makes the run invalid elsewhere.
    await this.readTraffic().catch(() => {});
    const traffic = this.#traffic.toSorted((a, b) => a.atMs - b.atMs);
    const ofLinks = await this.#readLinkCalls(routeNames).catch(() => undefined);
    const details: Details = { calls: this.#calls, traffic, ...ofLinks, checks: this.#checks, ...members, isCut: this.#isCut };
    await writeFile(join(folder, DETAILS_FILE), JSON.stringify(documentWithoutSecrets(details, ['operation', 'name', 'route'])));
  }

  async #readLinkCalls(routeNames: RouteNames): Promise<Pick<Details, 'linkCalls' | 'statements'>> {
    // The links read their clock as soon as they are asked, while a long response takes its time.
    const askedMs = this.#elapsedMs();
    const recorded = await this.#witness?.calls();
    if (recorded === undefined) return {};
    const { statements = [], nowMs } = recorded;
    const rename = routeNames.settle(
      recorded.calls.filter(({ protocol }) => protocol !== 'grpc').map(({ to, route }) => [to, route]),
    );
    const calls = recorded.calls.map((call) =>
      call.protocol === 'grpc' ? call : { ...call, route: rename(call.to, call.route) },
    );
    const round = (ms: number): number => Number(ms.toFixed(1));
    const shift = (startMs: number, endMs: number | undefined) => ({
      startMs: round(askedMs + startMs - nowMs),
      endMs: endMs && round(askedMs + endMs - nowMs),
    });
    return {
      linkCalls: calls.map(({ startMs, endMs, pauseMs, ...call }) => ({
        ...call,
        ...shift(startMs, endMs),
        pauseMs: pauseMs && round(pauseMs),
      })),
      statements: statements.map((each) => ({ ...each, ...shift(each.startMs, each.endMs) })),
    };
  }

  #addCall({ load, operation, outcome, code = 'unknown', message, sentMs, atMs, pausedMs = 0 }: Ended, kind: Call['kind']): void {
    const error = outcome === 'ok' ? undefined : code;
    const shown = error && message && excerpt(message, MAX_MESSAGE_LENGTH);
    const times = { startMs: Math.round(sentMs - pausedMs), endMs: Math.round(atMs), tookMs: Number((atMs - sentMs).toFixed(2)) };
    this.#add(this.#calls, { load, operation, kind, ...times, error, message: shown });
  }

  #add<Entry>(entries: Entry[], entry: Entry): void {
    if (entries.length < MAX_ENTRIES) entries.push(entry);
    else this.#isCut = true;
  }
}
