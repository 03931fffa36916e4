// Lists the benchmarks that both commits (BASE and HEAD) have, and prepares each before its first round.

import { readFile } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { awaitAll } from '../../../../runtime/wait.ts';
import { benchmarkFiles, type Skipped } from '../../../benchmarks/micro/discover.ts';
import { kindOf } from '../../../benchmarks/micro/file-kind.ts';
import { isExcludedBy } from '../../../benchmarks/micro/filter.ts';
import type { BrokenSuite } from '../../../result/documents/gate.ts';
import { IdleError, type Surroundings } from '../../../compare/rounds/experiment.ts';
import { type BenchmarkPair, type BenchmarkSide, placeOfSide, type Projects, type Side } from './paired-round.ts';
import { BenchmarkProcessError, BenchmarkProcess } from './benchmark-process.ts';
import { type BenchmarkReply, SLOW_CALL_MS } from './benchmark-protocol.ts';
import type { Injection } from './injection.ts';
import { readOptionalFile } from '../../trees/manifests.ts';
import { type FoundBenchmark, pairBenchmarks, type Renaming } from './pairing.ts';

export interface CommonBenchmark {
  readonly id: string;
  /** File that defines the benchmark on each side, relative to the project. */
  readonly files: Readonly<Record<Side, string>>;
  /** Name by which each side's file knows the benchmark. The id may be a short form of it. */
  readonly names?: Readonly<Record<Side, string>>;
  /** Whether the benchmark's file differs between BASE and HEAD, so that the two may measure different operations. */
  readonly edited: boolean;
  /** Whether either side has counts. */
  readonly hasCounts?: true;
  /** Whether either side has nothing to time. */
  readonly isCountOnly?: true;
  /** Whether either side is of the kind 'sized'. */
  readonly isSized?: true;
}

export interface BenchmarkList {
  readonly both: readonly CommonBenchmark[];
  /** Number of benchmarks that BASE has in the suites that the filter allows. A renamed one may not match the filter itself. */
  readonly inBase: number;
  /** Ids of HEAD's benchmarks that were listed, but do not match the filter. */
  readonly unselected: readonly string[];
  readonly added: readonly string[];
  readonly removed: readonly string[];
  readonly broken: readonly BrokenSuite[];
  /** Files and entries that look like benchmarks but are not compared. They do not fail the gate. */
  readonly skipped: readonly Skipped[];
}

export interface Selection {
  /** Globs of benchmark files; undefined selects the usual ones. */
  readonly patterns?: readonly string[] | undefined;
  /** Text that 'suite/name' must contain; undefined selects all. */
  readonly filter?: string | undefined;
  readonly renamings?: readonly Renaming[] | undefined;
}

/**
 * Lists the benchmarks of both trees and pairs them.
 * @throws the signal's reason
 */
export async function listBenchmarks(
  projects: Projects,
  { patterns, filter = '', renamings = [] }: Selection,
  surroundings: Surroundings,
): Promise<BenchmarkList> {
  const [base, head] = await awaitAll([
    // If benchmarks were renamed, list all benchmarks of BASE: the filter matches HEAD's names, and BASE may use other names.
    listSide('base', projects, { patterns, filter: renamings.length === 0 ? filter : '' }, surroundings),
    listSide('head', projects, { patterns, filter }, surroundings),
  ]);
  const isWanted = (each: FoundBenchmark) => each.id.includes(filter);
  const pairs = pairBenchmarks(base.found, head.found, renamings);
  const both: CommonBenchmark[] = [];
  const skipped = [...head.skipped];
  for (const after of head.found.filter(isWanted)) {
    const before = pairs.get(after);
    if (before === undefined) continue;
    const texts = await Promise.all([readFile(join(projects.base, before.file)), readFile(join(projects.head, after.file))]);
    const edited = !texts[0].equals(texts[1]);
    const isUnclear = (before.twins ?? after.twins) !== undefined && (edited || before.twins !== after.twins);
    if (isUnclear)
      skipped.push({
        file: after.file,
        reason: `${after.id} has the name of another benchmark, so it cannot be paired: rename one of them`,
      });
    else
      both.push({
        id: after.id,
        files: { base: before.file, head: after.file },
        names: { base: before.key, head: after.key },
        edited,
        ...((before.counts ?? after.counts) && { hasCounts: true }),
        ...([before.counts, after.counts].includes('only') && { isCountOnly: true }),
        ...((before.isSized ?? after.isSized) && { isSized: true, isCountOnly: true }),
      });
  }
  // If one commit cannot load a file, the benchmarks that the other commit has in that file are not reported as added or removed.
  const paired = new Set([...pairs].flat());
  const missing = (one: SideList, other: SideList) =>
    one.found.flatMap((each) =>
      paired.has(each) || !isWanted(each) || other.broken.some(({ file }) => file === each.file) ? [] : [each.id],
    );
  const wanted = [...base.found, ...head.found].filter(isWanted);
  const broken: BrokenSuite[] = [];
  for (const each of [...base.broken, ...head.broken]) {
    const { side, file, error } = each;
    if ([base, head].every((list) => needsBrowser(file, list))) {
      if (side === 'head') skipped.push({ file, reason: 'it needs a browser in both commits' });
      continue;
    }
    const isExcluded = wanted.length > 0 && isExcludedBy(filter, file) && !wanted.some((found) => found.file === file);
    if (!isExcluded) broken.push(side === 'base' && (await isUnchanged(file, projects)) ? { ...each, unchanged: true } : each);
    else if (side === 'head') skipped.push({ file, reason: `the filter excludes it, and it is broken: ${error}` });
  }
  return {
    both,
    inBase: base.found.length,
    unselected: head.found.filter((each) => !isWanted(each)).map(({ id }) => id),
    added: missing(head, base),
    removed: missing(base, head),
    broken,
    skipped,
  };
}

