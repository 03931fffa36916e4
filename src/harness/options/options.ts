// Helpers for the schemas of options. Their messages begin with 'must', and `problemsOf` adds the option's path and value.

import { inspect } from 'node:util';
import { z } from 'zod';
import { ConfigurationError } from '../../runtime/exit-code.ts';
import { known } from '../../runtime/assert.ts';
import { DurationError, parseDuration } from '../../runtime/duration.ts';
import type { Duration } from '../../runtime/duration.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { formatCount } from '../../runtime/numbers.ts';

/** Settings for parsing options. zod would compile a parser for each object, which takes longer than the few parses of a run. */
export const PARSE_ONCE = { reportInput: true, jitless: true } as const;

/** A scenario that cannot run. The message lists all problems, one a line. */
export class ScenarioError extends ConfigurationError {
  override readonly name = 'ScenarioError';
  readonly code = 'invalid-scenario';
  /** One message per problem, with the origin, the path of the option and its value. */
  readonly problems: readonly string[];

  constructor(problems: readonly string[], options?: ErrorOptions) {
    super(problems.join('\n'), options);
    this.problems = problems;
  }
}

/**
 * A string that is not blank. `what` completes the message "must be ...".
 * @example
 * ```ts
 * import { text } from '@windtunnel/harness/scenario';
 * const options = { table: text('the name of a table') };
 * ```
 */
export function text(what: string): z.ZodString {
  const message = `must be ${what}`;
  return z.string(message).refine((value) => value.trim() !== '', message);
}

export function matching(pattern: RegExp, what: string): z.ZodString {
  const message = `must be ${what}`;
  return z.string(message).regex(pattern, message);
}

/**
 * One of these strings.
 * @example
 * ```ts
 * import { oneOf } from '@windtunnel/harness/scenario';
 * const options = { order: oneOf('oldest', 'newest').default('oldest') };
 * ```
 */
export function oneOf<const T extends readonly [string, ...string[]]>(...values: T) {
  return z.enum(values, { error: ({ input }) => mustBeOneOf(values, input) });
}

/** A union of objects, discriminated by `option`. `what` describes it to users. */
function variants<const T extends readonly [z.core.$ZodTypeDiscriminable, ...z.core.$ZodTypeDiscriminable[]]>(
  option: string,
  kinds: readonly string[],
  schemas: T,
  what: string,
) {
  return z.discriminatedUnion(option, schemas, {
    error: ({ code, input }) =>
      code === 'invalid_union' ? mustBeOneOf(kinds, (input as Record<string, unknown>)[option]) : `must be ${what}`,
  });
}

function mustBeOneOf(values: readonly string[], input: unknown): string {
  const listed = values.map((value) => `'${value}'`).join(' or ');
  return `must be ${listed}${SUGGESTION}${typeof input === 'string' ? didYouMean(input, values) : ''}`;
}

/** A function. Its parameters and its result are not checked. */
export function aFunction<T = (...args: never[]) => unknown>() {
  // A union would take the failure of a predicate for a matching type, and show this message instead of its own.
  return z.custom<T>().check(({ value, issues }) => {
    if (typeof value !== 'function') issues.push({ code: 'custom', input: value, message: 'must be a function' });
  });
}

/**
 * A boolean.
 * @example
 * ```ts
 * import { trueOrFalse } from '@windtunnel/harness/scenario';
 * const options = { sync: trueOrFalse().default(true) };
 * ```
 */
export function trueOrFalse(): z.ZodBoolean {
  return z.boolean('must be true or false');
}

/**
 * An integer, `low` <= x <= `high`.
 * @example
 * ```ts
 * import { integer } from '@windtunnel/harness/scenario';
 * const options = { servers: integer(1, 9).default(2) };
 * ```
 */
export function integer(low: number, high: number): z.ZodNumber {
  const message = `must be a whole number from ${formatCount(low)} to ${formatCount(high)}`;
  return z.number(message).int(message).min(low, message).max(high, message);
}

/**
 * A number > 0.
 * @example
 * ```ts
 * import { positive } from '@windtunnel/harness/scenario';
 * const options = { factor: positive().default(1.5) };
 * ```
 */
export function positive(): z.ZodNumber {
  return z.number('must be a number > 0').positive('must be a number > 0');
}

/**
 * A number, 0 < x < 1.
 * @example
 * ```ts
 * import { fraction } from '@windtunnel/harness/scenario';
 * const options = { share: fraction().default(0.5) };
 * ```
 */
export function fraction(): z.ZodNumber {
  const message = 'must be a number above 0 and below 1';
  return z.number(message).gt(0, message).lt(1, message);
}

/** A number, 0 < x <= 1. */
export function share(): z.ZodNumber {
  const message = 'must be a number above 0, at most 1';
  return z.number(message).gt(0, message).max(1, message);
}

export function notNegative(): z.ZodNumber {
  return z.number('must be a number >= 0').min(0, 'must be a number >= 0');
}

export function between(low: number, high: number): z.ZodNumber {
  const message = `must be a number from ${low} to ${high}`;
  return z.number(message).min(low, message).max(high, message);
}

