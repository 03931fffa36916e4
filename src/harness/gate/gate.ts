// Runs a gate: prepares both trees, measures rounds, judges them, applies accepted slowdowns and chooses the exit code.

import type { Profiler } from 'node:inspector';
import { join } from 'node:path';
import { medianOf } from '../../runtime/median.ts';
import { formatPercent, formatShare } from '../../runtime/numbers.ts';
import { Random } from '../../runtime/random.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { conclude, type CutShort, isHarmless, type Judgement, LOOKS, MIN_CHANGE } from '../benchmarks/compare/gate-rule.ts';
import { known } from '../../runtime/assert.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { ExperimentError, isMemory, type Metric, type Surroundings } from './rounds/experiment.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { sum } from '../../runtime/sum.ts';
import { perOperation } from '../result/documents/comparison.ts';
import { captureEnvironment } from '../result/environment.ts';
import { resultId } from '../result/storage/files.ts';
import { type Gate, GATE_VERSION, type GateRatios, type GateSubject, SERVICE_MEASURES } from '../result/documents/gate.ts';
import { accept, acceptancesBetween, lapsedAcceptances, readAccepted } from './lists/accepted.ts';
import { findUnaffected } from './trees/affected.ts';
import { listCommands } from './subjects/commands/command-experiment.ts';
import { pinnableCores } from './rounds/cores.ts';
import { SIDES } from './subjects/benchmarks/paired-round.ts';
import { BenchmarkExperiment } from './subjects/benchmarks/benchmark-experiment.ts';
import { BenchmarkProcessError } from './subjects/benchmarks/benchmark-process.ts';
import { noBenchmarkText, requireBenchmarkFiles } from './subjects/benchmarks/missing-benchmarks.ts';
import { serveVitest } from '../benchmarks/micro/runners/vitest-servers.ts';
import { listBenchmarks } from './subjects/benchmarks/benchmarks.ts';
import { countSubjects } from './subjects/benchmarks/counted-subjects.ts';
import { requireValgrind } from '../benchmarks/micro/instructions/count.ts';
import { isInShard, type Shard } from './shard.ts';
import { explainSlower } from './subjects/scenarios/explain-slower.ts';
import { makeGateFolder } from './gate-folder.ts';
import { shareHeadSuites } from './subjects/benchmarks/head-suites.ts';
import type { Injection } from './subjects/benchmarks/injection.ts';
import { withListedIds } from './lists/listed-ids.ts';
import { readRenamings } from './subjects/benchmarks/pairing.ts';
import {
  isPrimary,
  judgeAlone,
  judgeMetrics,
  looksWorse,
  type PlayOptions,
  playRounds,
  RERUN_SHARE,
  type Series,
  worseningsOf,
} from './rounds/play-rounds.ts';
import { ScenarioExperiment } from './subjects/scenarios/scenario-experiment.ts';
import { sidesOf } from './subjects/scenarios/scenario-sides.ts';
import { leastChangeFor, readThresholds } from './lists/thresholds.ts';
import { prepareTrees, type Tree, type Trees } from './trees/trees.ts';

/**
 * Assumed time of one round of a benchmark, for the default budget. The measured mean was 830 ms on two cores, but some suites
 * are slower.
 */
const ROUND_MS = 1_400;

/** Time that one run of a scenario takes besides its load: start, warm-up, stop and checks. */
const AROUND_WINDOW_MS = 16_000;

const MIN_BUDGET_MS = 600_000;

/** Returns a time budget in ms that suffices for all rounds. In one run, 65 benchmarks needed 21 of their 54 minutes. */
export function budgetFor(benchmarks: number, scenarios: readonly Pick<ValidScenario, 'totalDurationMs'>[]): number {
  const windowsMs = sum(scenarios, ({ totalDurationMs }) => 2 * (totalDurationMs + AROUND_WINDOW_MS));
  const { rounds } = known(LOOKS.at(-1), 'there is a last look');
  return Math.max(MIN_BUDGET_MS, (rounds * (benchmarks * ROUND_MS + windowsMs)) / (1 - RERUN_SHARE));
}

