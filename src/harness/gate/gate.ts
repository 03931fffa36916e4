// Runs a gate: prepares both trees, measures rounds, judges them, applies accepted slowdowns and chooses the exit code.

import { join } from 'node:path';
import { known } from '../../runtime/assert.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { Random } from '../../runtime/random.ts';
import { sum } from '../../runtime/sum.ts';
import { LOOKS } from '../compare/rounds/gate-rule.ts';
import { requireValgrind } from '../benchmarks/micro/instructions/count.ts';
import { type Gate, GATE_VERSION } from '../result/documents/gate.ts';
import { type Acceptance, type GateRow, isMeasured } from '../result/documents/rows.ts';
import { captureEnvironment } from '../result/environment.ts';
import { resultId } from '../result/storage/files.ts';
import { judgeLikelyFirst } from './first-look.ts';
import { makeGateFolder } from './gate-folder.ts';
import type { GateOptions } from './gate-options.ts';
import { concludeGate, findOpenFigures, type GateRules, hasFailed, hasRegression } from './gate-verdict.ts';
import { accept, readAccepted } from './lists/accepted.ts';
import { selectEntries } from './lists/entries-in-force.ts';
import type { GateLists } from './lists/listed-ids.ts';
import { ignoreSmallChanges } from './lists/min-change.ts';
import { readThresholds } from './lists/thresholds.ts';
import type { GateOutcome, PreparedGate } from './prepared-gate.ts';
import { pinnableCores } from './subjects/cores.ts';
import { subjectsOf } from '../compare/rounds/judge-series.ts';
import { playRounds, RERUN_SHARE, type Series } from '../compare/rounds/play-rounds.ts';
import { isPrimary } from '../compare/rounds/round-needs.ts';
import { BenchmarkProcessError } from './subjects/benchmarks/benchmark-process.ts';
import { listBenchmarkSubjects } from './subjects/benchmarks/benchmark-subjects.ts';
import { noBenchmarkText, requireBenchmarkFiles } from './subjects/benchmarks/missing-benchmarks.ts';
import { readRenamings } from './subjects/benchmarks/pairing.ts';
import { listCommandSubjects } from './subjects/commands/command-subjects.ts';
import { listScenarioSubjects } from './subjects/scenarios/scenario-subjects.ts';
import {
  type GateContext,
  measuresAll,
  type SubjectGroup,
  type SubjectKind,
  type SubjectListing,
} from './subjects/subject-group.ts';
import { mayLackBase } from './trees/base-entry.ts';
import { findCommits } from './trees/commits.ts';
import { withCopyIfNeeded } from '../systems/sandbox/copy-needs.ts';
import { prepareTrees, type Tree, type Trees } from './trees/trees.ts';
import { askAbout, type MeasuredGate } from '../verdict/gate-questions.ts';

const SUBJECT_KINDS: readonly SubjectKind[] = [listBenchmarkSubjects, listCommandSubjects, listScenarioSubjects];

const MIN_BUDGET_MS = 600_000;

/** Returns a time budget in ms that suffices for all rounds. In one run, 65 benchmarks needed 21 of their 54 minutes. */
export function budgetFor(costs: readonly SubjectGroup['cost'][]): number {
  const { rounds } = known(LOOKS.at(-1), 'there is a last look');
  const assumedMs = (rounds * sum(costs, ({ roundMs = 0 }) => roundMs)) / (1 - RERUN_SHARE);
  return Math.max(MIN_BUDGET_MS, assumedMs) + sum(costs, ({ totalMs = 0, spentMs = 0 }) => totalMs + spentMs);
}

/**
 * Runs the gate.
 * @param cleanup stops all processes and removes both trees. Dispose it after the result is saved
 * @throws TreeError, BenchmarkProcessError or ResultError when the gate cannot start
 */
export async function runGate(options: GateOptions, cleanup: AsyncDisposableStack): Promise<GateOutcome> {
  const startedWallMs = options.clock.wallTime();
  const startMs = options.clock.now();
  try {
    return await prepareAndJudge({ ...options, startMs, startedWallMs }, cleanup);
  } catch (error) {
    if (!options.signal.aborted) throw error;
    return describeUnmeasured({ ...options, startMs, startedWallMs });
  }
}

