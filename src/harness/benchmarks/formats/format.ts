// The interface of a parser for another benchmark runner's output, and the data that it returns.

import type { z } from 'zod';
import { excerpt } from '../../../runtime/plain-text.ts';
import { problems } from '../../result/storage/checked-json.ts';
import { ResultError } from '../../result/storage/error.ts';

const MAX_LINE_LENGTH = 200;

/** Values of one benchmark in one unit, as the runner states them. */
export interface RunnerReading {
  readonly benchmark: string;
  /** The name that does not depend on the other benchmarks in the output. Default: `benchmark`. */
  readonly fullName?: string;
  /** The runner's unit, such as 'ns/op', 's' or 'MB/s'. */
  readonly unit: string;
  /** Whether lower or higher values are better. Default: derived from the unit. */
  readonly better?: 'lower' | 'higher' | undefined;
  readonly values: readonly number[];
  /** The runner's own confidence interval, for runners that do not report their samples. */
  readonly interval95?: readonly [number, number];
}

/** Where and when a file was recorded, as far as it says. */
export interface Origin {
  readonly cpu?: string | undefined;
  readonly commit?: string | undefined;
  readonly time?: string | undefined;
}

export interface Parsed extends Origin {
  readonly readings: readonly RunnerReading[];
}

export interface Output {
  /** The output without colours, and with '\n' between lines. */
  readonly text: string;
  /** The parsed output, or undefined unless the whole text is JSON. */
  readonly json: unknown;
}

export interface Format {
  readonly name: string;
  /** Returns undefined if the output has another format. @throws ResultError if it has this format but is unusable */
  read(output: Output): Parsed | undefined;
  /** How to recognise the runner itself: by its command line, and by what it prints for people. */
  readonly runner?: { readonly command: RegExp; readonly prints: RegExp; readonly advice?: string };
  /** For a runner that ends with 0 and omits a failed benchmark from its result: describes the failure that it printed. */
  findFailure?(printed: string): string | undefined;
}

export function hasList(json: unknown, field: string): boolean {
  return Array.isArray((json as Readonly<Record<string, unknown>> | null | undefined)?.[field]);
}

/** @throws ResultError naming the fields that do not fit */
export function fitted<T>(schema: z.ZodType<T>, json: unknown): T {
  const checked = schema.safeParse(json);
  if (checked.success) return checked.data;
  throw new ResultError('invalid', problems(checked.error));
}

/** Refuses a line that is plainly a result, because skipping it would hide its benchmark. @throws ResultError */
export function refuseLine(line: string): never {
  throw new ResultError(
    'invalid',
    `the result '${excerpt(line, MAX_LINE_LENGTH)}' cannot be read. If the benchmark prints text of its own, remove that output`,
  );
}
