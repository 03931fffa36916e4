// Turns the measurements of one scenario into its entry in run.json.

import { known } from '../../runtime/assert.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { sum } from '../../runtime/sum.ts';
import { answersVerdict, nodesVerdict, operationsLost } from '../check/verdicts.ts';
import type { FaultRecord } from '../faults/scheduling/schedule.ts';
import { withUnseenLoad } from '../faults/proofs/unseen-load.ts';
import { scriptResultOf } from '../load/statistics/thresholds/script-result.ts';
import type { LoadSummary } from '../load/users/running-load.ts';
import type { CallAnalysis } from '../observe/calls/call-analysis.ts';
import { observeCalls } from '../observe/calls/call-threshold.ts';
import type { SystemWatch } from '../systems/watch.ts';
import { UNAVAILABLE_GAP_MS } from '../load/statistics/faults/availability.ts';
import type { FaultFigures } from '../load/statistics/faults/fault-figures.ts';
import { faultRowsOf, headlineOf } from '../load/statistics/figures/headline.ts';
import { loadResults } from '../load/statistics/figures/load-results.ts';
import type { LoadTimes } from '../load/statistics/load-times.ts';
import type { PlannedOperation } from '../workloads/operation.ts';
import type { NetworkRecorder } from '../load/statistics/requests/network-recorder.ts';
import { lengthOf } from '../load/statistics/rates.ts';
import { requestFiguresOf } from '../load/statistics/figures/request-figures.ts';
import type { Recorder } from '../load/statistics/recorder.ts';
import {
  allThresholds,
  evaluateThresholds,
  type Findings,
  type Knee,
  type LiveThresholds,
} from '../load/statistics/thresholds/threshold-verdicts.ts';
import { memberMetrics } from '../observe/metrics/member-charts.ts';
import { figuresOf, type MemberSeries } from '../observe/metrics/member-metrics.ts';
import { resourceFiguresOf } from '../observe/resources/resource-figures.ts';
import type { MemberResources } from '../result/parts/members.ts';
import type { InvalidKind } from '../result/evidence.ts';
import type {
  MemberFailure,
  CheckedOperations,
  CheckResult,
  FaultWindow,
  Instrument,
  LoadResult,
  Saturation,
  ScenarioResult,
  SkippedFault,
  ThresholdResult,
  WarmUp,
} from '../result/schema.ts';
import { withoutSecrets } from '../result/storage/secrets.ts';
import type { LoadSilences, Subject } from '../result/parts/subjects.ts';
import { saturationProblems } from '../load/generators/saturation.ts';
import { type ResponseMedians, steadinessOf } from '../load/generators/steadiness.ts';
import type { PhaseTracker } from '../scenario/phases.ts';
import type { ThresholdTags } from '../scenario/thresholds.ts';
import { secretOptions, isChecked, type ValidScenario } from '../scenario/valid-scenario.ts';
import { variablesOf } from '../scenario/variables.ts';
import { factsOf } from '../systems/registry.ts';
import { withoutOutlasting } from '../verdict/script-reasons.ts';
import { defaultThresholds } from '../verdict/default-thresholds.ts';
import {
  dependsOnTiming,
  findSpoiled,
  judgeGenerators,
  judgeGeneratorsOfScript,
  type LatenessInput,
} from '../verdict/lateness.ts';
import { asRequests } from '../load/statistics/figures/flow-figures.ts';
import { observeDrainTime } from '../observe/ledger/ledger-findings.ts';
import type { ThresholdExpression } from '../options/threshold-expression.ts';
import { listFixedRoutes } from '../result/routes/identify-route.ts';
import { routeKey } from '../observe/calls/call.ts';