/** A folder of benchmarks may have the script of a page. A file whose name marks it as a benchmark must load. */
function needsBrowser(file: string, { broken }: SideList): boolean {
  const error = broken.find((each) => each.file === file)?.error ?? '';
  return !/\.bench(mark)?\./.test(file) && /: (document|window) is not defined$/.test(error);
}

async function isUnchanged(file: string, projects: Projects): Promise<boolean> {
  const [before, after] = await Promise.all([
    readOptionalFile(join(projects.base, file)),
    readOptionalFile(join(projects.head, file)),
  ]);
  return before === after;
}

interface SideList {
  readonly found: readonly FoundBenchmark[];
  readonly broken: readonly BrokenSuite[];
  readonly skipped: readonly Skipped[];
}

/**
 * Lists one side's benchmarks. The files are loaded in one process. If a file makes that process crash or hang, a new process
 * takes over.
 */
export async function listSide(
  side: Side,
  projects: Projects,
  { patterns, filter = '' }: Selection,
  { clock, signal }: Surroundings,
): Promise<SideList> {
  const found = new Map<string, FoundBenchmark>();
  const broken: BrokenSuite[] = [];
  const files = await benchmarkFiles(projects[side], patterns, projects.checkout);
  const [waiting, skipped] = [[...files.files], [...files.skipped]];
  while (waiting.length > 0) {
    await using cleanup = new AsyncDisposableStack();
    const process = new BenchmarkProcess({ ...placeOfSide(projects, side), core: undefined, clock, signal });
    cleanup.defer(() => process.close());
    for (let isReusable = true; isReusable && process.isAlive && waiting.length > 0;) {
      const file = known(waiting.shift(), 'one is waiting');
      isReusable = false;
      try {
        const { listing } = await process.ask({ do: 'list', file, filter }, 'listed');
        const { suite } = listing;
        isReusable = listing.isReusable;
        skipped.push(...listing.notes.map((reason) => ({ file, reason: reason.replaceAll(join(projects[side], sep), '') })));
        for (const each of listing.benchmarks) {
          const id = `${suite}/${each.name}`;
          const other = found.get(id);
          if (other === undefined) found.set(id, { ...each, id, suite, file });
          else if (id.includes(filter)) broken.push({ side, file, error: `'${id}' is in ${other.file} too` });
        }
      } catch (error) {
        if (!(error instanceof BenchmarkProcessError)) throw error;
        broken.push({ side, file, error: problemOf(error, file, projects[side]) });
      }
    }
  }
  return { found: [...found.values()], broken, skipped };
}

/** Formats a load error: adds the file's name, and removes the path of the temporary tree, which will be deleted. */
function problemOf({ message }: BenchmarkProcessError, file: string, project: string): string {
  const said = message.replaceAll(join(project, sep), '').replace(/^in (base|head): /, '');
  const isBuilt = /Cannot find (module|package) '.*\b(dist|build|lib|out)\//.test(said);
  const advice = isBuilt ? "; if a build makes that, add --prepare 'npm run build'" : '';
  return `${said.startsWith(file) ? '' : `${file}: `}${said}${advice}`;
}

export interface PreparedBenchmark {
  readonly pair: BenchmarkPair;
  /** Whether the benchmark returns promises in BASE or in HEAD, or is too slow to find that out and to count its instructions. */
  readonly isAsync: boolean;
  /** Estimated share of BASE's time that goes to vitest's wrappers around imports, from 0 to 1. */
  readonly importShare: number;
}

/**
 * BASE and HEAD get the same number of calls per sample, unless a call takes this many times as long on one side as on the other.
 * Equal numbers matter because the first calls of a sample cost more than the others: with a third of the calls, the same code of
 * one benchmark differed by 5 %.
 */
const MUCH_LONGER = 50;

/** BASE and HEAD count as equally fast if their times per call are within this factor. */
const ALIKE = 1.5;