type StartedGate = GateOptions & Pick<PreparedGate, 'startMs' | 'startedWallMs'>;

/** Returns the result of a gate that was interrupted before it had a measurement. @throws TreeError if a commit is unknown */
async function describeUnmeasured(options: StartedGate): Promise<GateOutcome> {
  const { clock, checkout, base, head } = options;
  const commits = await findCommits(checkout, base, head ?? 'HEAD', clock);
  const environment = await captureEnvironment(clock, { folder: checkout });
  const gate = concludeGate({
    ...describeHeading(options, environment),
    base: sideOf({ commit: commits.base, dirty: false }, base),
    head: sideOf({ commit: commits.head, dirty: head === undefined && environment.git?.dirty === true }, head),
    seed: options.seed,
    budgetSeconds: (options.budgetMs ?? MIN_BUDGET_MS) / 1_000,
    setUpSeconds: (clock.now() - options.startMs) / 1_000,
    pinnedTo: [],
    ...(options.shard && { shard: options.shard }),
    subjects: [],
    counts: [],
    added: [],
    removed: [],
    broken: [],
    unused: [],
  });
  return { gate, profiles: new Map() };
}

type GateHeading = Pick<
  Gate,
  'schema' | 'schemaVersion' | 'id' | 'status' | 'startedAt' | 'finishedAt' | 'command' | 'environment'
>;

function describeHeading({ clock, signal, command, startedWallMs }: StartedGate, environment: Gate['environment']): GateHeading {
  return {
    schema: 'windtunnel-gate',
    schemaVersion: GATE_VERSION,
    id: `${resultId(startedWallMs, environment.git)}-gate`,
    status: signal.aborted ? 'interrupted' : 'complete',
    startedAt: new Date(startedWallMs).toISOString(),
    finishedAt: new Date(clock.wallTime()).toISOString(),
    command: [...command],
    environment,
  };
}

async function prepareAndJudge(options: StartedGate, cleanup: AsyncDisposableStack): Promise<GateOutcome> {
  const { clock, onProgress, startMs, search } = options;
  const valgrind = options.instructions === true ? await requireValgrind() : undefined;
  const entries = await readAccepted(options.acceptedPath, options.isAcceptedNamed);
  const renamings = await readRenamings(join(options.checkout, 'results', 'renamed.json'));
  const thresholds = await readThresholds(options.thresholdsPath);
  const folder = await makeGateFolder(cleanup);
  const onStep = (step: string) => onProgress({ step, elapsedMs: clock.now() - startMs, remainingMs: undefined });
  const hasOthers = options.scenarios.length + (options.commands?.length ?? 0) > 0;
  const beforeInstall = async (checkedOut: Trees): Promise<void> => {
    for (const tree of [checkedOut.base, checkedOut.head]) await search?.editTree(tree);
    if (!hasOthers) await requireBenchmarkFiles(checkedOut, options);
  };
  const excusesBase = async (checkedOut: Trees) =>
    mayLackBase(await selectEntries(entries, options.acceptedPath, checkedOut, clock));
  const trees = await prepareTrees(
    { ...options, folder, onStep, beforeInstall, excusesBase, installs: search?.installs },
    cleanup,
  );
  const { acceptances, gaps, lapsed, warnings } = await selectEntries(entries, options.acceptedPath, trees, clock);
  const environment = await captureEnvironment(clock, { folder: trees.head.folder });
  const cores = pinnableCores();
  const lists = { acceptances: search === undefined ? acceptances : [], thresholds };
  const found = { trees, folder, gaps, renamings, valgrind, cores, lists, lapsed, warnings, environment };
  let systems: AsyncDisposableStack | undefined;
  const judge = async (): Promise<GateOutcome> => {
    await systems?.disposeAsync();
    systems = cleanup.use(new AsyncDisposableStack());
    return judgeLikelyFirst({ ...options, ...found, cleanup: systems, onStep }, judgeTrees);
  };
  // An application may meet the limits of an overlay only at a request.
  return withCopyIfNeeded(judge, (outcome, wasStepRepeated) => {
    if (options.signal.aborted || wasStepRepeated) return false;
    return outcome.status === 'rejected' || outcome.value.gate.exit.code !== EXIT.passed;
  });
}