/** Everything measured while the load ran. */
export interface Measured {
  /** Reading of the clock when the scenario started, in milliseconds. */
  readonly originMs: number;
  readonly startedWallMs: number;
  readonly durationMs: number;
  /** Path of the file with the recorded metrics of all processes. */
  readonly metricsPath: string;
  /** Notes on metrics that were not recorded, and on iterations that a script had no time for. */
  readonly notes: readonly string[];
  /** Names the members whose every scrape failed. */
  readonly failedScrapes?: readonly string[];
  readonly finalReads: readonly PlannedOperation[];
  readonly loadSummaries: readonly LoadSummary[];
  /** Whether a threshold with abortOnFail ended the run. */
  readonly aborted: boolean;
  /** Report of the warm-up. Undefined if there was no warm-up, or if the run did not try to detect when the warm-up ended. */
  readonly warmUp: WarmUp | undefined;
  readonly medians: ResponseMedians;
  readonly recorder: Recorder;
  readonly network: NetworkRecorder;
  /** The users and the requests of each second. */
  readonly traffic?: Pick<ScenarioResult, 'users' | 'requestTimeline'>;
  readonly subjects: Subject[];
  readonly silences: LoadSilences[];
  readonly tracker: PhaseTracker;
  readonly times: LoadTimes;
  readonly live: LiveThresholds;
  readonly faults: readonly FaultRecord[];
  readonly skippedFaults: readonly SkippedFault[];
  readonly saturation: Saturation | undefined;
  /** Effects of the faults, in the order in which the faults began. */
  readonly figures: readonly FaultFigures[];
  readonly instrument: Instrument;
  /** Reasons why the measurement is invalid. */
  readonly invalid: string[];
  /** A further such reason for each fault without a proof. */
  readonly unproven: readonly string[];
  /** How the generators were late. Whether that makes the run invalid depends on the thresholds. */
  readonly lateness?: Pick<LatenessInput, 'problems' | 'hasUnsent'> & {
    readonly wasDelayed?: boolean;
    readonly keepsHeld?: boolean;
  };
}

export interface ResultParts extends Measured {
  readonly seed: number;
  readonly members: readonly string[];
  readonly watch: SystemWatch;
  readonly checks: CheckResult[];
  readonly casualties: readonly MemberFailure[];
  readonly interrupted: boolean;
  /** Why a generator stopped early. Absent if none did. */
  readonly failure?: string;
  /** Paths relative to the folder of run.json. */
  readonly historyFiles: readonly string[];
  /** Path relative to the folder of run.json. */
  readonly metricsFile: string;
  readonly calls?: CallAnalysis | undefined;
  readonly ledger?: ScenarioResult['ledger'];
  readonly memberSeries?: readonly MemberSeries[];
  readonly resources?: readonly MemberResources[];
}