/** A duration with an optional sign, in milliseconds from -`most` to `most`. */
export function signedDuration(most: number) {
  const message = `must be a duration with a sign such as '+500ms' or '-2s', or a number of milliseconds, up to ${most / 3_600_000}h`;
  return z.union([z.number(), z.string()], message).transform((input: Duration, context): number => {
    const sign = typeof input === 'number' ? Math.sign(input) : input.startsWith('-') ? -1 : 1;
    const size = readDuration(typeof input === 'number' ? Math.abs(input) : input.replace(/^[+-]/, ''));
    if (size !== undefined && size <= most) return sign * size;
    context.issues.push({ code: 'custom', message, input });
    return z.NEVER;
  });
}

/**
 * A duration in milliseconds.
 * @example
 * ```ts
 * import { duration } from '@windtunnel/harness/scenario';
 * const options = { delay: duration({ zero: 'refused' }) };
 * ```
 */
export function duration({ zero }: { zero: 'allowed' | 'refused' }) {
  const bound = zero === 'allowed' ? '>= 0' : '> 0';
  const message = `must be a duration ${bound} such as '10s', '1m30s' or a number of milliseconds`;
  return z.union([z.number(), z.string()], message).transform((input: Duration, context): number => {
    const ms = readDuration(input);
    if (ms !== undefined && (ms > 0 || zero === 'allowed')) return ms;
    context.issues.push({ code: 'custom', message, input });
    return z.NEVER;
  });
}

const BYTES: Readonly<Record<string, number>> = { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 };

/** A number of bytes >= `least`, or text with a unit. */
export function byteSize(least: number) {
  const [unit, name] = least < 2 ** 20 ? [2 ** 10, 'KiB'] : [2 ** 20, 'MiB'];
  const message = `must be a size such as '512MiB' or '2GiB', or a number of bytes, at least ${least / unit}${name}`;
  return z.union([z.number(), z.string()], message).transform((input, context): number => {
    const [, digits = '', given = ''] = /^(\d+(?:\.\d+)?)(B|KiB|MiB|GiB)$/.exec(String(input)) ?? [];
    const bytes = typeof input === 'number' ? input : Number(digits) * (BYTES[given] ?? 0);
    if (Number.isFinite(bytes) && bytes >= least) return Math.round(bytes);
    context.issues.push({ code: 'custom', message, input });
    return z.NEVER;
  });
}

/** One duration > 0 or a range of two, in milliseconds. */
export function durationRange() {
  const message = "must be a duration > 0 such as '10s', or two such as ['5s', '15s'], the shorter one first";
  const one = z.union([z.number(), z.string()], message);
  return z.union([one, z.tuple([one, one], message)], message).transform((input, context) => {
    const [shortest, longest = shortest] = typeof input === 'object' ? input : [input];
    const [shortestMs, longestMs] = [readDuration(shortest), readDuration(longest)];
    if (shortestMs !== undefined && longestMs !== undefined && shortestMs > 0 && shortestMs <= longestMs)
      return { shortestMs, longestMs };
    context.issues.push({ code: 'custom', message, input });
    return z.NEVER;
  });
}

function readDuration(input: Duration): number | undefined {
  try {
    return parseDuration(input);
  } catch (error) {
    if (error instanceof DurationError) return undefined;
    throw error;
  }
}

/** An object with these options only. The error for an unknown option lists the valid ones. */
export function options<const S extends z.ZodRawShape>(shape: S, what = 'an object') {
  return z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? issue.keys.map((key) => unknownOption(key, Object.keys(shape))).join('\n')
        : `must be ${what}`,
  });
}

type Optional<Shape extends z.ZodRawShape> = {
  [Name in keyof Shape]: undefined extends z.input<Shape[Name]> ? Name : never;
}[keyof Shape];

/** The options that users write. The type is mapped in a way that lets editors still show each option's doc comment. */
export type OptionsInput<Shape extends z.ZodRawShape> = {
  readonly [Name in keyof Omit<Shape, Optional<Shape>>]: z.input<Shape[Name & keyof Shape]>;
} & { readonly [Name in keyof Pick<Shape, Optional<Shape>>]?: z.input<Shape[Name]> };

function unknownOption(key: string, known: readonly string[]): string {
  const suggestion = didYouMean(key, known);
  return `has no option '${key}'${suggestion}${suggestion === '' ? '; there are' : ' There are'} ${known.join(', ')}`;
}

export interface Descriptor {
  /** Category, such as 'fault'. */
  readonly describes: string;
  /** Name in scenarios, such as 'slow-disk'. */
  readonly kind: string;
  /** One line for lists and tables. */
  readonly summary: string;
}

/** Lower case words with '-' between them. */
const NAME = /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/;

export class Kinds<T extends Descriptor> {
  readonly #describes: string;
  readonly #builtIn: readonly T[];
  readonly #kinds: Map<string, T>;

  constructor(describes: string, builtIn: readonly T[]) {
    this.#describes = describes;
    this.#builtIn = builtIn;
    this.#kinds = new Map(builtIn.map((each) => [each.kind, each]));
  }

