// Maps between current benchmark ids and those of version 0.1, which users still have in their lists and results. A former id has
// only ASCII letters and digits, and names with the same words are numbered in the order of the file.

import type { Gate } from '../../result/documents/gate.ts';
import type { Run } from '../../result/schema.ts';
import { suiteNameFor } from './names.ts';

export interface BenchmarkIds {
  readonly id: string;
  /** The id in version 0.1, if it differs from `id`. */
  readonly formerId?: string | undefined;
}

/**
 * Maximum length of an id of version 0.1. Longer ids are dropped. They occur for rows of `test.each`, whose id can contain all of
 * the row's data.
 */
const MAX_FORMER_ID_LENGTH = 4_096;

/** Turns a name into an id as version 0.1 did: 'Größe prüfen' becomes 'gr-e-pr-fen'. */
function formerSlug(text: string): string {
  const words = text.toLowerCase().match(/[a-z0-9]+/g);
  return words?.join('-') ?? 'benchmark';
}

/** Like `suiteNameFor`, by the rules of version 0.1. */
export function formerSuiteNameFor(path: string, own?: string): string {
  return suiteNameFor(path, own, formerSlug);
}

/** Names that version 0.1 gave to the benchmarks of a file, from their titles in the order of the file. */
export function makeFormerNames(titles: readonly string[]): string[] {
  const names: string[] = [];
  for (const slug of titles.map(formerSlug)) {
    const taken = names.filter((name) => name === slug || name.startsWith(`${slug}-no-`)).length;
    names.push(taken === 0 ? slug : `${slug}-no-${taken + 1}`);
  }
  return names;
}

export function makeIds(id: string, formerId: string): BenchmarkIds {
  return formerId === id || formerId.length > MAX_FORMER_ID_LENGTH ? { id } : { id, formerId };
}

/** Splits the id of a gate's metric, such as 'orders/total mean', into the benchmark's id and the rest. */
export function splitMetricId(metric: string): [id: string, suffix: string] {
  const [id = ''] = metric.split(' ', 1);
  return [id, metric.slice(id.length)];
}

/** Returns a benchmark's family: its id in version 0.1, without the number that told benchmarks of the same name apart. */
function familyOf({ id, formerId = id }: BenchmarkIds): string {
  return formerId.replace(/(-no-\d+)+$/, '');
}

type Result = Run | Gate;

function hasFormerIds({ environment }: Result): boolean {
  return /^0\.[12]\./.test(environment.harnessVersion);
}

function benchmarksOf(result: Result): BenchmarkIds[] {
  const all =
    result.schema === 'windtunnel-gate'
      ? result.subjects.filter(({ kind }) => kind === 'microbenchmark')
      : result.microbenchmarks;
  // Skip failed entries that are named after their file, which have no figures to compare.
  return all.filter(({ id }) => /^[^/ .]+\/[^/ .]+$/.test(id));
}

/** Matches the hash suffix that distinguishes the ids of names with the same words. */
const MARK = /-[\da-f]{6}(-no-\d+)?$/;

/** Derives the ids of version 0.1 for a result that does not state them. That is impossible for rows of `test.each` tables. */
function deriveFormerIds(benchmarks: readonly BenchmarkIds[]): BenchmarkIds[] {
  const withoutMark = (id: string): string => id.replace(MARK, '');
  const stems = Map.groupBy(benchmarks, ({ id }) => withoutMark(id));
  // A real hash suffix appears on all names that have the same words. Otherwise the digits belong to the name, as in
  // 'sort-100000'.
  const isMarked = (id: string): boolean => {
    const same = stems.get(withoutMark(id)) ?? [];
    return same.length > 1 && same.every((each) => MARK.test(each.id));
  };
  return [...Map.groupBy(benchmarks, ({ id }) => id.split('/')[0] ?? '')].flatMap(([suite, all]) => {
    const names = makeFormerNames(all.map(({ id }) => (isMarked(id) ? withoutMark(id) : id).slice(suite.length)));
    return all.map(({ id }, at) => makeIds(id, `${formerSlug(suite)}/${names[at]}`));
  });
}

/** Returns the families (see `familyOf`) in which at least one benchmark's id differs from its id in version 0.1. */
function changedFamilies(result: Result): [string, BenchmarkIds[]][] {
  const stated = benchmarksOf(result);
  const all = stated.some(({ formerId }) => formerId !== undefined) ? stated : deriveFormerIds(stated);
  return [...Map.groupBy(all, familyOf)].filter(([, members]) => members.some(({ formerId }) => formerId !== undefined));
}

/**
 * Replaces the benchmark ids in results of version 0.1 by the ids of the later results, so that the results can be compared. If a
 * family (benchmarks that had the same name, see `familyOf`) has changed its size, its ids are ambiguous and are not replaced.
 * @param onNote receives a sentence for each id that is replaced or ambiguous, once
 */
export function withCurrentIds<T extends Result | { readonly schema: 'foreign' }>(
  results: readonly T[],
  onNote: (note: string) => void,
): T[] {
  const later = results
    .flatMap((each): Result[] => (each.schema === 'foreign' || hasFormerIds(each) ? [] : [each]))
    .sort((a, b) => Date.parse(a.startedAt) - Date.parse(b.startedAt));
  if (later.length === 0) return [...results];
  const families = Map.groupBy(later.flatMap(changedFamilies), ([family]) => family);
  const notes = new Set<string>();
  const updated = results.map((result): T => {
    if (result.schema === 'foreign' || !hasFormerIds(result)) return result;
    const ids = new Map<string, string>();
    for (const [family, old] of Map.groupBy(benchmarksOf(result), familyOf)) {
      const candidates = families.get(family)?.map(([, members]) => members) ?? [];
      const partnerIn = (members: readonly BenchmarkIds[], stored: string): string | undefined =>
        members.find(({ id, formerId = id }) => formerId === stored)?.id;
      if (candidates.length === 0) continue;
      const same = candidates.find((members) => members.length === old.length && old.every(({ id }) => partnerIn(members, id)));
      for (const { id } of old) {
        const current = same && partnerIn(same, id);
        ids.set(id, current ?? `${id}@0.1`);
        if (current === undefined)
          notes.add(
            `${id} of version 0.1 is not compared, because its new name could be any of ${candidates[0]?.map((each) => each.id).join(', ')}. Record the older commit again with this version`,
          );
        else if (current !== id)
          notes.add(`${id} of version 0.1 is read as ${current}${old.length > 1 ? ', by its order in the file' : ''}`);
      }
    }
    return { ...result, ...renameIn(result, ids) };
  });
  for (const note of notes) onNote(note);
  return updated;
}

export function renameIn(
  result: Result,
  ids: ReadonlyMap<string, string>,
): Pick<Run, 'microbenchmarks'> | Pick<Gate, 'subjects'> {
  const rename = <T extends { readonly id: string }>(each: T): T => {
    const [id, suffix] = splitMetricId(each.id);
    const current = ids.get(id) ?? id;
    return current === id ? each : { ...each, id: `${current}${suffix}`, ...(suffix === '' && { formerId: id }) };
  };
  return result.schema === 'windtunnel-gate'
    ? { subjects: result.subjects.map(rename) }
    : { microbenchmarks: result.microbenchmarks.map(rename) };
}