export function resultOf(scenario: ValidScenario, parts: ResultParts): ScenarioResult {
  const { recorder, tracker, durationMs, saturation, checks } = parts;
  const phases = tracker.windows(durationMs);
  const lost = operationsLost(checks);
  const metrics = memberMetrics(parts.memberSeries ?? [], scenario.thresholds);
  const counted = countedOf(scenario, parts, phases);
  const loads = counted.loads.map((load) => withEnding(load, parts.loadSummaries));
  const { own, thresholds } = judgeThresholds(scenario, parts, phases, loads);
  const { problems = [], hasUnsent = false, wasDelayed = false, keepsHeld = false } = parts.lateness ?? {};
  const failures = recorder.failures();
  const configuration = configurationOf(scenario);
  const spoiled = findSpoiled({ thresholds, failures, configuration, instrument: parts.instrument }, keepsHeld);
  const late =
    scenario.script?.isAlone === true
      ? judgeGeneratorsOfScript(problems, wasDelayed ? spoiled : [])
      : judgeGenerators({ problems, hasUnsent, spoiled, seeksKnee: saturation !== undefined });
  const { invalid, invalidKinds } = listInvalid([
    ['lateness', late.invalid],
    ['other', parts.invalid],
    ['unproven-fault', parts.unproven],
    ['other', saturation === undefined ? [] : saturationProblems(saturation, own)],
  ]);
  const checked = checkedOperations(scenario, recorder);
  const nodes = nodesVerdict(checks);
  const variables = variablesOf(scenario);
  return {
    name: scenario.name,
    description: scenario.description,
    ...systemOf(scenario),
    ...statusOf(parts, own),
    seed: parts.seed,
    ...(variables.length > 0 && { variables }),
    nodes: [...parts.members],
    configuration,
    startedAt: new Date(parts.startedWallMs).toISOString(),
    durationMs,
    phases,
    ...(parts.warmUp && { warmUp: parts.warmUp }),
    steadiness: steadinessOf(scenario.loads, phases, parts.medians),
    ...counted,
    loads,
    subjects: parts.subjects,
    ...(parts.silences.length > 0 && { silences: parts.silences }),
    timeline: recorder.timeline(),
    ...parts.traffic,
    faults: parts.faults.map((fault) => withUnseenLoad(windowOf(fault, parts), factsOf(scenario.system))),
    ...((scenario.nemesis || parts.skippedFaults.length > 0) && { skippedFaults: [...parts.skippedFaults] }),
    ...(parts.casualties.length > 0 && { casualties: [...parts.casualties] }),
    ...(saturation && { saturation }),
    ...(metrics.length > 0 && { memberMetrics: metrics }),
    roles: parts.watch.roles(parts.startedWallMs),
    failures,
    ...(lost !== undefined && { operationsLost: lost }),
    instrument: parts.instrument,
    thresholds,
    ...(scenario.script && { script: scriptResultOf(scenario.script, recorder, own, durationMs) }),
    checks,
    checked,
    invalid,
    invalidKinds,
    ...(late.lateness.length > 0 && { lateness: late.lateness }),
    verdicts: {
      fast: invalid.length > 0 ? 'invalid' : judgeSpeed(thresholds),
      correct: answersVerdict(checks, checked),
      ...(nodes !== undefined && { nodes }),
      // The diagnosis, which runs later, may raise the verdict `explained` above 'partial'.
      explained: 'partial',
      changed: 'unchecked',
    },
    historyFiles: [...parts.historyFiles],
    metricsFile: parts.metricsFile,
  };
}

function listInvalid(groups: readonly (readonly [InvalidKind, readonly string[]])[]): {
  invalid: string[];
  invalidKinds: InvalidKind[];
} {
  return {
    invalid: groups.flatMap(([, texts]) => texts),
    invalidKinds: groups.flatMap(([kind, texts]) => texts.map(() => kind)),
  };
}

/** Returns the counts and histograms. These are also available while the scenario runs. */
function countedOf(
  scenario: ValidScenario,
  { recorder, times, network: ofNetwork }: Pick<Measured, 'recorder' | 'times' | 'network'>,
  phases: ScenarioResult['phases'],
): Pick<
  ScenarioResult,
  | 'totals'
  | 'headline'
  | 'requestHeadline'
  | 'faultRows'
  | 'loads'
  | 'network'
  | 'requests'
  | 'flows'
  | 'operationTimelines'
  | 'statistics'
  | 'steps'
  | 'routes'
  | 'stepFailures'
  | 'ownMetrics'
  | 'streams'
> {
  const network = ofNetwork.results();
  const runningTime = times.during(phases);
  const [ownMetrics, streams] = [
    recorder.samples.ownMetrics(runningTime, scenario.script),
    recorder.samples.streams(runningTime),
  ];
  const faultRows = faultRowsOf(recorder, runningTime, scenario.script !== undefined && scenario.faults.length > 0);
  return {
    totals: recorder.totals(lengthOf({}, runningTime)),
    headline: headlineOf(recorder, times, phases),
    ...(scenario.script && scenario.faults.length > 0 && { requestHeadline: headlineOf(asRequests(recorder), times, phases) }),
    ...(faultRows.length > 0 && { faultRows }),
    loads: loadResults(scenario, recorder, times, phases),
    ...(network.length > 0 && { network }),
    ...requestFiguresOf(recorder, Object.keys(scenario.loads), runningTime, scenario.script?.columns),
    routes: recordRoutes(scenario, recorder),
    statistics: recorder.statistics(),
    ...recorder.operations.result(),
    ...(recorder.steps().length > 0 && { steps: recorder.stepStatistics() }),
    ...(recorder.stepFailures().length > 0 && { stepFailures: recorder.stepFailures().toSorted((a, b) => b.count - a.count) }),
    ...(ownMetrics.length > 0 && { ownMetrics }),
    ...(streams.length > 0 && { streams }),
  };
}