export interface GateOptions extends Pick<PlayOptions, 'clock' | 'signal' | 'onProgress'> {
  /** How long the gate may measure. Default: `budgetFor`. */
  readonly budgetMs: number | undefined;
  /** Text that 'suite/name' of a benchmark must contain; undefined selects all. */
  readonly filter: string | undefined;
  /** Globs of benchmark files; undefined selects the default globs, and an empty list selects no file. */
  readonly patterns: readonly string[] | undefined;
  readonly scenarios: readonly ValidScenario[];
  /** Length of a scenario's turn of load. Default: chosen by its rate. */
  readonly turnMs?: number | undefined;
  /** Whether every round of a scenario starts both systems anew. Default: only where turns cannot be used. */
  readonly restart?: boolean | undefined;
  /** Shell commands of other benchmark runners. */
  readonly commands?: readonly string[];
  /** Environment variables for HEAD's nodes in scenarios. Used to start nodes with known defects. */
  readonly headEnvironment?: ((node: string) => Readonly<Record<string, string>>) | undefined;
  /** Slowdown injected into every benchmark of HEAD. */
  readonly injection: Injection | undefined;
  readonly checkout: string;
  /** Shell command that runs in both trees before anything is measured. */
  readonly prepare: string | undefined;
  readonly base: string;
  /** The commit to judge. Undefined means the working tree. */
  readonly head: string | undefined;
  readonly seed: number;
  /**
   * Whether every metric with the verdict 'undecided' fails the gate. If false, such a metric passes when its rounds rule out a
   * large slowdown and do not suggest a small one.
   */
  readonly strict: boolean;
  /** Paths of accepted.json and thresholds.json; the files may be missing. */
  readonly acceptedPath: string;
  readonly thresholdsPath: string;
  /** Whether the user gave `acceptedPath`, so that the file must exist. */
  readonly isAcceptedNamed?: boolean;
  /** Whether HEAD's benchmark files are also measured on the code of BASE. */
  readonly shareSuites: boolean;
  readonly profile: boolean;
  /** Whether synchronous benchmarks are judged by their instructions instead of their times. */
  readonly instructions?: boolean | undefined;
  /** Whether to measure also the benchmarks that use no changed file. */
  readonly all?: boolean | undefined;
  /** The part of the benchmarks and scenarios to measure. Default: all. */
  readonly shard?: Shard | undefined;
  readonly command: readonly string[];
  /** Receives notes for the user, such as that accepted.json or thresholds.json uses ids of version 0.1. */
  readonly onNote?: (note: string) => void;
}

export interface GateOutcome {
  readonly gate: Gate;
  readonly profiles: ReadonlyMap<string, Profiler.Profile>;
}

/**
 * Runs the gate. All processes have exited and both trees are removed when the promise settles.
 * @throws TreeError, BenchmarkProcessError, ResultError or AcceptanceError when the gate cannot start, and the signal's reason when it is
 * aborted before the first round
 */
