// In a project with many benchmark files, listing and trying all of them takes minutes before the first round. So the gate first
// judges the few files that a change is most likely to slow down. A regression there is its verdict. Any other outcome is dropped.

import { EXIT, ExpectedError } from '../../runtime/exit-code.ts';
import { plural } from '../../runtime/numbers.ts';
import { suiteFiles } from '../benchmarks/micro/discover.ts';
import type { GateOutcome, PreparedGate } from './prepared-gate.ts';
import { findLikelyFiles } from './subjects/benchmarks/likely-files.ts';
import { measuresAll } from './subjects/subject-group.ts';
import { compareTrackedFiles } from './trees/tracked-files.ts';

/** Fewer files are listed and tried in about a minute. */
const MIN_FILES = 30;

/** Enough for a few files on a busy machine. A look usually ends much earlier, when all its benchmarks have a verdict. */
const MAX_LOOK_MS = 300_000;

/** Share of --budget that the first look may take. */
const LOOK_SHARE = 0.5;

/** @param judge measures and judges the benchmarks of `patterns` */
export async function judgeLikelyFirst(
  prepared: PreparedGate,
  judge: (prepared: PreparedGate) => Promise<GateOutcome>,
): Promise<GateOutcome> {
  const { trees, clock, signal, budgetMs } = prepared;
  const isNarrowed = (prepared.filter ?? prepared.timed ?? prepared.shard ?? prepared.valgrind) !== undefined;
  const hasOthers = prepared.scenarios.length + (prepared.commands?.length ?? 0) > 0;
  if (isNarrowed || hasOthers || measuresAll(prepared)) return judge(prepared);
  const files = await suiteFiles(trees.head.project, prepared.patterns);
  if (files.length < MIN_FILES) return judge(prepared);
  const folders = { base: trees.base.folder, head: trees.head.folder };
  const { changed } = await compareTrackedFiles(folders.base, folders.head, signal);
  const likely = findLikelyFiles(trees.head.project, files, changed, folders);
  if (likely.length === 0) return judge(prepared);

  const startMs = clock.now();
  const lookMs = Math.min(MAX_LOOK_MS, LOOK_SHARE * (budgetMs ?? Infinity));
  const look = await lookAt(likely, { ...prepared, budgetMs: lookMs }, judge);
  if (look?.gate.exit.code !== EXIT.regression) {
    const spentMs = Math.min(lookMs, clock.now() - startMs);
    return judge({ ...prepared, budgetMs: budgetMs === undefined ? undefined : budgetMs - spentMs });
  }
  // These lists would be wrong, because the other files may use their entries.
  const { unreached: _functions, unmatched: _entries, ...gate } = look.gate;
  const rest = {
    file: plural(files.length - likely.length, 'other benchmark file'),
    reason: 'the gate fails whatever they would show; --all measures them too',
  };
  return { ...look, gate: { ...gate, unused: [], skipped: [...(gate.skipped ?? []), rest] } };
}

/** Resolves with undefined if the files cannot be judged by themselves, as when they have no benchmark. */
async function lookAt(
  patterns: readonly string[],
  prepared: PreparedGate,
  judge: (prepared: PreparedGate) => Promise<GateOutcome>,
): Promise<GateOutcome | undefined> {
  await using cleanup = new AsyncDisposableStack();
  try {
    return await judge({ ...prepared, patterns, cleanup, onNote() {} });
  } catch (error) {
    if (error instanceof ExpectedError) return undefined;
    throw error;
  }
}
