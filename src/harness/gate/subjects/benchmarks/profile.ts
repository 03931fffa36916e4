// Profiles a benchmark on both sides, to name the functions that take more time in HEAD.

import { isAbsolute, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Profiler } from 'node:inspector';
import { sum } from '../../../../runtime/sum.ts';
import { findGrownFunctions } from '../../../compare/figures/grown-functions.ts';
import type { GrownFunction } from '../../../result/documents/rows.ts';
import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import type { BenchmarkPair, Side } from './paired-round.ts';
import { BenchmarkProcess } from './benchmark-process.ts';

/** Functions that grew by less than this share of an operation's time are left out. */
const MIN_GROWTH = 0.01;
const MAX_FUNCTIONS = 5;

export interface ProfiledBenchmark {
  /** Functions whose time per operation grew, the largest growth first. */
  readonly grown: readonly GrownFunction[];
  /** Contents of .cpuprofile files. */
  readonly profiles: Readonly<Record<Side, Profiler.Profile>>;
}

/**
 * Profiles both sides and compares their functions.
 * @param medians nanoseconds per operation without the profiler, which slows operations down; profiles are scaled to them
 * @throws BenchmarkProcessError, or the signal's reason
 */
export async function profileBenchmark(
  pair: BenchmarkPair,
  medians: Readonly<Record<Side, number>>,
  surroundings: Surroundings,
): Promise<ProfiledBenchmark> {
  const on = async (side: Side) => {
    await using cleanup = new AsyncDisposableStack();
    const process = new BenchmarkProcess({
      ...surroundings,
      side,
      folder: pair.projects[side],
      checkout: pair.projects.checkout,
    });
    cleanup.defer(() => process.close());
    const { file, name = pair.name, calls } = pair[side];
    await process.ask({ do: 'prepare', file, name, callsOthers: pair.callsOthers }, 'prepared');
    await process.ask({ do: 'warm', calls }, 'warm');
    return await process.ask({ do: 'profile', calls }, 'profiled');
  };
  const [base, head] = [await on('base'), await on('head')];
  const before = timesOf(base.profile, medians.base, pair.projects.base);
  const after = timesOf(head.profile, medians.head, pair.projects.head);
  const grown = findGrownFunctions(before, after, { factor: 1, time: MIN_GROWTH * medians.head })
    .map(({ entry, ...times }) => ({ name: entry.key, ...times }))
    .slice(0, MAX_FUNCTIONS);
  return { grown, profiles: { base: base.profile, head: head.profile } };
}

/** Self time of each function, in nanoseconds per operation. Excludes harness functions. */
function timesOf({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile, median: number, project: string) {
  const names = new Map(nodes.map(({ id, callFrame }) => [id, nameOf(callFrame, project)]));
  const times = new Map<string, number>();
  for (const [at, node] of samples.entries()) {
    const name = names.get(node);
    if (name === undefined) continue;
    times.set(name, (times.get(name) ?? 0) + (timeDeltas[at] ?? 0));
  }
  const whole = sum(times.values());
  return [...times].map(([key, time]) => ({ key, time: (median * time) / whole }));
}

function nameOf({ functionName, url }: Profiler.Profile['nodes'][number]['callFrame'], project: string): string | undefined {
  if (functionName === '(garbage collector)') return functionName;
  if (/^node:(inspector|internal\/process)/.test(url)) return undefined;
  if (url === '' || url.startsWith('node:')) return functionName.startsWith('(') ? undefined : `${functionName} ${url}`.trim();
  // vitest names its modules by their paths.
  const named = url.startsWith('file:') ? fileURLToPath(url) : url;
  const path = isAbsolute(named) ? relative(project, named) : named;
  return path.startsWith('..') ? undefined : `${functionName || '(anonymous)'} ${path}`;
}
