// Microbenchmarks as a kind of subject.

import { formatPercent } from '../../../../runtime/numbers.ts';
import { serveVitest } from '../../../benchmarks/micro/runners/vitest-servers.ts';
import type { Gate } from '../../../result/documents/gate.ts';
import type { GateRow, TimedRow } from '../../../result/documents/rows.ts';
import { measureFreeCores } from '../../../run/plan/free-cores.ts';
import { acceptCount } from '../../lists/accepted.ts';
import type { GateLists } from '../../lists/listed-ids.ts';
import { ignoreSmallChanges } from '../../lists/min-change.ts';
import { leastChangeFor } from '../../lists/thresholds.ts';
import { makeDeadline } from '../../../compare/rounds/deadline.ts';
import { ExperimentError } from '../../../compare/rounds/experiment.ts';
import { hasFailed } from '../../gate-verdict.ts';
import { isInShard } from '../../shard.ts';
import { type ChangeEffects, findEffects, UNKNOWN_EFFECTS } from '../../trees/affected.ts';
import { measuresAll, type GateContext, type SubjectGroup, type SubjectListing } from '../subject-group.ts';
import { compareBenchmarkCounts } from './benchmark-counts.ts';
import { BenchmarkExperiment } from './benchmark-experiment.ts';
import { type BenchmarkList, listBenchmarks } from './benchmarks.ts';
import { countSubjects } from './counted-subjects.ts';
import { shareHeadSuites } from './head-suites.ts';
import { type BenchmarkPair, SIDES } from './paired-round.ts';
import { compareSized } from './sized-subjects.ts';
import { nameBenchmarkRow, withoutValues } from './benchmark-rows.ts';
import { AUTO, checkTimed, chooseTimed, isTimedBy } from './timed-selection.ts';

/**
 * Assumed time of one round of a benchmark, for the default budget. The measured mean was 830 ms on two cores, but some suites
 * are slower.
 */
const ROUND_MS = 1_400;

/** Share of --budget that the trial runs may take. The default budget grows by their time. */
const TRIAL_SHARE = 0.5;

export async function listBenchmarkSubjects(context: GateContext, lists: GateLists): Promise<SubjectListing> {
  const { trees, clock, signal, random, shard } = context;
  await using _servers = serveVitest(context.signal);
  const projects = { base: trees.base.project, head: trees.head.project, checkout: trees.checkout };
  if (context.shareSuites) await shareHeadSuites(projects, context.patterns);
  const listed = context.search?.purpose === 'probe' ? context.search.figure?.listed : undefined;
  if (listed !== undefined)
    return { isEmpty: false, lists, prepare: () => prepareBenchmarks([listed], projects, lists, context) };
  context.onStep('listing the benchmarks of both commits');
  const list = await listBenchmarks(projects, context, { clock, signal, random: random.fork('list'), core: undefined });
  if (context.timed !== undefined) checkTimed(context.timed, list);
  const isOurs = (id: string) => isInShard(id, shard) && id === (context.search?.figure?.benchmark ?? id);
  const ours = list.both.filter(({ id }) => isOurs(id));
  return {
    added: list.added.filter(isOurs),
    removed: list.removed.filter(isOurs),
    broken: [...list.broken],
    skipped: [...list.skipped],
    unselected: list.unselected,
    isEmpty: [list.both, list.added, list.removed, list.broken].flat().length === 0,
    isInBase: list.inBase > 0 || list.broken.some(({ side }) => side === 'base'),
    hasPairs: list.both.length > 0,
    lists,
    prepare: () => prepareBenchmarks(ours, projects, lists, context),
  };
}

