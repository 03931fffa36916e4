// Defines commands. One table of options serves both the parser and the help text.

import { parseArgs } from 'node:util';
import { known } from '../runtime/assert.ts';
import { UsageError } from '../runtime/exit-code.ts';
import { errorMessage } from '../runtime/error-message.ts';
import { didYouMeanFlag } from '../runtime/did-you-mean.ts';
import { readSavedText, withLineFeeds } from '../runtime/saved-text.ts';

export interface OptionSpec {
  readonly short?: string;
  /**
   * Other names of the option, such as the one that Compose or k6 has for it. The help text and the reference do not list them.
   * The command sees only the main name. Giving both names is like giving the option twice.
   */
  readonly aliases?: readonly string[];
  readonly multiple?: boolean;
  /**
   * Names the value in the help text: 'N', 'DIR'. An option without a placeholder takes no value. The placeholder also chooses
   * the rule in `recorded-command.ts` that hides the value's secrets.
   */
  readonly placeholder?: string;
  /**
   * If set, the option's value may be omitted, and is then ''. The next argument counts as the value only if it matches this
   * pattern. '--name=VALUE' always works.
   */
  readonly valueIfMatches?: RegExp;
  readonly description: string;
  /** Default value, as the help text shows it. The parser does not apply it; the command does. */
  readonly defaultText?: string;
  /** Heading under which the help text lists the option, such as 'Load'. Default 'Options'. */
  readonly group?: string;
}

/**
 * A command's options by long name, in the order of the help text. Declare options with `satisfies OptionSpecs`, because an
 * annotation would erase their names.
 */
export type OptionSpecs = Readonly<Record<string, OptionSpec>>;

/**
 * Moves the options of these groups to the front, in this order. The help text and the reference show groups
 * in the order of their first options.
 */
export function groupsFirst<Specs extends OptionSpecs>(groups: readonly string[], options: Specs): Specs {
  const rank = ([, { group = 'Options' }]: [string, OptionSpec]): number =>
    groups.includes(group) ? groups.indexOf(group) : groups.length;
  return Object.fromEntries(Object.entries(options).toSorted((a, b) => rank(a) - rank(b))) as Specs;
}

/** Puts options under one heading of the help text. */
export function grouped<Specs extends OptionSpecs>(group: string, options: Specs): Specs {
  return Object.fromEntries(Object.entries(options).map(([name, spec]) => [name, { ...spec, group }])) as OptionSpecs as Specs;
}

/** Stands for an option with one value, in the type of a function that reads the option but does not declare it. */
export type TextSpec = OptionSpec & { readonly placeholder: string };

type AnyValue = string | true | readonly string[];

/** The value of an option that was given. If the declaration is only known as an `OptionSpec`, it may be of any kind. */
type OptionValue<Spec> = Spec extends { readonly multiple: true }
  ? readonly string[]
  : Spec extends { readonly placeholder: string }
    ? string
    : 'placeholder' extends keyof Spec
      ? AnyValue
      : true;

/** Names of the options whose values have the type `Value`. By default, names of all options. */
export type OptionName<Specs, Value = AnyValue> = string &
  { [Name in keyof Specs]: OptionValue<Specs[Name]> extends Value ? Name : never }[keyof Specs];

/**
 * The parsed arguments of a command that declares `Specs`. A function that reads a group of options takes an
 * `Invocation<typeof GROUP>`, so that only commands that declare the whole group can call it.
 */
export interface Invocation<Specs extends OptionSpecs> {
  /** An option that was not given is undefined. */
  readonly options: { readonly [Name in keyof Specs]: OptionValue<Specs[Name]> | undefined };
  readonly positionals: readonly string[];
  /** The options in the order in which they were typed. */
  readonly typed?: readonly TypedOption[];
  readonly line?: CommandLine;
}

/** A command's arguments, and where the user's values are in them. */
export interface CommandLine {
  readonly command: string;
  readonly args: readonly string[];
  readonly values: readonly {
    /** Index of the argument that ends with the value. */
    readonly at: number;
    readonly value: string;
    /** Absent for a positional argument. */
    readonly option?: { readonly name: string; readonly spec: OptionSpec };
  }[];
}

interface TypedOption<Name extends string = string> {
  readonly name: Name;
  /** The name as it was typed: '-d' or '--data'. */
  readonly rawName: string;
  readonly value: string | undefined;
}

/** A command's entry in the list of commands. */
export interface Synopsis {
  readonly name: string;
  readonly summary: string;
  /** The command's arguments, as the help text shows them after its name: '[PATTERN]'. */
  readonly arguments: string;
  /** Hides the command from the list, because only the harness uses it. */
  readonly internal?: boolean;
}