export async function runGate(options: GateOptions): Promise<GateOutcome> {
  const { clock, seed, signal, onProgress, shard } = options;
  const valgrind = options.instructions === true ? await requireValgrind() : undefined;
  const accepted = await readAccepted(options.acceptedPath, options.isAcceptedNamed);
  const renamings = await readRenamings(join(options.checkout, 'results', 'renamed.json'));
  const listedThresholds = await readThresholds(options.thresholdsPath);
  const startedWallMs = clock.wallTime();
  const startMs = clock.now();
  await using cleanup = new AsyncDisposableStack();
  const folder = await makeGateFolder(cleanup);
  const onStep = (step: string) => onProgress({ step, elapsedMs: clock.now() - startMs, remainingMs: undefined });
  const hasOthers = options.scenarios.length + (options.commands?.length ?? 0) > 0;
  const beforeInstall = async (checkedOut: Trees) => (hasOthers ? undefined : requireBenchmarkFiles(checkedOut, options));
  const trees = await prepareTrees({ ...options, folder, onStep, beforeInstall }, cleanup);
  const holding = await acceptancesBetween(accepted, trees.base, trees.head, clock);
  const lapsed = await lapsedAcceptances(accepted, trees.head, clock);
  const listingServers = cleanup.use(new AsyncDisposableStack());
  listingServers.use(serveVitest());
  const environment = await captureEnvironment(clock, { folder: trees.head.folder });
  const cores = pinnableCores();
  const random = new Random(seed).fork('gate');
  const projects = { base: trees.base.project, head: trees.head.project, checkout: trees.checkout };
  if (options.shareSuites) await shareHeadSuites(projects, options.patterns);
  onStep('listing the benchmarks of both');
  const around = { clock, signal, random: random.fork('list'), core: undefined };
  const list = await listBenchmarks(projects, { ...options, renamings }, around);
  await listingServers.disposeAsync();
  const listed = withListedIds({ acceptances: holding, thresholds: listedThresholds }, list.both, (note) =>
    options.onNote?.(note),
  );
  const { thresholds } = listed;
  const isOurs = (id: string) => isInShard(id, shard);
  const commands = await listCommands(options.commands?.filter(isOurs) ?? [], {
    ...options,
    trees,
    folder,
    thresholds,
    renamings,
    onStep,
  });
  const acceptances = listed.acceptances.map((each) => ({
    ...each,
    benchmark: commands.aliases.get(each.benchmark) ?? each.benchmark,
  }));
  const found = [
    list.both,
    list.added,
    list.removed,
    list.broken,
    options.scenarios,
    options.commands?.filter((each) => !isOurs(each)) ?? [],
  ];
  if ([...found, commands.experiments, commands.added, commands.removed, commands.broken].flat().length === 0)
    throw new BenchmarkProcessError(
      await noBenchmarkText(projects.head, [...list.skipped, ...commands.skipped], options, list.unselected),
    );
  const skipped = [...list.skipped, ...commands.skipped].map(({ file, reason }) => ({ file, reason: hideSecrets(reason) }));
  const { injection, headEnvironment } = options;
  const ours = list.both.filter(({ id }) => isOurs(id));
  const unread: string[] = [];
  const onUnread = (files: readonly string[]) => files.forEach((file) => unread.push(file));
  const unaffected = measuresAll(options, trees) ? [] : await findUnaffected(ours, { ...options, trees, onStep, onUnread });
  cleanup.use(serveVitest());
  const benchmarks = ours
    .filter((each) => !unaffected.includes(each))
    .map((each) => new BenchmarkExperiment(each, { projects, injection, leastChange: leastChangeFor(each.id, thresholds) }));
  const scenarios: ScenarioExperiment[] = [];
  const ourScenarios = options.scenarios.filter(({ name }) => isOurs(name));
  const runningSystems = cleanup.use(new AsyncDisposableStack());
  for (const scenario of ourScenarios) {
    const { turnMs, restart, onNote } = options;
    const sides = await sidesOf(scenario, trees);
    scenarios.push(
      runningSystems.use(
        new ScenarioExperiment(scenario, { sides, folder, headEnvironment, thresholds, turnMs, restart, onNote }),
      ),
    );
  }
  const budgetMs = options.budgetMs ?? budgetFor(benchmarks.length, ourScenarios) + commands.budgetMs;
  const setUpSeconds = (clock.now() - startMs) / 1_000;
  const endMs = clock.now() + budgetMs;
  const counted = valgrind === undefined ? [] : await countSubjects(benchmarks, { ...options, budgetMs, random });
  const timed = [...benchmarks, ...commands.experiments, ...scenarios].filter(
    (experiment) => !counted.some(({ id }) => id === experiment.id),
  );
  const series = await playRounds(timed, { ...options, budgetMs: endMs - clock.now(), cores, random });
  await runningSystems.disposeAsync();
  const by = signal.aborted ? 'the interruption' : 'the budget';
  const measured = [...counted, ...subjectsOf(series, benchmarks, by), ...unaffected.map(unaffectedSubject)].map((subject) => {
    const formerId = list.both.find(({ id }) => id === subject.id)?.formerId;
    const importShare = benchmarks.find(({ id }) => id === subject.id)?.importShare ?? 0;
    return accept({ ...doubtIfDiluted(subject, importShare), ...(formerId !== undefined && { formerId }) }, acceptances);
  });
  const judged = await explainSlower(measured, scenarios, { ...around, random: random.fork('growth') }, onStep);
  const { subjects, profiles } = options.profile
    ? await profileSlower(judged, benchmarks, { clock, signal, random, core: cores[0] }, onStep)
    : { subjects: judged, profiles: new Map<string, Profiler.Profile>() };
  const used = new Set(subjects.map(({ acceptance }) => acceptance));
  // A shard (one CI job's part of the gate) reports an entry of accepted.json as unused only if the entry names one of the
  // shard's own metrics. Another shard may use the other entries.
  const metrics = new Set([...benchmarks, ...timed].flatMap((experiment) => experiment.metrics.map(({ id }) => id)));
  const isHere = (metric: string) => shard === undefined || metrics.has(metric) || unaffected.some(({ id }) => id === metric);
  const result: Omit<Gate, 'exit'> = {
    schema: 'windtunnel-gate',
    schemaVersion: GATE_VERSION,
    id: `${resultId(startedWallMs, environment.git)}-gate`,
    status: signal.aborted ? 'interrupted' : 'complete',
    startedAt: new Date(startedWallMs).toISOString(),
    finishedAt: new Date(clock.wallTime()).toISOString(),
    command: options.command.map((arg) => hideSecrets(arg)),
    environment,
    base: sideOf(trees.base, options.base),
    head: sideOf(trees.head, options.head),
    seed,
    budgetSeconds: budgetMs / 1_000,
    setUpSeconds,
    pinnedTo: cores,
    ...(options.injection && { injected: options.injection }),
    ...(shard && { shard }),
    ...(valgrind !== undefined && { counting: { valgrind, timed: timed.map(({ id }) => id) } }),
    ...(scenarios.length > 0 && { scenarios: scenarios.map(({ summary }) => summary) }),
    subjects,
    counts: benchmarks.flatMap(({ counts }) => counts),
    added: [...list.added.filter(isOurs), ...commands.added],
    removed: [...list.removed.filter(isOurs), ...commands.removed],
    broken: [...list.broken, ...commands.broken],
    ...(skipped.length > 0 && { skipped }),
    ...(unread.length > 0 && timed.length === 0 && { unread }),
    ...(lapsed.length > 0 && { lapsed }),
    unused: acceptances.filter((each) => !used.has(each) && isHere(each.benchmark)),
  };
  // Ask the whole lists, because a shard may be empty although the other shards compare something.
  const hadBenchmarks = list.inBase + commands.inBase > 0 || list.broken.some(({ side }) => side === 'base');
  return { gate: { ...result, exit: gateExit(result, options.strict, hadBenchmarks && list.both.length === 0) }, profiles };
}