/**
 * Adds the generators' reports on how a load ended. The load's data rows have run out only if they ran out in every generator.
 */
function withEnding(result: LoadResult, summaries: readonly LoadSummary[]): LoadResult {
  const own = summaries.filter(({ name }) => name === result.load);
  const cutOffInPause = sum(own, (each) => each.cutOffInPause);
  const ranOutMs = own.flatMap(({ rowsRanOutAtMs }) => rowsRanOutAtMs ?? []);
  const rowsRanOutAtMs = Math.max(...ranOutMs);
  return {
    ...result,
    ...(cutOffInPause > 0 && { cutOffInPause }),
    ...(ranOutMs.length > 0 && ranOutMs.length === own.length && { rowsRanOutAtMs, endMs: rowsRanOutAtMs }),
  };
}

/**
 * Evaluates the thresholds. In the result, `own` covers the thresholds that the scenario defines, and `thresholds` also includes
 * the default thresholds.
 */
function judgeThresholds(
  scenario: ValidScenario,
  parts: ResultParts,
  phases: ScenarioResult['phases'],
  loads: readonly LoadResult[],
) {
  const { recorder, times, saturation, checks, failure, subjects } = parts;
  const selectPhases = ({ fault }: ThresholdTags): ScenarioResult['phases'] =>
    fault === undefined ? phases : (recorder.byFault.find(fault)?.phases(parts.durationMs) ?? []);
  const findings: Findings = {
    phases,
    test: { durationMs: parts.durationMs, isAlone: scenario.script?.isAlone },
    faults: parts.figures,
    operationsLost: operationsLost(checks),
    drainTime: (expression: ThresholdExpression) => observeDrainTime(parts.ledger, expression),
    calls: observeCalls.bind(undefined, parts.calls?.counted),
    knee: saturation && kneeOf(saturation),
    members: (tags, ...rest) => figuresOf(parts.memberSeries ?? [], selectPhases(tags))(tags, ...rest),
    resources: (metric, tags, expression) =>
      resourceFiguresOf(parts.resources ?? [], selectPhases(tags))(metric, tags, expression),
  };
  const own = evaluateThresholds(allThresholds(scenario), recorder, times.during(phases), findings, parts.live.aborted);
  const isWhole = failure === undefined && !parts.interrupted && !parts.aborted;
  const isAlone = scenario.script?.isAlone === true;
  const judged = isAlone ? withoutOutlasting(loads, subjects) : { loads, subjects };
  const all = [...own, ...defaultThresholds({ ...judged, thresholds: own, saturatedLoad: scenario.saturation?.load, isWhole })];
  // If the run was interrupted or a generator failed, thresholds without data are omitted instead of failed.
  const isCutShort = parts.interrupted || (failure !== undefined && parts.invalid.length > 0);
  const thresholds = isCutShort ? all.filter(({ observed }) => observed !== undefined) : all;
  return { own, thresholds };
}

function statusOf(
  { failure, interrupted, aborted }: ResultParts,
  own: readonly ThresholdResult[],
): Pick<ScenarioResult, 'status' | 'statusReason'> {
  if (failure !== undefined) return { status: 'failed', statusReason: failure };
  if (interrupted) return { status: 'interrupted', statusReason: 'interrupted by the user' };
  if (!aborted) return { status: 'complete' };
  const ending = own.filter(({ aborted }) => aborted).map(({ metric, threshold }) => `${metric} ${threshold}`);
  const reason = ending.length === 0 ? 'the script has ended the run' : `${ending.join(', ')} did not hold, and ends the run`;
  return { status: 'aborted', statusReason: reason };
}