/** The definition that each command's file exports. */
export interface CommandDefinition<Specs extends OptionSpecs> {
  readonly options: Specs;
  /** Maps option names of other tools to Windtunnel's, for hints in errors: { '-z': '--duration' }. */
  readonly elsewhere?: Readonly<Record<string, string>>;
  /** The options that `--help` shows. `--help all` shows the others too. Default: all of them. */
  readonly everyday?: readonly string[];
  /** Text that the help shows below the options. */
  readonly notes?: string;
  /** Text that only `--help all` and the reference show, below `notes`. */
  readonly moreNotes?: string;
  run(invocation: Invocation<Specs>): Promise<number>;
}

export type Command = Synopsis & CommandDefinition<OptionSpecs>;

/**
 * Parses a command's arguments.
 * @throws UsageError that names the wrong flag and, if possible, suggests the right flag
 */
export function parseInvocation<Specs extends OptionSpecs>(
  command: Pick<CommandDefinition<Specs>, 'options' | 'elsewhere' | 'everyday'> & Partial<Synopsis>,
  argv: readonly string[],
): Invocation<Specs> {
  const accepted = withAliases(command.options);
  const options = Object.fromEntries(
    Object.entries(accepted).map(([name, { placeholder, short, multiple = false }]) => [
      name,
      { type: placeholder === undefined ? 'boolean' : 'string', multiple, ...(short && { short }) } as const,
    ]),
  );
  const single = beforeDashes(argv).find((arg) => accepted[/^-([a-z][a-z-]+)(=|$)/.exec(arg)?.[1] ?? ''] !== undefined);
  if (single !== undefined) throw new UsageError(`long options have two dashes: write -${single}`);
  try {
    const args = withValues(accepted, argv);
    const parsed = parseArgs({ args, options, allowPositionals: true, strict: true, tokens: true });
    const typed = parsed.tokens
      .filter((token) => token.kind === 'option')
      .map((token) => ({ ...token, name: mainName(command.options, token.name) }));
    const values = [
      ...parsed.tokens.flatMap((token) => (token.kind === 'positional' ? { at: token.index, value: token.value } : [])),
      ...typed.flatMap(({ name, index, value, inlineValue }) => {
        const option = { name, spec: known(accepted[name], 'the parser accepted the option') };
        return value === undefined ? [] : { at: inlineValue ? index : index + 1, value, option };
      }),
    ];
    const line = { command: command.name ?? '', args, values };
    return { options: collectValues(command.options, typed), positionals: parsed.positionals, typed, line };
  } catch (error) {
    const unknown = /Unknown option '(-[^']*)'/.exec(errorMessage(error))?.[1];
    const ambiguous = /Option '(?:-\w, )?(--[^ ']+).*' argument is ambiguous/.exec(errorMessage(error))?.[1];
    if (ambiguous !== undefined)
      throw new UsageError(`${ambiguous} needs a value; if the value begins with '-', write ${ambiguous}=-...`);
    if (unknown === undefined) throw new UsageError(errorMessage(error).split('\n', 1)[0]);
    const flags = Object.keys(command.options).map((name) => `--${name}`);
    const instead = command.elsewhere?.[unknown];
    const hint = instead === undefined ? didYouMeanFlag(unknown, flags) : `; write ${instead}`;
    const help = `npx --no-install windtunnel ${command.name ?? 'COMMAND'} --help${command.everyday === undefined ? '' : ' all'}`;
    throw new UsageError(`unknown option '${unknown}'${hint || `; ${help} lists the options`}`);
  }
}

/** Returns all names that the parser accepts: the options, and each alias as an option without a short form. */
function withAliases(options: OptionSpecs): OptionSpecs {
  const aliases = Object.values(options).flatMap((option) => {
    const { aliases: names = [], short: _, ...spec } = option;
    return names.map((name) => [name, spec] as const);
  });
  return { ...options, ...Object.fromEntries(aliases) };
}

function mainName(options: OptionSpecs, nameOrAlias: string): string {
  return Object.keys(options).find((name) => options[name]?.aliases?.includes(nameOrAlias)) ?? nameOrAlias;
}

/**
 * Collects the values by option name. A repeatable option gets all of its values, in order. Any other option gets its last value.
 */
function collectValues<Specs extends OptionSpecs>(options: Specs, typed: readonly TypedOption[]): Invocation<Specs>['options'] {
  const values: Record<string, AnyValue> = {};
  for (const [name, uses] of Map.groupBy(typed, (option) => option.name))
    values[name] = options[name]?.multiple === true ? uses.map(({ value }) => value ?? '') : (uses.at(-1)?.value ?? true);
  return values as Invocation<Specs>['options'];
}