/** A gate of a commit against itself, or with an injected slowdown, is a test of the gate. Such a gate must measure. */
function measuresAll(options: GateOptions, { base, head }: Trees): boolean {
  const isSelfTest = base.commit === head.commit && (options.base === 'HEAD' || !head.dirty);
  return options.all === true || options.injection !== undefined || isSelfTest;
}

/** The verdict is 'same', so that programs that read the verdicts of earlier versions need not know another one. */
function unaffectedSubject({ id }: { readonly id: string }): GateSubject {
  const first = { rounds: [], judged: 0, pSlower: 1, pFaster: 1 };
  return {
    kind: 'microbenchmark',
    id,
    measure: 'time',
    unit: 'ns',
    better: 'lower',
    verdict: 'same',
    unaffected: true,
    first,
    seconds: 0,
  };
}

/** From this share of vitest's wrappers around imports on, 'same' says too little about the benchmark's own code. */
const DILUTING_SHARE = 0.2;

/** From this estimated share on, 'same' may hide a slowdown of 20 %. The estimate is low, because real proxies do more work. */
const HIDING_SHARE = 0.5;

/** Withholds the verdict 'same' if much of the time went to vitest, and not to the benchmark's code. */
export function doubtIfDiluted(subject: GateSubject, importShare: number): GateSubject {
  const { harmless, ...rest } = subject;
  if (importShare < DILUTING_SHARE || (subject.verdict !== 'same' && harmless !== true)) return subject;
  return {
    ...rest,
    verdict: 'undecided',
    reason: `about ${formatPercent(importShare)} of the time goes to vitest's wrappers around imports, which hides changes: copy imports of mocks and packages into constants`,
    ...(importShare < HIDING_SHARE && { harmless: true }),
  };
}

