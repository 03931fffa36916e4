// Converts the units of other runners to common ones, so that 900 µs can be compared with 1.1 ms.

export interface Scale {
  /** The common unit. 'per operation' stands for a plain number, such as a count of allocations. */
  readonly unit: 'ns' | 'bytes' | 'per second' | 'per operation';
  readonly factor: number;
  /** Whether lower or higher values are better. Undefined if the unit does not imply it. */
  readonly better: 'lower' | 'higher' | undefined;
  /**
   * Suffix for the benchmark's name, such as 'B/op'. Empty if the value is the benchmark's time. All multiples of a unit have the
   * same label.
   */
  readonly label: string;
  readonly isMemory: boolean;
}

const NANOSECONDS: readonly (readonly [RegExp, number])[] = [
  [/^(ps|picoseconds?)$/, 1e-3],
  [/^(ns|nanoseconds?)$/, 1],
  [/^([uµμ]s|microseconds?)$/, 1e3],
  [/^(ms|milliseconds?)$/, 1e6],
  [/^(s|secs?|seconds?)$/, 1e9],
];

export function scaleOf(unit: string): Scale {
  const [, amount = unit, per] = /^(.+)\/(op|iter|s|sec|second)$/.exec(unit) ?? [];
  const bytes = bytesOf(amount);
  if (per?.startsWith('s') === true) {
    const label = `${bytes === undefined ? amount : 'B'}/s`;
    return { unit: 'per second', factor: bytes ?? 1, better: 'higher', label, isMemory: false };
  }
  if (bytes !== undefined)
    return { unit: 'bytes', factor: bytes, better: 'lower', label: per ? 'B/op' : 'bytes', isMemory: true };
  // In Go, the last of the words in 'p99-ns' is the unit.
  const [, what = '', last = amount] = /^(.+)-([^-]+)$/.exec(amount) ?? [];
  const [, factor] = NANOSECONDS.find(([pattern]) => pattern.test(last)) ?? [];
  if (factor !== undefined) return { unit: 'ns', factor, better: 'lower', label: what, isMemory: false };
  const isMemory = amount === 'allocs';
  return { unit: 'per operation', factor: 1, better: isMemory ? 'lower' : undefined, label: unit, isMemory };
}

function bytesOf(unit: string): number | undefined {
  const [, prefix, binary] = /^(?:([kKMG])(i)?)?(?:B|bytes?)$/.exec(unit) ?? [undefined, 'none'];
  if (prefix === 'none') return undefined;
  return prefix === undefined ? 1 : (binary === undefined ? 1_000 : 1_024) ** ('KMG'.indexOf(prefix.toUpperCase()) + 1);
}