  /** Built-in kinds in registry order, followed by those from scenario files. */
  all(): readonly T[] {
    return [...this.#kinds.values()];
  }

  /** Throws AssertionError for an unknown name. */
  named(kind: string): T {
    return known(this.#kinds.get(kind), `no ${this.#describes} is of the kind '${kind}'`);
  }

  has(kind: string): boolean {
    return this.#kinds.has(kind);
  }

  isBuiltIn(kind: string): boolean {
    return this.#builtIn.some((each) => each.kind === kind);
  }

  /** Adds a module's descriptors. Throws ScenarioError if a name is invalid or in use. */
  register(exports: Readonly<Record<string, unknown>>, origin: string): void {
    for (const [name, exported] of Object.entries(exports)) {
      if (!this.#isOne(exported)) continue;
      const { kind } = exported;
      const before = this.#kinds.get(kind);
      if (before === exported) continue;
      const whose = `${origin}: the kind of the ${this.#describes} ${name}`;
      if (!NAME.test(kind))
        throw new ScenarioError([
          `${whose} must be lower case words with '-' between them, such as 'flush-cache', not '${kind}'`,
        ]);
      if (before !== undefined)
        throw new ScenarioError([`${whose} must not be '${kind}': there is another ${this.#describes} of that name`]);
      this.#kinds.set(kind, exported);
    }
  }

  /**
   * Schema for an object of any kind, including those registered later. `option` contains the
   * kind's name. `example` completes the message 'must be'.
   */
  schema(option: string, schemaOf: (kind: T) => z.ZodType, example: string) {
    const schemas = new Map<T, z.ZodType>();
    const cached = (kind: T) => {
      const schema = schemas.get(kind) ?? schemaOf(kind);
      schemas.set(kind, schema);
      return schema;
    };
    // Attach `schemaOf` as metadata, for the script that generates docs/reference.
    const anyKind = z.unknown().meta({ schemaOf: (name: string) => cached(this.named(name)) });
    return anyKind.transform((input, context): Readonly<Record<string, unknown>> => {
      const name = (input as Readonly<Record<string, unknown>> | null | undefined)?.[option];
      const meant = typeof name === 'string' ? this.#kinds.get(name) : undefined;
      const all = this.all();
      const schema =
        meant === undefined
          ? variants(option, [...this.#kinds.keys()], all.map(cached) as unknown as Parameters<typeof variants>[2], example)
          : cached(meant);
      const parsed = schema.safeParse(input, PARSE_ONCE);
      if (parsed.success) return parsed.data as Readonly<Record<string, unknown>>;
      context.issues.push(...(parsed.error.issues as typeof context.issues));
      return z.NEVER;
    });
  }

  #isOne(value: unknown): value is T {
    const isThere = (typeof value === 'object' && value !== null) || typeof value === 'function';
    return isThere && 'describes' in value && value.describes === this.#describes;
  }
}

// Separator within an error message. The text after it, such as 'did you mean ...', is printed after the offending value.
const SUGGESTION = '\u0000';

/** Converts zod's issues to sentences: `origin: loads.a.rate must be a number > 0, not -5`. */
export function problemsOf(error: z.ZodError, origin: string, whole = 'the scenario'): string[] {
  return error.issues.flatMap((issue) => {
    const [message = '', suggestion = ''] = issue.message.split(SUGGESTION);
    // For an unknown variant, zod reports the path of the option, but gives the whole object as the input. Take the option's
    // value from that object.
    const input = 'discriminator' in issue ? (issue.input as Record<PropertyKey, unknown>)[issue.path.at(-1) ?? ''] : issue.input;
    return message.split('\n').map((line) => `${origin}: ${sentence(issue.path, line, input, whole)}${suggestion}`);
  });
}

/** Builds the sentence for one problem. If the message begins with 'must', the offending value is appended. */
function sentence(path: readonly PropertyKey[], message: string, input: unknown, whole: string): string {
  const where = path.length === 0 ? whole : pathText(path);
  if (!message.startsWith('must')) return message.startsWith('has ') ? `${where} ${message}` : `${where}: ${message}`;
  return input === undefined && path.length > 0
    ? `${where} is missing: it ${message}`
    : `${where} ${message}, not ${show(input)}`;
}

function pathText(path: readonly PropertyKey[]): string {
  return path.reduce<string>((text, key) => {
    if (typeof key === 'number') return `${text}[${key}]`;
    if (!/^[\w-]+$/.test(String(key))) return `${text}['${String(key)}']`;
    return text === '' ? String(key) : `${text}.${String(key)}`;
  }, '');
}

/** Formats a value as people write it, shortened. */
function show(value: unknown): string {
  if (typeof value === 'string') return shorten(`'${value}'`);
  if (typeof value === 'object' && value !== null) return shorten(inspect(value, { depth: 1, breakLength: Infinity }));
  if (typeof value === 'function') return 'a function';
  return String(value);
}

function shorten(text: string): string {
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}