/** Profiles the benchmarks that got slower, to find the functions that take more time. Profiles are keyed by file name. */
async function profileSlower(
  judged: readonly GateSubject[],
  benchmarks: readonly BenchmarkExperiment[],
  surroundings: Surroundings,
  onStep: (step: string) => void,
) {
  const { signal } = surroundings;
  const profiles = new Map<string, Profiler.Profile>();
  const subjects: GateSubject[] = [];
  for (const subject of judged) {
    const benchmark =
      subject.verdict === 'slower' && subject.measure === 'time' && benchmarks.find(({ id }) => id === subject.id);
    if (!benchmark || signal.aborted) {
      subjects.push(subject);
      continue;
    }
    onStep(`profiling ${subject.id}`);
    const taken = await benchmark
      .profile({ base: subject.base ?? 0, head: subject.head ?? 0 }, surroundings)
      .catch((error: unknown) => withoutProfile(error, signal));
    subjects.push(taken === undefined ? subject : { ...subject, grown: [...taken.grown] });
    for (const side of SIDES)
      if (taken !== undefined) profiles.set(`${subject.id.replace('/', '-')}-${side}.cpuprofile`, taken.profiles[side]);
  }
  return { subjects, profiles };
}

/** Ignores a profiling failure or an abort, so that the benchmark keeps its verdict. Rethrows other errors. */
function withoutProfile(error: unknown, signal: AbortSignal): undefined {
  if (!(error instanceof ExperimentError) && !signal.aborted) throw error;
}

function sideOf({ commit, dirty }: Tree, ref: string | undefined): Gate['base'] {
  return { ...(ref !== undefined && { ref }), commit, dirty };
}

/**
 * Judges all metrics and returns the entries (subjects) of the gate's result. Metrics other than time are listed only if they
 * seem to have changed.
 * @param by what ended the measuring, named for metrics with too few rounds
 */