/** Measures and judges two trees that are ready. Rejects like `runGate`, and with the signal's reason before the first round. */
export async function judgeTrees(prepared: PreparedGate): Promise<GateOutcome> {
  const { lists, lapsed, environment, startMs, ...options } = prepared;
  const { clock, seed, shard, trees, gaps, cores } = options;
  const random = new Random(seed).fork('gate');
  const profiles: GateContext['profiles'] = new Map();
  const context = { ...options, random, profiles };
  const { listings, acceptances } = await listSubjects(context, lists);
  const skipped = listings.flatMap((each) => each.skipped ?? []);
  const groups: SubjectGroup[] = [];
  for (const listing of listings) groups.push(await listing.prepare());
  const budgetMs = options.budgetMs ?? budgetFor(groups.map(({ cost }) => cost));
  const spentMs = sum(groups, ({ cost }) => cost.spentMs ?? 0);
  const setUpSeconds = (clock.now() - startMs - spentMs) / 1_000;
  const rules = { acceptances, gaps, minChange: options.minChange, strict: options.strict };
  const planned = groups
    .flatMap(({ experiments }) => experiments)
    .flatMap(({ metrics }) => metrics.filter(isPrimary).map(askAbout));
  const { series, ...measured } = await measure(groups, rules, budgetMs - spentMs, context);
  const warnings = [...(trees.isolation?.warnings ?? []), ...(prepared.warnings ?? [])];
  const result: MeasuredGate = {
    ...describeHeading(prepared, environment),
    base: sideOf(trees.base, options.base),
    head: sideOf(trees.head, options.head),
    seed,
    budgetSeconds: budgetMs / 1_000,
    setUpSeconds,
    pinnedTo: [...cores],
    ...(options.injection && { injected: options.injection }),
    ...(shard && { shard }),
    ...ignoreSmallChanges(measured, options.minChange),
    ...(options.minChangeMs !== undefined && { minChangeMs: options.minChangeMs }),
    ...trees.isolation,
    ...(warnings.length > 0 && { warnings }),
    added: listings.flatMap(({ added = [] }) => added),
    removed: listings.flatMap(({ removed = [] }) => removed),
    broken: listings.flatMap(({ broken = [] }) => broken),
    ...(skipped.length > 0 && { skipped }),
    ...(lapsed.length > 0 && { lapsed }),
    unused: findUnused(acceptances, measured, groups, options),
  };
  const isUnpaired = listings.some(({ isInBase }) => isInBase) && !listings.some(({ hasPairs }) => hasPairs);
  const answers = groups.flatMap((group) => group.answers?.() ?? []);
  const metrics = groups
    .flatMap(({ experiments }) => experiments)
    .flatMap((each) => [each.id, ...each.metrics.map(({ id }) => id)]);
  const inUse = { thresholds: lists.thresholds, measured: metrics };
  return { gate: concludeGate(result, { ...rules, ...inUse, planned, answers, isUnpaired }), profiles, series };
}

/** @throws BenchmarkProcessError if there is nothing to measure */
async function listSubjects(context: GateContext, given: GateLists) {
  const listings: SubjectListing[] = [];
  const latestLists = (): GateLists => listings.at(-1)?.lists ?? given;
  for (const list of SUBJECT_KINDS) listings.push(await list(context, latestLists()));
  if (listings.some(({ isEmpty }) => !isEmpty)) return { listings, acceptances: latestLists().acceptances };
  const skipped = listings.flatMap((each) => each.skipped ?? []);
  const unselected = listings.flatMap((each) => each.unselected ?? []);
  throw new BenchmarkProcessError(await noBenchmarkText(context.trees.head.project, skipped, context, unselected));
}