/**
 * Prepares a benchmark in BASE and HEAD: finds the calls per sample, and calibrates the slowdown that is
 * injected into HEAD, if any.
 * @throws IdleError when neither side does any work; BenchmarkProcessError when a side cannot be measured, or when only HEAD does no work,
 *   which must not count as an improvement
 */
export async function prepareBenchmark(
  benchmark: Pick<CommonBenchmark, 'id' | 'files' | 'names'>,
  projects: Projects,
  injection: Injection | undefined,
  surroundings: Surroundings,
): Promise<PreparedBenchmark> {
  try {
    return await preparePair({ ...benchmark, callsOthers: false }, projects, injection, surroundings);
  } catch (error) {
    const isSuite = kindOf(join(projects.head, benchmark.files.head)).is === 'suite';
    if (isSuite || !(error instanceof BenchmarkProcessError)) throw error;
    return preparePair({ ...benchmark, callsOthers: true }, projects, injection, surroundings);
  }
}

async function preparePair(
  { id, files, names, callsOthers }: Pick<CommonBenchmark, 'id' | 'files' | 'names'> & { readonly callsOthers: boolean },
  projects: Projects,
  injection: Injection | undefined,
  surroundings: Surroundings,
): Promise<PreparedBenchmark> {
  const name = id.slice(id.indexOf('/') + 1);
  const { core, spareCore } = surroundings;
  await using cleanup = new AsyncDisposableStack();
  const begin = async (side: Side, on: number | undefined) => {
    const process = new BenchmarkProcess({ ...surroundings, ...placeOfSide(projects, side), core: on });
    cleanup.defer(() => process.close());
    await process.ask({ do: 'prepare', file: files[side], name: names?.[side] ?? name, callsOthers }, 'prepared');
    return { process, own: await process.ask({ do: 'calibrate' }, 'calibrated') };
  };
  const finish = async (side: Side, process: BenchmarkProcess, { calls, sampleMs }: Size) => {
    const isSlow = sampleMs / calls >= SLOW_CALL_MS;
    const work: Work = isSlow
      ? { is: 'checked-work', nanoseconds: (1e6 * sampleMs) / calls, isAsync: true }
      : await process.ask({ do: 'check-work', calls }, 'checked-work');
    const measured: BenchmarkSide = { file: files[side], name: names?.[side], calls, sampleMs };
    if (side === 'base' || injection === undefined) return { work, side: measured };
    const { units } = await process.ask({ do: 'calibrate-injection', calls, injection }, 'calibrated-injection');
    return { work, side: { ...measured, injected: { injection, units } } };
  };
  // The sides prepare in parallel if each has a core. If both fail, BASE's error is thrown.
  const [first, second] = await both(begin('base', core), () => begin('head', spareCore ?? core), spareCore !== undefined);
  const size = sizeBeside(first.own, second.own);
  const [base, head] = await both(
    finish('base', first.process, first.own),
    () => finish('head', second.process, size),
    spareCore !== undefined,
  );
  requireWork(base.work, head.work);
  const imports = await first.process.ask({ do: 'time-imports', calls: base.side.calls }, 'timed-imports');
  return {
    pair: { projects, name, callsOthers, base: base.side, head: head.side },
    isAsync: base.work.isAsync || head.work.isAsync,
    importShare: Math.min(1, imports.nanoseconds / base.work.nanoseconds),
  };
}

type Work = Extract<BenchmarkReply, { is: 'checked-work' }>;

function requireWork(base: Work, head: Work): void {
  if (head.doubt === undefined) return;
  if (base.doubt !== undefined || areWithin(ALIKE, base.nanoseconds, head.nanoseconds))
    throw new IdleError(
      'the benchmark takes no time in either commit: its work may have been optimised away. Return its result from the function',
    );
  throw new BenchmarkProcessError(`in head: ${head.doubt}`);
}

/**
 * Runs two tasks, in parallel if `atOnce` is set. In parallel, it always waits until both have ended. If both fail, it throws the
 * error of `first`.
 */
export async function both<A, B>(first: Promise<A>, second: () => Promise<B>, atOnce: boolean): Promise<[A, B]> {
  return atOnce ? awaitAll([first, second()]) : [await first, await second()];
}

export type Size = Pick<BenchmarkSide, 'calls' | 'sampleMs'>;

/** Returns the sample size for one side: the other side's number of calls, unless a call takes much longer on either side. */
export function sizeBeside(other: Size, own: Size): Size {
  const callMs = own.sampleMs / own.calls;
  return areWithin(MUCH_LONGER, callMs, other.sampleMs / other.calls)
    ? { calls: other.calls, sampleMs: other.calls * callMs }
    : own;
}

function areWithin(factor: number, one: number, other: number): boolean {
  return Math.abs(Math.log(one / other)) < Math.log(factor);
}
