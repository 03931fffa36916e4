// Chooses the traces to keep during the load, before the percentiles are known. For each load and phase these are the slowest
// requests, some failures, and a few requests from each narrow band of response times. The requests in the bands are sampled
// uniformly from the whole phase, so that in the end there are traces near every percentile.

import type { Random } from '../../../runtime/random.ts';
import type { KeptTrace, Phase } from '../../result/schema.ts';
import type { PhasePercentiles } from './percentiles.ts';

/** An ended operation with a trace. Times are in milliseconds. */
export interface EndedOperation {
  /** May be a getter that is slow, so it is read only for candidates. */
  readonly traceId: string;
  readonly load: string;
  readonly operation: string;
  readonly phase: Phase;
  readonly outcome: KeptTrace['outcome'];
  /** Error code, when the outcome is `fail` or `info`. */
  readonly code?: string | undefined;
  /** When the operation was due, since the start of the scenario. */
  readonly startMs: number;
  readonly responseMs: number;
  readonly serviceMs: number;
}

export interface ChosenTrace extends EndedOperation {
  readonly keptFor: KeptTrace['keptFor'];
  /** The operation as it was offered. */
  readonly offered: EndedOperation;
}

export interface SelectionLimits {
  /** Slowest requests to keep per load and phase. */
  readonly slowest: number;
  /** Requests to keep per band of response times. */
  readonly perBand: number;
  /** Requests to keep per error code. */
  readonly failed: number;
  /** Requests to choose per percentile at the end. */
  readonly perPercentile: number;
  /** Limit on candidates across all loads and phases. Beyond it, new bands stay empty. */
  readonly candidates: number;
}

export const SELECTION_LIMITS: SelectionLimits = { slowest: 10, perBand: 1, failed: 5, perPercentile: 5, candidates: 5_000 };

/**
 * Logarithmic width of a band, 8 %. Narrower bands would bring no visible gain, and each candidate
 * makes the system under load send its spans.
 */
const BAND = Math.log(1.08);
/** A trace represents a percentile only if its response time is within a factor of 1.25 of it. Stored as a logarithm. */
const NEAR = Math.log(1.25);

/** Maximum number of error codes with traces for each load and phase. The limit is needed because codes may contain an id. */
const MAX_CODES = 8;

/** A fixed number of items, sampled uniformly from all that were offered (Vitter's algorithm R). */
interface Reservoir {
  readonly items: EndedOperation[];
  seen: number;
}

/** The candidates of one load in one phase. */
interface Stratum {
  /** The slowest operations, in ascending order of response time. */
  readonly slowest: EndedOperation[];
  readonly bands: Map<number, Reservoir>;
  readonly failed: Map<string, Reservoir>;
}

export class TraceSelection {
  readonly #random: Random;
  readonly #limits: SelectionLimits;
  readonly #strata = new Map<string, Map<Phase, Stratum>>();
  /** Reference count of each candidate. One trace may be both among the slowest and in a band of response times. */
  readonly #places = new Map<string, number>();
  /** Candidates that `take` has not returned yet. */
  #fresh = new Set<string>();
  #forgotten: string[] = [];

  constructor(random: Random, limits: Partial<SelectionLimits> = {}) {
    this.#random = random;
    this.#limits = { ...SELECTION_LIMITS, ...limits };
  }

  /** Number of traces that may still be chosen. */
  get candidates(): number {
    return this.#places.size;
  }

  /** Considers an ended operation. Must be fast, because it is called for every one. */
  offer(operation: EndedOperation): void {
    const stratum = this.#stratumOf(operation.load, operation.phase);
    if (operation.outcome !== 'ok') {
      const { failed } = stratum;
      const code = operation.code ?? operation.outcome;
      if (failed.size < MAX_CODES || failed.has(code)) this.#draw(failed, code, operation, this.#limits.failed);
      return;
    }
    // Use at least a microsecond, which is the clocks' resolution. The logarithm of 0 is not finite.
    const band = Math.floor(Math.log(Math.max(0.001, operation.responseMs)) / BAND);
    this.#draw(stratum.bands, band, operation, this.#limits.perBand);
    this.#offerSlowest(stratum.slowest, operation);
  }