function checkedOperations({ loads }: ValidScenario, recorder: Recorder): CheckedOperations {
  const all = recorder.measured();
  const checked = all.filter(({ load }) => loads[load] !== undefined && isChecked(loads[load].workload));
  const total = (cells: typeof all): number => sum(cells, ({ count }) => count);
  return { operations: total(checked), of: total(all), succeeded: total(checked.filter(({ outcome }) => outcome === 'ok')) };
}

function kneeOf({ outcome, knee = 0 }: Saturation): Knee | undefined {
  if (outcome === 'not-measured') return undefined;
  return { rate: knee, exact: outcome === 'found' || outcome === 'below-first-step' };
}

/** Returns the verdict `fast`. Only a time or a rate with samples proves speed. Few failures or little memory do not. */
export function judgeSpeed(thresholds: readonly ThresholdResult[]): 'passed' | 'failed' | 'unknown' | 'unchecked' {
  if (thresholds.some(({ passed, undecided }) => !passed && undecided !== true)) return 'failed';
  if (thresholds.some(({ undecided }) => undecided)) return 'unknown';
  return thresholds.some((result) => dependsOnTiming(result) && result.unsampled !== true) ? 'passed' : 'unchecked';
}

/** Annotates a violation with its time and with the active or nearest fault. */
export function withFault(
  check: CheckResult,
  faults: readonly Pick<FaultRecord, 'kind' | 'target' | 'startMs' | 'endMs'>[],
): CheckResult {
  const { atMs, reason, explanation, counts } = check;
  if (atMs === undefined) return check;
  const which = (counts['lost'] ?? 0) > 1 ? 'the first ' : '';
  const when = [`${which}${formatDuration(atMs)} after the start`, ...faultWords(atMs, faults)].join(', ');
  if (reason === undefined) return { ...check, reason: when };
  const whole = `${reason}; ${when}`;
  return { ...check, reason: whole, ...(explanation !== undefined && { explanation: explanation.replace(reason, () => whole) }) };
}

function faultWords(atMs: number, faults: Parameters<typeof withFault>[1]): string[] {
  const distance = ({ startMs, endMs }: (typeof faults)[number]) => Math.max(0, startMs - atMs, atMs - endMs);
  const [nearest] = faults.toSorted((a, b) => distance(a) - distance(b));
  if (nearest === undefined) return [];
  const { kind, target, startMs } = nearest;
  const name = `${kind} of ${target}`;
  const away = distance(nearest);
  if (away === 0) return [`during ${name}`];
  // A violation can precede the fault that caused it, because a lost write is dated by when it was written.
  return [atMs < startMs ? `${formatDuration(away)} before ${name}` : `${formatDuration(away)} after the end of ${name}`];
}

function windowOf(record: FaultRecord, { figures: all, recorder }: ResultParts): FaultWindow {
  const { excuses: _, restarts: _restarts, ...fault } = record;
  const found = all.find(
    ({ span }) => span.startMs === fault.startMs && span.kind === fault.kind && span.target === fault.target,
  );
  const { span, windowEndMs, overlaps, recovery, figures } = known(found, 'every fault was told to the recorder');
  const { limitMs } = recorder.recovery;
  return {
    ...fault,
    ...(figures.election !== undefined && { electionMs: figures.election.ms }),
    ...(figures.first_write?.isFinal === true && { firstWriteMs: figures.first_write.ms }),
    ...(figures.write_gap !== undefined && { longestWriteGapMs: figures.write_gap.ms }),
    windowEndMs,
    overlaps,
    operations: span.operations,
    errors: span.errors,
    ...(figures.unavailable !== undefined && { unavailableMs: figures.unavailable.ms, unavailableGapMs: UNAVAILABLE_GAP_MS }),
    longestOutageMs: recorder.availability.longestOutage(span.startMs, windowEndMs, UNAVAILABLE_GAP_MS),
    ...(recovery?.kind === 'recovered' && { recoveredMs: recovery.afterMs }),
    ...(recovery?.kind === 'not-recovered' && { notRecovered: true }),
    ...(recovery?.kind === 'unknown' && { recoveryUnknown: recovery.reason }),
    ...(limitMs !== undefined && { recoveryLimitMs: limitMs }),
  };
}

