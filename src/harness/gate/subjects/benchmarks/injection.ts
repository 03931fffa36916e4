// Injects known slowdowns to test that the gate detects them. Each is real work, done after the benchmark's own.

import type { Clock } from '../../../../runtime/clock.ts';
import type { Random } from '../../../../runtime/random.ts';

export const INJECTION_KINDS = ['work', 'allocation', 'tail'] as const;
type InjectionKind = (typeof INJECTION_KINDS)[number];

export interface Injection {
  /**
   * - work: arithmetic that takes `share` of the benchmark's own time.
   * - allocation: short-lived objects that take `share` of its time to make, and leave garbage.
   * - tail: `share` of its operations take ten times as long. With 1 %, the mean grows by 9 %.
   */
  readonly kind: InjectionKind;
  /** Size of the slowdown, above 0: 0.2 is 20 %. */
  readonly share: number;
}

/** How many times as long a slow operation takes. */
const TAIL_FACTOR = 10;

/** Units of artificial work in the first calibration run, which compiles that work and shows about how long it takes. */
const FIRST_UNITS = 20_000;

const TIMED_TIMES = 24;

/** Units of extra work that take as long as one batch of the benchmark. */
export type UnitsPerBatch = number;

/** Receives results, so that the compiler cannot drop the work. */
const sink: { value: unknown } = { value: undefined };

function arithmetic(units: number): void {
  let state = 1;
  for (let unit = 0; unit < units; unit++) {
    for (let step = 0; step < 20; step++) state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + step;
  }
  sink.value = state;
}

function allocate(units: number): void {
  for (let unit = 0; unit < units; unit++) sink.value = { unit, before: [unit, unit + 1, unit + 2, unit + 3] };
}

function workOf(kind: InjectionKind): (units: number) => void {
  return kind === 'allocation' ? allocate : arithmetic;
}

/**
 * Calibrates the injection. Times batches and extra work of about equal length alternately, so that a busy machine disturbs both
 * equally. Uses the lower quartile of each, because disturbances only add time.
 * @param timeBatch runs one batch, and returns its milliseconds
 * @param clock must leave out waits for a CPU, as samples do. The scheduler may interrupt the same half of every pair.
 */
export async function unitsPerBatch(
  { kind }: Injection,
  timeBatch: () => Promise<number>,
  clock: Pick<Clock, 'now'>,
): Promise<UnitsPerBatch> {
  const work = workOf(kind);
  const timeWork = (units: number): number => {
    const startMs = clock.now();
    work(units);
    return clock.now() - startMs;
  };
  timeWork(FIRST_UNITS);
  const units = Math.max(1, Math.round((FIRST_UNITS * (await timeBatch())) / timeWork(FIRST_UNITS)));
  const [batches, works]: [number[], number[]] = [[], []];
  for (let time = 0; time < TIMED_TIMES; time++) {
    batches.push(await timeBatch());
    works.push(timeWork(units));
  }
  return (units * lowerQuartile(batches)) / lowerQuartile(works);
}

function lowerQuartile(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >>> 2] as number;
}

/**
 * Returns a function that does a batch's extra work. Random numbers are drawn now, because the returned function runs while time
 * is measured.
 */
export function injectedWork({ kind, share }: Injection, units: UnitsPerBatch, calls: number, random: Random): () => void {
  const work = workOf(kind);
  if (kind !== 'tail') return () => work(Math.round(share * units));
  let slow = 0;
  for (let call = 0; call < calls; call++) if (random.chance(share)) slow++;
  return () => work(Math.round((slow * (TAIL_FACTOR - 1) * units) / calls));
}