export function subjectsOf(all: readonly Series[], benchmarks: readonly BenchmarkExperiment[], by: CutShort): GateSubject[] {
  const judgements = judgeMetrics(all.map(({ metric, first }) => ({ metric, worsenings: worseningsOf(metric.better, first) })));
  const subjects = all.flatMap(({ experiment, metric, ...series }): GateSubject[] => {
    const first = known(judgements.get(metric.id), 'each is judged');
    const worsenings = worseningsOf(metric.better, series.first);
    const rerun = series.rerun.length === 0 ? undefined : judgeAlone(metric, worseningsOf(metric.better, series.rerun));
    const { id, measure, unit, better } = metric;
    const decided = verdictOf(series, conclude(first, isMemory(metric) ? first : rerun, by));
    const hasChanged = decided.verdict === 'slower' || decided.verdict === 'faster';
    const mayHaveChanged = decided.verdict === 'undecided' && looksWorse(metric, worsenings);
    const isUnconfirmed = decided.verdict === 'undecided' && first.verdict === 'slower';
    // The rerun of a scenario has new processes. If it shows no slowdown, the first processes differed by chance.
    const isRefuted = experiment.kind === 'scenario' && isUnconfirmed && refutes(metric, series.rerun);
    // A scenario has dozens of further figures, and some of them always look worse by chance. So more evidence is needed.
    const isSuspect = isUnconfirmed ? !isRefuted : mayHaveChanged && measure !== 'tail' && isAlwaysWorse(metric, worsenings);
    const isNews = SERVICE_MEASURES.some((each) => each === measure) ? isSuspect : mayHaveChanged;
    if (measure !== 'time' && !hasChanged && !isNews) return [];
    const hasFewSamples =
      decided.verdict === 'undecided' &&
      metric.fewSamples !== undefined &&
      series.disturbed === undefined &&
      (!isUnconfirmed || isRefuted);
    const benchmark = benchmarks.find((each) => each.id === experiment.id);
    return [
      {
        kind: experiment.kind,
        id,
        measure,
        unit,
        better,
        ...decided,
        ...(decided.verdict === 'undecided' &&
          (first.verdict === 'slower' ? isRefuted : isHarmless(worsenings, metric.leastChange)) && { harmless: true }),
        ...(hasFewSamples && { fewSamples: true, reason: `too few samples: ${metric.fewSamples}` }),
        ...(benchmark?.edited === true && { edited: true }),
        ...(series.violated && { violated: true }),
        ...(series.base.length > 0 && { base: medianOf(series.base), head: medianOf(series.head) }),
        first: ratiosOf(metric, series.first, first),
        ...(rerun && { rerun: ratiosOf(metric, series.rerun, rerun) }),
        ...(benchmark?.calls !== undefined && { callsPerSample: benchmark.calls }),
        seconds: series.seconds,
      },
    ];
  });
  return subjects.filter((subject) => !isRepetition(subject, subjects));
}

function isAlwaysWorse({ leastChange = MIN_CHANGE }: Metric, worsenings: readonly number[]): boolean {
  return worsenings.every((round) => round > leastChange);
}

/** Whether the rounds of a rerun speak against the slowdown that they were to confirm. */
function refutes(metric: Metric, rerun: readonly number[]): boolean {
  const worsenings = worseningsOf(metric.better, rerun);
  if (worsenings.length < known(LOOKS[0], 'there is a first look').rounds) return false;
  return isPrimary(metric) ? isHarmless(worsenings, metric.leastChange) : !looksWorse(metric, worsenings);
}

/**
 * Whether another entry of the result already reports this change. If a benchmark's median changed, a change of its mean or its
 * tail is no news. If a suite uses a different amount of memory once prepared, that also shows in the prepared and retained memory of all
 * its benchmarks.
 */
function isRepetition({ id, measure, verdict }: GateSubject, all: readonly GateSubject[]): boolean {
  const suiteOf = (name: string) => name.split('/', 1)[0];
  const said = all.filter((other) => other.verdict === verdict);
  if (measure === 'mean') return said.some((other) => id === `${other.id} mean`);
  if (measure === 'tail') return said.some((other) => other.id === id.replace(/p95$/, 'p50'));
  const prepared = said.find((other) => other.measure === 'prepared' && suiteOf(other.id) === suiteOf(id));
  return (measure === 'prepared' || measure === 'retained') && prepared !== undefined && prepared.id !== id;
}

/**
 * Returns a metric's verdict and reason. If the metric is undecided because the machine was too busy to measure, the reason says
 * so.
 */
function verdictOf(
  { error, idle, disturbed }: Pick<Series, 'error' | 'idle' | 'disturbed'>,
  concluded: ReturnType<typeof conclude>,
): Pick<GateSubject, 'verdict' | 'reason'> {
  if (error !== undefined) return { verdict: idle ? 'same' : 'failed', reason: hideSecrets(error) };
  return concluded.verdict === 'undecided' && disturbed !== undefined
    ? { ...concluded, reason: hideSecrets(disturbed) }
    : concluded;
}

