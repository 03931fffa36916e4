// Builds the ids of suites and benchmarks from file names and from the names that users gave them.

import { createHash } from 'node:crypto';

/** Folders whose names say nothing about their benchmarks. */
const PLAIN_FOLDERS = /^(benchmarks?|bench|benches|src|lib|packages|apps|tests?|__.*__)$/;

/** Turns a name into part of an id: 'JSON.parse (small)' becomes 'json-parse-small'. Letters and digits of any script stay. */
export function slugOf(text: string): string {
  const words = text
    .normalize()
    .toLowerCase()
    .match(/[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu);
  return words?.join('-') ?? 'benchmark';
}

/** Prefixes a suite's name with its folders ('core' for packages/core/bench) to avoid clashes. */
export function suiteNameFor(path: string, own?: string): string {
  const parts = path.split('/');
  const file = (parts.pop() as string).replace(/(\.(bench|benchmark))?\.[cm]?[jt]sx?$/, '');
  const name = own ?? slugOf(file);
  const folders = parts
    .filter((part) => !PLAIN_FOLDERS.test(part))
    .map(slugOf)
    .join('-');
  return folders === '' || name === folders || name.startsWith(`${folders}-`) ? name : `${folders}-${name}`;
}

export interface RealName {
  readonly path: readonly string[];
  readonly group?: string | undefined;
}

export interface ListedBenchmark {
  /** The part of the benchmark's id after the suite's name. */
  readonly name: string;
  /** The benchmark's full title, such as 'sorting > Array.sort (50)'. Benchmarks of two commits are paired by this key. */
  readonly key: string;
  /** Number of benchmarks with this title, if there are several. They differ only by their order. */
  readonly twins?: number;
  /** Present if the benchmark has counts: 'only' if it cannot be timed. */
  readonly counts?: 'only' | 'too' | undefined;
  readonly isSized?: boolean | undefined;
  /** Name of the group in which reports rank the benchmark of another runner. */
  readonly rankedIn?: string | undefined;
}

function titleOf({ path, group }: RealName): string {
  return [...(group === undefined ? [] : [group]), ...path].join(' > ');
}

/** Returns a function that gives the benchmarks of a file their keys, in the order of the file. */
export function makeKeys(): (name: RealName) => string {
  const seen = new Map<string, number>();
  return (name) => {
    const title = titleOf(name);
    const count = (seen.get(title) ?? 0) + 1;
    seen.set(title, count);
    return count === 1 ? title : `${title}\0${count}`;
  };
}

/** Gives each benchmark a unique name. Titles with the same slug, such as 'a + b' and 'a - b', each get a hash suffix. */
export function nameBenchmarks(all: readonly RealName[]): ListedBenchmark[] {
  const ways = [
    ({ path }: RealName) => slugOf(path.join(' ')),
    (name: RealName) => slugOf(titleOf(name)),
    (name: RealName) => `${slugOf(titleOf(name))}-${createHash('sha256').update(titleOf(name)).digest('hex').slice(0, 6)}`,
  ].map((slug) => ({ slug, users: Map.groupBy(all, slug) }));
  const twins = Map.groupBy(all, titleOf);
  const keyOf = makeKeys();
  return all.map((each) => {
    const same = twins.get(titleOf(each)) ?? [];
    const slug = ways.find((way) => way.users.get(way.slug(each))?.length === same.length)?.slug(each) ?? slugOf(titleOf(each));
    const at = same.indexOf(each);
    return { name: at === 0 ? slug : `${slug}-no-${at + 1}`, key: keyOf(each), ...(same.length > 1 && { twins: same.length }) };
  });
}
