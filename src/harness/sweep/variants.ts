// The settings of a sweep, and their combinations.

import { known } from '../../runtime/assert.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { formatCount } from '../../runtime/numbers.ts';
import { type CommitRange, mainLine, type RangeCommit } from '../gate/trees/commit-range.ts';
import type { SweptSetting, SweptVariant } from '../result/documents/sweep.ts';

export interface Setting extends Pick<SweptSetting, 'kind' | 'name' | 'values'> {
  /** For commits: one for each value. */
  readonly commits?: readonly RangeCommit[];
}

export interface SweepVariant extends Pick<SweptVariant, 'name' | 'choices'> {
  readonly variables: Readonly<Record<string, string>>;
  /** The versions of npm packages, by name. */
  readonly packages: Readonly<Record<string, string>>;
  readonly commit?: RangeCommit | undefined;
}

/** More variants make a table that nobody reads, and take hours even with a single benchmark. */
export const MAX_VARIANTS = 64;

const PACKAGE_PREFIX = 'npm:';
const VARIABLE_NAME = /^[A-Za-z_]\w*$/;
const PACKAGE_NAME = /^npm:(@[\w.-]+\/)?\w[\w.-]*$/;
const SHORT_ID_LENGTH = 7;

/**
 * Parses the values of --vary, such as 'POOL=1,3,10'. A repeated name adds values.
 * @throws UsageError, which never repeats a value, because that may be a secret
 */
export function parseSettings(texts: readonly string[]): Setting[] {
  const byName = new Map<string, string[]>();
  for (const text of texts) {
    const [, name = '', list = ''] = /^([^=]*)=(.*)$/s.exec(text) ?? [];
    if (!VARIABLE_NAME.test(name) && !PACKAGE_NAME.test(name))
      throw new UsageError('--vary takes a variable or an npm package with its values, such as POOL=1,3,10 or npm:node=24,26');
    byName.set(name, [...(byName.get(name) ?? []), ...splitValues(list)]);
  }
  return [...byName].map(([name, values]): Setting => {
    const kind = name.startsWith(PACKAGE_PREFIX) ? 'package' : 'variable';
    if (values.length < 2)
      throw new UsageError(`--vary ${name} needs two values or more, with commas between them. For a fixed value, use -e`);
    if (new Set(values).size < values.length) throw new UsageError(`--vary ${name} has the same value twice`);
    if (kind === 'package' && values.includes('')) throw new UsageError(`--vary ${name} has an empty version`);
    return { kind, name, values };
  });
}

/** A backslash before a comma makes the comma a part of the value. */
export function splitValues(list: string): string[] {
  return list.split(/(?<!\\),/).map((value) => value.replaceAll('\\,', ',').trim());
}

/** Makes a setting of both ends of a range, and of the commits on the line between them. */
export function toCommitSetting(range: CommitRange): Setting {
  const commits = [range.from, ...mainLine(range)];
  return { kind: 'commit', name: 'commit', values: commits.map(({ id }) => id.slice(0, SHORT_ID_LENGTH)), commits };
}

/**
 * Returns every combination. The last setting changes fastest.
 * @param show returns a value without its secrets
 * @throws UsageError if there are too many
 */
export function combineSettings(settings: readonly Setting[], show: (name: string, value: string) => string): SweepVariant[] {
  refuseTooMany(settings);
  let combinations: number[][] = [[]];
  for (const { values } of settings) combinations = combinations.flatMap((choices) => values.map((_, at) => [...choices, at]));
  return combinations.map((choices) => {
    const labels: string[] = [];
    const variables: Record<string, string> = {};
    const packages: Record<string, string> = {};
    let commit: RangeCommit | undefined;
    for (const [at, { kind, name, values, commits }] of settings.entries()) {
      const choice = known(choices[at], 'each setting has a choice');
      const value = known(values[choice], 'the choice is a value');
      if (kind === 'commit') commit = commits?.[choice];
      if (kind === 'variable') variables[name] = value;
      if (kind === 'package') packages[name.slice(PACKAGE_PREFIX.length)] = value;
      labels.push(kind === 'commit' ? value : `${name}=${show(name, value)}`);
    }
    return { name: labels.join(' '), choices, variables, packages, commit };
  });
}

function refuseTooMany(settings: readonly Setting[]): void {
  const count = settings.reduce((product, { values }) => product * values.length, 1);
  if (count <= MAX_VARIANTS) return;
  const sizes = settings.map(({ kind, name, values }) => `${values.length} ${kind === 'commit' ? 'commits' : `of ${name}`}`);
  const remedy = settings.some(({ kind }) => kind === 'commit')
    ? 'Choose a shorter range, or let npx --no-install windtunnel bisect search it'
    : 'Vary fewer values, or one setting at a time';
  throw new UsageError(
    `${sizes.join(' times ')} are ${formatCount(count)} variants, and the limit is ${MAX_VARIANTS}. ${remedy}`,
  );
}