function recordRoutes({ loads }: ValidScenario, recorder?: ResultParts['recorder']): ScenarioResult['routes'] {
  const timed = new Set(recorder?.steps().map(({ load, operation }) => routeKey({ load, name: operation })));
  const ofFlows = recorder?.routes.list().filter((route) => timed.has(routeKey(route))) ?? [];
  // The query of a name is hidden already, but for the words that tell it from others.
  const hideInPath = (name: string): string => name.replace(/^[^?]*/, (path) => withoutSecrets(path));
  const fixed = listFixedRoutes(loads).map(({ load, ...route }) => ({
    load,
    ...withoutSecrets(route),
    name: hideInPath(route.name),
  }));
  return [...fixed, ...ofFlows];
}

/** Returns the scenario for run.json, without secrets and without file paths, which mean nothing on another machine. */
function configurationOf({
  module: _module,
  basedOn: _basedOn,
  script: _script,
  ...scenario
}: ValidScenario): Record<string, unknown> {
  return withoutSecrets(JSON.parse(JSON.stringify(scenario)) as Record<string, unknown>, secretOptions(scenario));
}

type KnownParts = 'seed' | 'members' | 'startedWallMs' | 'recorder' | 'network' | 'tracker' | 'times' | 'watch';

export interface KnownSoFar extends Pick<ResultParts, KnownParts> {
  /** Milliseconds since the start of the scenario. */
  readonly elapsedMs: number;
}

/** Returns the entry of a scenario that is still running. Nothing in it is checked yet. */
export function provisionalResult(scenario: ValidScenario, known: KnownSoFar): ScenarioResult {
  const { recorder, tracker, watch, startedWallMs, elapsedMs, members } = known;
  const seconds = recorder.timeline();
  const phases = tracker.windows(elapsedMs);
  return {
    ...failedResult(scenario, known.seed, startedWallMs, 'it has not ended'),
    status: 'interrupted',
    nodes: [...members],
    durationMs: elapsedMs,
    phases,
    ...countedOf(scenario, known, phases),
    // Omit the last seconds, which some generators have not reported yet. Those incomplete seconds would look like a drop in
    // throughput.
    timeline: seconds.slice(0, seconds.length - recorder.unfinishedSeconds),
    faults: recorder.faults.all().map(({ kind, target, startMs, endMs = elapsedMs }) => ({
      kind,
      target,
      nodes: [],
      startMs,
      endMs,
      proof: { proven: false, observations: [] },
    })),
    roles: watch.roles(startedWallMs),
    failures: recorder.failures(),
  };
}

function systemOf({ system }: ValidScenario): Pick<ScenarioResult, 'target' | 'memberNetwork'> {
  const { name, network } = factsOf(system);
  return { target: name, ...(network !== undefined && { memberNetwork: network }) };
}

/** Returns the result of a scenario that failed before it could measure anything. */
export function failedResult(scenario: ValidScenario, seed: number, startedWallMs: number, reason: string): ScenarioResult {
  return {
    name: scenario.name,
    description: scenario.description,
    ...systemOf(scenario),
    status: 'failed',
    statusReason: reason,
    seed,
    nodes: [],
    configuration: configurationOf(scenario),
    routes: recordRoutes(scenario),
    startedAt: new Date(startedWallMs).toISOString(),
    durationMs: 0,
    phases: [],
    totals: { scheduled: 0, started: 0, ok: 0, fail: 0, info: 0, dropped: 0, okPerSecond: 0 },
    headline: [],
    loads: [],
    requests: [],
    statistics: [],
    timeline: [],
    faults: [],
    roles: [],
    failures: [],
    instrument: { lag: { max: 0 }, eventLoopDelay: { p99: 0, max: 0 }, cpu: 0, dropped: 0 },
    thresholds: [],
    checks: [],
    invalid: [],
    invalidKinds: [],
    verdicts: { fast: 'unchecked', correct: 'unchecked', explained: 'partial', changed: 'unchecked' },
    historyFiles: [],
  };
}