/** Returns the arguments before '--', because those after it are not options. */
export function beforeDashes(argv: readonly string[]): readonly string[] {
  return argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
}

/** Matches an argument that begins with a dash but cannot be an option, such as a multipart body. */
const DASHED_VALUE = /^(---|-[^=]*\n)/;

/** Rewrites options whose value is omitted or begins with a dash as --name=VALUE, which `parseArgs` can read. */
function withValues(options: OptionSpecs, argv: readonly string[]): string[] {
  const end = argv.indexOf('--');
  const takesNext = (at: number): string | undefined => {
    if (!DASHED_VALUE.test(argv[at + 1] ?? '') || (end >= 0 && at > end)) return undefined;
    const names = (name: string, { short }: OptionSpec): boolean => argv[at] === `--${name}` || argv[at] === `-${short}`;
    return Object.entries(options).find(([name, spec]) => spec.placeholder !== undefined && names(name, spec))?.[0];
  };
  return argv.flatMap((arg, at) => {
    if (takesNext(at - 1) !== undefined) return [];
    if (takesNext(at) !== undefined) return `--${takesNext(at)}=${argv[at + 1]}`;
    const pattern = arg.startsWith('--') ? options[arg.slice(2)]?.valueIfMatches : undefined;
    if (pattern === undefined || (end >= 0 && at > end)) return arg;
    return pattern.test(argv[at + 1] ?? '') ? arg : `${arg}=`;
  });
}

/**
 * Returns an integer option, or undefined if it is absent. @throws UsageError if it is out of range
 */
export function wholeNumber<Specs extends OptionSpecs>(
  invocation: Invocation<Specs>,
  name: OptionName<Specs, string>,
  low: number,
  high: number,
): number | undefined {
  const given = text(invocation, name);
  if (given === undefined) return undefined;
  const value = Number(given);
  if (given.trim() === '' || !Number.isSafeInteger(value) || value < low || value > high) {
    throw new UsageError(`--${name} takes a whole number from ${low} to ${high}, not '${given}'`);
  }
  return value;
}

export function text<Specs extends OptionSpecs>(
  invocation: Invocation<Specs>,
  name: OptionName<Specs, string>,
): string | undefined {
  return invocation.options[name] as string | undefined;
}

/** Returns all values of a repeatable option, in order. */
export function list<Specs extends OptionSpecs>(
  invocation: Invocation<Specs>,
  name: OptionName<Specs, readonly string[]>,
): readonly string[] {
  return (invocation.options[name] ?? []) as readonly string[];
}

/** Returns the first of `names` that was given. */
export function firstGiven<Specs extends OptionSpecs>(
  invocation: Invocation<Specs>,
  names: readonly OptionName<Specs>[],
): string | undefined {
  return names.find((name) => invocation.options[name] !== undefined);
}

/** Returns each use of these options, in the order in which they were typed. */
export function findUses<Specs extends OptionSpecs, Name extends OptionName<Specs>>(
  { typed = [] }: Invocation<Specs>,
  names: readonly Name[],
): TypedOption<Name>[] {
  return typed.filter((option): option is TypedOption<Name> => names.some((name) => name === option.name));
}

export function optionNames<Specs extends OptionSpecs>(options: Specs): OptionName<Specs>[] {
  return Object.keys(options);
}

/** Reads a text file that an option names, with LF as its line ends. @throws UsageError */
export function readNamedFile(path: string): Promise<string> {
  return readSavedText(path).then(withLineFeeds, (error: Error) => {
    throw new UsageError(`cannot read ${path}: ${error.message}. Name a file that exists and that you may read`);
  });
}

export function flag<Specs extends OptionSpecs>(invocation: Invocation<Specs>, name: OptionName<Specs, true>): boolean {
  return invocation.options[name] === true;
}

/**
 * Returns the option's value, or `otherwise` if it is absent.
 * @throws UsageError unless the value is one of `choices`
 */
export function choice<Specs extends OptionSpecs, T extends string>(
  invocation: Invocation<Specs>,
  name: OptionName<Specs, string>,
  choices: readonly T[],
  otherwise: T,
): T {
  const value = text(invocation, name);
  if (value === undefined) return otherwise;
  const found = choices.find((each) => each === value);
  if (found === undefined)
    throw new UsageError(`--${name} takes one of ${choices.filter((each) => each !== '').join(', ')}, not '${value}'`);
  return found;
}