/** Counts, plays the rounds of all groups in turns, and explains what got slower. */
async function measure(
  groups: readonly SubjectGroup[],
  rules: Required<GateRules>,
  budgetMs: number,
  context: GateContext,
): Promise<Pick<Gate, 'subjects' | 'counts'> & { readonly series: readonly Series[] }> {
  const { clock, signal, search } = context;
  const figure = search?.figure;
  const endMs = clock.now() + budgetMs;
  let counted: GateRow[] = [];
  for (const group of groups) counted.push(...((await group.count?.(endMs - clock.now())) ?? []));
  const timed = groups.flatMap(({ experiments }) => experiments).filter((each) => !counted.some(({ id }) => id === each.id));
  const isWanted = (id: string): boolean => figure === undefined || id === figure.id;
  const series = await playRounds(figure?.isTimed === false ? [] : timed, {
    ...context,
    budgetMs: endMs - clock.now(),
    findOpen: (soFar) => findOpenFigures([...counted, ...subjectsOf(soFar, 'the budget')], rules).filter(isWanted),
    isEnough: search?.isEnough,
    isRepeatedElsewhere: search !== undefined,
    isDecided: (soFar) => search === undefined && !measuresAll(context) && hasRegression(subjectsOf(soFar, 'the budget'), rules),
  });
  const judged = subjectsOf(series, signal.aborted ? 'the interruption' : 'the budget');
  const needsOnlyRounds = figure?.isFromRounds === true;
  if (!signal.aborted && !needsOnlyRounds && !hasFailed([...counted, ...judged], rules))
    for (const group of groups) counted = [...((await group.countRest?.(counted, endMs - clock.now())) ?? counted)];
  let subjects: readonly GateRow[] = [...counted, ...judged, ...groups.flatMap(({ unaffected = [] }) => unaffected)];
  for (const group of groups) subjects = subjects.map((subject) => group.annotate?.(subject) ?? subject);
  subjects = subjects.map((subject) => accept(subject, rules.acceptances));
  for (const group of needsOnlyRounds ? [] : groups)
    subjects = subjects.concat(((await group.confirm?.(subjects)) ?? []).map((each) => accept(each, rules.acceptances)));
  // Scenarios go first, so that their systems have stopped when benchmarks are profiled.
  const keepVerdict = (error: unknown): undefined => {
    context.onNote?.(`An error ended the search for causes: ${errorMessage(error)}`);
  };
  const explains = search === undefined || search.purpose === 'explain';
  for (const group of explains ? groups.toReversed() : [])
    subjects = (await group.explain?.(subjects).catch(keepVerdict)) ?? subjects;
  const fields = { subjects: [...subjects], counts: [], series };
  for (const group of groups) Object.assign(fields, group.describe?.(timed));
  return fields;
}

/** A shard reports only the entries that name one of its own metrics, because another shard may use the others. */
function findUnused(
  acceptances: readonly Acceptance[],
  { subjects, counts }: Pick<Gate, 'subjects' | 'counts'>,
  groups: readonly SubjectGroup[],
  { shard }: GateOptions,
): Acceptance[] {
  const used = new Set(subjects.filter(isMeasured).map(({ acceptance }) => acceptance));
  const usedByCounts = new Set(counts.filter(({ accepted }) => accepted).map(({ benchmark, count }) => `${benchmark} ${count}`));
  const metrics = groups.flatMap(({ experiments }) => experiments).flatMap((experiment) => experiment.metrics);
  const ids = new Set([...metrics, ...subjects].map(({ id }) => id));
  return acceptances.filter(
    (each) => !used.has(each) && !usedByCounts.has(each.benchmark) && (shard === undefined || ids.has(each.benchmark)),
  );
}

function sideOf({ commit, dirty }: Pick<Tree, 'commit' | 'dirty'>, ref: string | undefined): Gate['base'] {
  return { ...(ref !== undefined && { ref }), commit, dirty };
}
