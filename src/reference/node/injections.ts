// Injects faults into a running node's clock and into the disk under its log. The faults end with the process.

import { jsonObjectIn } from '../../runtime/attempt.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Injection, InjectionKind, InjectionReport, NodeMeasurement } from '../rpc/injection.ts';
import type { NodeEvent } from '../rpc/node-event.ts';
import { FaultyDisk } from './faulty-disk.ts';
import type { LogFolder } from './log-files.ts';
import { SkewedClock } from './skewed-clock.ts';

/** The injection is invalid. Nothing was changed. */
export class InjectionError extends Error {
  override readonly name = 'InjectionError';
  readonly code = 'bad-injection';
}

const KINDS: readonly InjectionKind[] = ['clock-skew', 'slow-disk', 'full-disk'];
const MAX_OFFSET_MS = 24 * 3_600_000;
const MAX_DELAY_MS = 30_000;
const MIN_DRIFT = 0.01;
const MAX_DRIFT = 2;

export class Injections {
  readonly #clock: SkewedClock;
  readonly #disk: FaultyDisk;
  readonly #inForce = new Set<InjectionKind>();

  /** @param clock the unskewed clock */
  constructor(clock: Clock) {
    this.#clock = new SkewedClock(clock);
    this.#disk = new FaultyDisk(clock);
  }

  get clock(): Clock {
    return this.#clock;
  }

  get around(): (folder: LogFolder) => LogFolder {
    return this.#disk.around;
  }

  get inForce(): InjectionKind[] {
    return [...this.#inForce];
  }

  /** Ends all faults, so that the node can stop without waiting for a slow disk. */
  end(): void {
    for (const kind of this.#inForce) this.#end(kind);
    this.#inForce.clear();
  }

  /** Applies a fault, which is active when this returns. Throws InjectionError. */
  inject(injection: Injection): InjectionReport {
    const before = this.#measure();
    this.#apply(injection);
    return { before, after: this.#measure() };
  }

  #apply(injection: Injection): void {
    switch (injection.inject) {
      case 'clock-skew': {
        const { offsetMs, drift } = injection;
        within('offsetMs', offsetMs, -MAX_OFFSET_MS, MAX_OFFSET_MS);
        within('drift', drift, MIN_DRIFT, MAX_DRIFT);
        this.#clock.skew(offsetMs, drift);
        break;
      }
      case 'slow-disk':
        within('delayMs', injection.delayMs, 0, MAX_DELAY_MS);
        this.#disk.slow(injection.delayMs);
        break;
      case 'full-disk':
        this.#disk.full(true);
        break;
      case 'none':
        this.#end(injection.of);
        this.#inForce.delete(injection.of);
        return;
      default:
        unreachable(injection);
    }
    this.#inForce.add(injection.inject);
  }

  #end(kind: InjectionKind): void {
    if (kind === 'clock-skew') this.#clock.skew(0, 1);
    else if (kind === 'slow-disk') this.#disk.slow(0);
    else this.#disk.full(false);
  }

  #measure(): NodeMeasurement {
    const { syncs } = this.#disk;
    return {
      wallMs: this.#clock.wallTime(),
      monotonicMs: this.#clock.now(),
      syncs: syncs.length,
      shortestSyncMs: syncs.length === 0 ? 0 : syncs.reduce((least, ms) => Math.min(least, ms)),
      longestSyncMs: syncs.reduce((most, ms) => Math.max(most, ms), 0),
    };
  }
}

type Answer<E extends NodeEvent = NodeEvent> = E extends { readonly event: 'injected' | 'injection-refused' }
  ? Omit<E, 'time' | 'node'>
  : never;

/**
 * Executes a line of the control channel. In the reply, `request` is 0 if the line has no request number.
 * @param injections undefined if the node was started without fault control
 */
export function obey(line: string, injections: Injections | undefined): Answer {
  let request = 0;
  try {
    const { request: number, ...injection } = parse(line);
    if (!Number.isSafeInteger(number))
      throw new InjectionError(`a line of the control channel has no request number: '${line.slice(0, 200)}'`);
    request = number as number;
    if (injections === undefined) throw new InjectionError('the node was started without --fault-control');
    const kind = injection['inject'] === 'none' ? injection['of'] : injection['inject'];
    if (!(KINDS as readonly unknown[]).includes(kind))
      throw new InjectionError(`the fault must be one of ${KINDS.join(', ')}, not '${String(kind)}'`);
    const report = injections.inject(injection as unknown as Injection);
    return { event: 'injected', request, inForce: injections.inForce, ...report };
  } catch (error) {
    if (error instanceof InjectionError) return { event: 'injection-refused', request, problem: error.message };
    throw error;
  }
}

function parse(line: string): Record<string, unknown> {
  const value = jsonObjectIn(line);
  if (value !== undefined) return value;
  throw new InjectionError(`a line of the control channel must be a JSON object, not '${line.slice(0, 200)}'`);
}

function within(name: string, value: number, least: number, most: number): void {
  if (typeof value === 'number' && value >= least && value <= most) return;
  throw new InjectionError(`${name} must be a number from ${least} to ${most}, not ${String(value)}`);
}