async function prepareBenchmarks(
  pairs: BenchmarkList['both'],
  projects: BenchmarkPair['projects'],
  { thresholds, acceptances }: GateLists,
  context: GateContext,
): Promise<SubjectGroup> {
  const { injection, valgrind } = context;
  const counted = await compareBenchmarkCounts(
    pairs.filter(({ hasCounts }) => hasCounts),
    projects,
    context,
  );
  const counts = counted.counts.map((each) => acceptCount(each, acceptances));
  const sound = pairs.filter(({ id }) => !counted.failures.some((each) => each.id === id));
  const timeable = sound.filter(({ isCountOnly }) => !isCountOnly);
  // --timed asks for a quick answer, and no time can undo the rise of a count, or of a figure at the limit.
  const isQuick = context.timed !== undefined;
  const isDecided = isQuick && hasRisen(counts, context.minChange);
  if (isDecided) context.onNote?.('A count has risen, so the benchmarks of --timed are not timed.');
  const candidates = isDecided ? [] : sound.filter((each) => each.isSized ?? isTimedBy(context.timed, each));
  const unread: string[] = [];
  const onUnread = (files: readonly string[]) => files.forEach((file) => unread.push(file));
  const isBrief = context.timed?.includes(AUTO) === true;
  const limitMs = context.budgetMs && TRIAL_SHARE * context.budgetMs;
  // A trial run takes as long as the few rounds of a probe. It would also hide the counts of a benchmark that is not affected.
  const skipsTrials = context.search?.purpose === 'probe' || context.search?.figure?.isTimed === false;
  const effects =
    measuresAll(context) || skipsTrials
      ? UNKNOWN_EFFECTS
      : await findEffects(candidates, { ...context, isBrief, limitMs, onUnread });
  const { unaffected } = effects;
  const affected = candidates.filter((each) => !unaffected.includes(each));
  const fails = (subject: GateRow): boolean => hasFailed([subject], { acceptances, minChange: context.minChange });
  const sized = await compareSized(
    affected.filter(({ isSized }) => isSized),
    { ...context, projects, thresholds, fails },
  );
  const hasWorsened = isQuick && sized.some(fails);
  if (hasWorsened) context.onNote?.('A sized benchmark fails the gate, so the benchmarks of --timed are not timed.');
  const wanted = hasWorsened ? [] : affected.filter(({ isSized }) => !isSized);
  const chosen = await fitToBudget(wanted, effects, context);
  const untimed = timeable.filter((each) => !chosen.includes(each) && !unaffected.includes(each)).map(({ id }) => id);
  // A function may belong to a benchmark that the flags leave out.
  const isWhole = (context.filter ?? context.shard) === undefined && timeable.every((each) => candidates.includes(each));
  context.cleanup.use(serveVitest(context.signal));
  const experiments = chosen.map(
    (each) =>
      new BenchmarkExperiment(each, {
        projects,
        injection,
        leastChange: leastChangeFor(each.id, thresholds),
        trialRatio: effects.ratios.get(each.id),
      }),
  );
  return {
    experiments,
    unaffected: unaffected.map(({ id }) => ({ type: 'skipped', ...nameBenchmarkRow(id), verdict: 'skipped', unaffected: true })),
    cost: { roundMs: experiments.length * ROUND_MS, spentMs: effects.spentMs },
    count: async (budgetMs) => [
      ...counted.failures.map(({ id, reason }) => withoutValues(id, { verdict: 'failed', reason })),
      ...sized,
      ...(valgrind === undefined ? [] : await countSubjects(experiments, { ...context, budgetMs })),
    ],
    annotate(subject) {
      const importShare = experiments.find(({ id }) => id === subject.id)?.importShare ?? 0;
      return doubtIfDiluted(subject, importShare);
    },
    explain: (subjects) => profileSlower(subjects, experiments, context),
    answers: () => counted.gaps,
    describe: (timed) => ({
      ...(valgrind !== undefined && { counting: { valgrind, timed: timed.map(({ id }) => id) } }),
      counts: counts.filter(({ benchmark, verdict }) => verdict !== 'same' || !unaffected.some(({ id }) => id === benchmark)),
      ...(untimed.length > 0 && { untimed }),
      ...(isWhole && effects.unreached.length > 0 && { unreached: [...effects.unreached] }),
      ...(unread.length > 0 && timed.length === 0 && unaffected.length === pairs.length && { unread }),
    }),
  };
}