/** Converts a judgement to HEAD / BASE ratios. The judgement measures how much worse HEAD is, whichever direction is better. */
function ratiosOf(
  { better }: Metric,
  rounds: readonly number[],
  { rounds: looked, estimate, pSlower, pFaster }: Judgement,
): GateRatios {
  const sign = better === 'lower' ? 1 : -1;
  const ends = estimate && [Math.exp(sign * estimate.low), Math.exp(sign * estimate.high)].sort((a, b) => a - b);
  return {
    rounds: [...rounds],
    judged: looked,
    ...(estimate && {
      ratio: Math.exp(sign * estimate.estimate),
      interval: ends as [number, number],
      confidence: estimate.confidence,
    }),
    pSlower,
    pFaster,
  };
}

/** Exit codes, most serious first. A slowdown outranks anything undecided. */
const SERIOUSNESS: readonly number[] = [EXIT.violated, EXIT.interrupted, EXIT.regression, EXIT.error, EXIT.invalid];

/** @param isUnpaired whether BASE has benchmarks, and none of them has a counterpart in HEAD */
export function gateExit(gate: Omit<Gate, 'exit'>, strict: boolean, isUnpaired = false): Gate['exit'] {
  const reasons: { readonly code: number; readonly text: string }[] = [];
  for (const subject of gate.subjects) {
    const { id, verdict, reason, violated, harmless, fewSamples } = subject;
    if (verdict === 'slower') reasons.push({ code: EXIT.regression, text: worseText(subject) });
    if (verdict === 'failed')
      reasons.push({ code: violated === true ? EXIT.violated : EXIT.error, text: `${id} failed ${reason ?? ''}` });
    if (verdict === 'undecided' && (strict || (harmless ?? fewSamples) !== true))
      reasons.push({ code: EXIT.invalid, text: `${id} is undecided${reason === undefined ? '' : `: ${reason}`}` });
  }
  for (const { benchmark, count, base, head, verdict } of gate.counts) {
    if (verdict !== 'more') continue;
    const text = `${benchmark}: ${perOperation(base)} ${count} an operation became ${perOperation(head)}`;
    reasons.push({ code: EXIT.regression, text });
  }
  // A file that only BASE cannot load is no problem if HEAD changed the file: the change counts as its repair.
  const ofHead = new Set(gate.broken.flatMap(({ side, file }) => (side === 'head' ? [file] : [])));
  for (const { side, file, error, unchanged } of gate.broken) {
    if (side === 'head') reasons.push({ code: EXIT.error, text: `not measured: ${error}` });
    else if (unchanged === true && !ofHead.has(file))
      reasons.push({ code: EXIT.invalid, text: `not compared, because BASE cannot run it: ${error}` });
  }
  if (gate.status === 'interrupted') reasons.push({ code: EXIT.interrupted, text: 'interrupted before the end' });
  else if (gate.subjects.length + gate.added.length + gate.broken.length === 0 && gate.shard === undefined)
    reasons.push({ code: EXIT.error, text: 'HEAD has no benchmark any more' });
  else if (isUnpaired && gate.subjects.length === 0 && reasons.length === 0)
    reasons.push({
      code: EXIT.invalid,
      text: 'nothing was compared, because no benchmark runs in both commits: list renamed ones in results/renamed.json',
    });
  reasons.sort((a, b) => SERIOUSNESS.indexOf(a.code) - SERIOUSNESS.indexOf(b.code));
  return { code: reasons[0]?.code ?? EXIT.passed, reasons: reasons.map(({ text }) => text) };
}

/** Describes a regression: 'orders/total is slower: x2.10', 'orders/total allocated: x3.00'. */
function worseText({ id, measure, first, base = 0, head = 0 }: GateSubject): string {
  if (measure === 'failures') return `${id}: ${formatShare(base / 100)} became ${formatShare(head / 100)}`;
  if (measure === 'instructions') return `${id} takes more instructions: x${(first.ratio ?? NaN).toFixed(3)}`;
  return `${id}${measure === 'time' ? ' is slower' : ''}: x${(first.ratio ?? NaN).toFixed(2)}`;
}