  /** Returns the trace ids of new candidates since the last call. */
  take(): string[] {
    const taken = [...this.#fresh];
    this.#fresh = new Set();
    return taken;
  }

  /** Returns trace ids from earlier calls of `take` that are no longer candidates. */
  takeForgotten(): string[] {
    const taken = this.#forgotten;
    this.#forgotten = [];
    return taken;
  }

  /** Chooses among the candidates, given the percentiles. Returns each once, with all reasons. */
  choose(percentiles: readonly PhasePercentiles[]): ChosenTrace[] {
    const chosen = new Map<string, { operation: EndedOperation; keptFor: KeptTrace['keptFor'] }>();
    const keep = (operation: EndedOperation, reason: KeptTrace['keptFor'][number]) => {
      const known = chosen.get(operation.traceId);
      if (known === undefined) chosen.set(operation.traceId, { operation, keptFor: [reason] });
      else known.keptFor.push(reason);
    };
    for (const [load, phases] of this.#strata) {
      for (const [phase, stratum] of phases) {
        for (const operation of stratum.slowest.toReversed()) keep(operation, 'slowest');
        const { at = [] } = percentiles.find((each) => each.load === load && each.phase === phase) ?? {};
        for (const { bucket, ms } of at) for (const operation of this.#nearest(stratum, ms)) keep(operation, bucket);
        for (const { items } of stratum.failed.values())
          for (const operation of items) keep(operation, operation.outcome as 'fail' | 'info');
      }
    }
    return [...chosen].map(([traceId, { operation, keptFor }]) => ({ ...operation, traceId, keptFor, offered: operation }));
  }

  #nearest({ slowest, bands }: Stratum, ms: number): EndedOperation[] {
    const all = new Map([...slowest, ...[...bands.values()].flatMap(({ items }) => items)].map((each) => [each.traceId, each]));
    const distance = ({ responseMs }: EndedOperation) => Math.abs(Math.log(Math.max(0.001, responseMs) / Math.max(0.001, ms)));
    return [...all.values()]
      .filter((operation) => distance(operation) <= NEAR)
      .sort((a, b) => distance(a) - distance(b))
      .slice(0, this.#limits.perPercentile);
  }

  #stratumOf(load: string, phase: Phase): Stratum {
    const phases = this.#strata.getOrInsertComputed(load, () => new Map());
    return phases.getOrInsertComputed(phase, () => ({ slowest: [], bands: new Map(), failed: new Map() }));
  }

  #draw<Key>(reservoirs: Map<Key, Reservoir>, key: Key, operation: EndedOperation, most: number): void {
    const reservoir = reservoirs.getOrInsert(key, { items: [], seen: 0 });
    const { items } = reservoir;
    reservoir.seen++;
    if (items.length < most && this.#places.size < this.#limits.candidates) {
      items.push(operation);
      this.#enter(operation);
      return;
    }
    const place = this.#random.integer(0, reservoir.seen - 1);
    const replaced = items[place];
    if (replaced === undefined) return;
    items[place] = operation;
    this.#enter(operation);
    this.#leave(replaced);
  }

  #offerSlowest(slowest: EndedOperation[], operation: EndedOperation): void {
    if (slowest.length >= this.#limits.slowest) {
      const [fastest] = slowest;
      if (fastest === undefined || operation.responseMs <= fastest.responseMs) return;
      slowest.shift();
      this.#leave(fastest);
    }
    const at = slowest.findIndex(({ responseMs }) => responseMs > operation.responseMs);
    slowest.splice(at < 0 ? slowest.length : at, 0, operation);
    this.#enter(operation);
  }

  #enter({ traceId }: EndedOperation): void {
    const places = this.#places.get(traceId) ?? 0;
    this.#places.set(traceId, places + 1);
    if (places === 0) this.#fresh.add(traceId);
  }

  #leave({ traceId }: EndedOperation): void {
    const places = (this.#places.get(traceId) ?? 0) - 1;
    if (places > 0) {
      this.#places.set(traceId, places);
      return;
    }
    this.#places.delete(traceId);
    // Report the trace as forgotten only if `take` has already returned it.
    if (!this.#fresh.delete(traceId)) this.#forgotten.push(traceId);
  }
}