/** A busy machine times fewer benchmarks with `--timed auto`, because a benchmark with few rounds would stay undecided. */
async function fitToBudget(
  wanted: BenchmarkList['both'],
  effects: ChangeEffects,
  { timed, budgetMs }: GateContext,
): Promise<BenchmarkList['both']> {
  if (timed?.includes(AUTO) !== true || budgetMs === undefined || wanted.length <= 1) return wanted;
  return chooseTimed(wanted, effects, timed, (budgetMs - effects.spentMs) * (await measureFreeCores()));
}

function hasRisen(counts: Gate['counts'], minChange: number | undefined): boolean {
  const judged = ignoreSmallChanges({ subjects: [], counts }, minChange).counts;
  return judged.some(({ verdict, accepted }) => verdict === 'more' && accepted === undefined);
}

/** From this share of vitest's wrappers around imports on, 'same' says too little about the benchmark's own code. */
const DILUTING_SHARE = 0.2;

/** From this estimated share on, 'same' may hide a slowdown of 20 %. The estimate is low, because real proxies do more work. */
const HIDING_SHARE = 0.5;

/** Withholds the verdict 'same' if much of the time went to vitest, and not to the benchmark's code. */
export function doubtIfDiluted(subject: GateRow, importShare: number): GateRow {
  if (subject.type === 'skipped') return subject;
  const { harmless, ...rest } = subject;
  if (importShare < DILUTING_SHARE || (subject.verdict !== 'same' && harmless !== true)) return subject;
  return {
    ...rest,
    verdict: 'undecided',
    reason: `about ${formatPercent(importShare)} of the time goes to vitest's wrappers around imports, which hides changes: copy imports of mocks and packages into constants`,
    ...(importShare < HIDING_SHARE && { harmless: true }),
  };
}

/** Without --cpu-profile, the gate profiles this many benchmarks, for this long in all. Each takes about two seconds. */
const MAX_PROFILED = 3;
const PROFILING_MS = 20_000;

/** Profiles the benchmarks that got slower, to find the functions that take more time. */
async function profileSlower(
  judged: readonly GateRow[],
  benchmarks: readonly BenchmarkExperiment[],
  { clock, signal: interruption, random, cores, profile: isAskedFor, profiles, onStep }: GateContext,
): Promise<GateRow[]> {
  using deadline = makeDeadline(clock, isAskedFor ? Infinity : PROFILING_MS, interruption);
  const { signal } = deadline;
  const surroundings = { clock, signal, random, core: cores[0] };
  const slower = judged
    .filter((row) => row.type === 'timed')
    .filter(({ kind, verdict, measure }) => kind === 'microbenchmark' && verdict === 'slower' && measure === 'time')
    .slice(0, isAskedFor ? undefined : MAX_PROFILED);
  const profiled = new Map<GateRow, TimedRow>();
  for (const subject of slower) {
    const benchmark = benchmarks.find(({ id }) => id === subject.id);
    if (benchmark === undefined || signal.aborted) continue;
    onStep(`profiling ${subject.id}, ${slower.indexOf(subject) + 1} of ${slower.length}`);
    const taken = await benchmark
      .profile({ base: subject.base ?? 0, head: subject.head ?? 0 }, surroundings)
      .catch((error: unknown) => withoutProfile(error, signal));
    if (taken !== undefined) profiled.set(subject, { ...subject, grown: [...taken.grown] });
    for (const side of SIDES)
      if (taken !== undefined && isAskedFor)
        profiles.set(`${subject.id.replace('/', '-')}-${side}.cpuprofile`, JSON.stringify(taken.profiles[side]));
  }
  return judged.map((row) => profiled.get(row) ?? row);
}

/** Ignores a profiling failure or an abort, so that the benchmark keeps its verdict. Rethrows other errors. */
function withoutProfile(error: unknown, signal: AbortSignal): undefined {
  if (!(error instanceof ExperimentError) && !signal.aborted) throw error;
}
