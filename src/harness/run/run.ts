// Runs one scenario from start to result: starts the system, applies load and faults, stops it, and checks the history.

import { mkdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { sleep } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { Random } from '../../runtime/random.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { createCleanup, discardFolder } from '../../runtime/clean-up.ts';
import { checkHistories, checkInvariants, uncheckedHistories } from '../check/check-histories.ts';
import { writeViolations } from '../check/output/violation-files.ts';
import { findMemberFailures } from '../faults/members/member-failures.ts';
import type { CallAnalysis } from '../observe/calls/call-analysis.ts';
import { openPointFiles } from '../load/statistics/files/point-files.ts';
import { scriptNotes } from '../load/statistics/thresholds/script-result.ts';
import { NO_LINKS } from '../observe/calls/call-threshold.ts';
import type { Part } from '../systems/parts.ts';
import { COUNTING_ONLY, packetFaultsOf } from '../faults/network/on-packets.ts';
import { faultKind } from '../faults/kinds/registry.ts';
import type { Agent } from '../load/generators/agents/agent.ts';
import { type AgentsOptions, agentProblems, checkReach, connectAgents, withCauses } from '../load/generators/agents/agents.ts';
import { Generators, type Histories } from '../load/generators/generators.ts';
import { withDiagnosis } from '../observe/findings/diagnose.ts';
import { SpanLog } from '../observe/findings/span-log.ts';
import { checkClientSources } from './client-check.ts';
import { countCalls } from './count-calls.ts';
import { LinkMeter } from './link-meter.ts';
import { findLinkNeed, recordLinkUse } from './link-need.ts';
import { measure, type MeasurementOptions } from './measurement.ts';
import { unexcusedMemberFailures } from '../result/evidence.ts';
import type { CheckResult, ScenarioResult } from '../result/schema.ts';
import { withoutTokens } from '../result/storage/secrets.ts';
import { RunCalls } from './run-calls.ts';
import { type Measured, resultOf, withFault } from './scenario-result.ts';
import { RunMembers } from './run-members.ts';
import { RunTraces, type TraceOptions, withLosses } from './run-traces.ts';
import type { StepListener } from './stage.ts';
import { knownMembers } from './known-members.ts';
import { withLeader } from './with-leader.ts';
import { askedFor } from '../scenario/asked-for.ts';
import { folderOf, isChecked, needsFaultControl, needsSimulatedDisks, type ValidScenario } from '../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../scenario/variables.ts';
import { LaunchError } from '../systems/running-system.ts';
import { SystemWatch } from '../systems/watch.ts';
import { launch } from '../systems/launch.ts';
import { factsOf } from '../systems/registry.ts';
import type { LaunchContext, Launched } from '../systems/system-kind.ts';
import { generatorSource, otlpSource } from '../observe/traces/span-sources.ts';
import { handleScriptSummary } from '../scenario/discover.ts';
import { countSuccesses, toChecks, verifyRules } from './verification.ts';

export interface RunScenarioOptions extends MeasurementOptions {
  /** Folder of run.json. Histories and logs go into a folder below it, named after the scenario. */
  readonly folder: string;
  readonly onStep: StepListener;
  readonly onNote?: LaunchContext['onNote'];
  /** Awaited when system and generators are ready. Delays the start of the scenario. */
  readonly beforeLoad?: () => Promise<void>;
  /** Returns extra environment variables for a member. Used to start deliberately faulty variants of a node. */
  readonly environment?: (member: string) => Readonly<Record<string, string>>;
  /** Tracing options. Default: nothing is traced. */
  readonly traces?: TraceOptions | undefined;
  /** Marks the system's processes. Systems that run at the same time need different ones. Default: scenario and seed. */
  readonly systemId?: string;
  /** Where the members send their spans if the run itself traces nothing. Default: nowhere. */
  readonly memberTracing?: LaunchContext['tracing'];
  /** Whether the caller reads the links' counters, so that `readCalls: false` must not remove them. Default false. */
  readonly keepsLinks?: boolean;
  /** Whether to take CPU profiles of the members. Default false. */
  readonly profiles?: boolean | undefined;
  /** Path of the bin/windtunnel.js that starts node processes. Default: that of this package. */
  readonly program?: string | undefined;
  /** Base of the system's relative paths. Default: the folder of the scenario's file. */
  readonly systemFolder?: string | undefined;
  /** Machines that generate the load instead of this one. */
  readonly agents?: AgentsOptions | undefined;
  /** Prints the output of a k6 script's `handleSummary`. Without it, that function is not called, and --out writes nothing. */
  readonly print?: (text: string, stream: 'stdout' | 'stderr') => void;
  /** Limit for checking one history, milliseconds. Default 60,000. */
  readonly checkTimeLimitMs?: number;
}

/** How long the system may take to serve again before a final read counts as failed. */
const FINAL_TIMEOUT_MS = 30_000;
/** Shorter timeout for the final reads, used if all members have exited and will not restart. */
const HOPELESS_TIMEOUT_MS = 1_000;
const CHECK_TIME_LIMIT_MS = 60_000;

/**
 * Runs a scenario. Starts and stops its system, unless it runs already.
 * @throws LaunchError if the system cannot be started; GeneratorError if the load cannot be
 * prepared
 */
export async function runScenario(scenario: ValidScenario, options: RunScenarioOptions): Promise<ScenarioResult> {
  const { clock, signal, onStep } = options;
  rememberScenarioSecrets(scenario);
  const folder = join(options.folder, scenario.name);
  await mkdir(folder, { recursive: true });
  await using cleanup = createCleanup();
  const pointFiles = scenario.script && options.print ? openPointFiles(scenario.script, options.print) : [];
  const facts = factsOf(scenario.system);
  if (facts.isLaunched) await checkClientSources(scenario);
  onStep(facts.isLaunched ? `starting ${facts.members.map(({ id }) => id).join(', ')}` : 'connecting', 'starting');
  const random = new Random(options.seed);
  const members = new RunMembers(scenario, options);
  cleanup.defer(() => members.close());
  const spanLog = new SpanLog();
  const traces =
    options.traces &&
    (await RunTraces.start({
      ...options.traces,
      onSpans: (spans) => spanLog.add(spans),
      clock,
      random: random.fork('traces'),
      folder: options.folder,
      scenario,
      onSignal: members.onSignal,
    }));
  cleanup.defer(() => traces?.close());
  const agents = options.agents === undefined ? [] : await connectAgents(options.agents, clock, signal);
  cleanup.defer(() => agents.forEach((agent) => agent.close()));
  const launched = await startSystem(scenario, folder, options, { traces, members }, cleanup);
  const { system, metrics, watch } = launched;
  const generators = await withLeader(system.roles, async () =>
    cleanup.adopt(await startGenerators(scenario, folder, { ...options, traces }, agents, launched), (started) =>
      started.terminate(),
    ),
  );
  generators.watchPoints((points) => pointFiles.forEach((file) => file.add(points)));
  traces?.follow(generators.operationIds);
  cleanup.defer(async () => void (await generators.hooks.tearDown()));
  if (scenario.hooks?.setup === true) onStep('setup', 'setting-up');
  await generators.hooks.setUp();
  await generators.prepareUsers(signal, (text) => onStep(text, 'setting-up'));
  if (!signal.aborted) await generators.readInitialData(signal);
  const memberSpans = (traces && askedFor(scenario).protocol ? await system.spans?.() : undefined) ?? [];
  cleanup.defer(() => memberSpans.forEach((member) => member.close()));

  // Skip the warm-up if the scenario measures a cold start, or if the system was already running. The warm-up creates extra
  // tables, which such a system must not get.
  const wantsWarmUp = scenario.warmupMs > 0 || scenario.skipsWarmupPhase === true;
  const isWarmedUp = facts.store?.warmUp === true && wantsWarmUp && scenario.warmupLimitMs > 0;
  if (isWarmedUp) onStep(`warming up, for ${formatDuration(scenario.warmupLimitMs)} at most`, 'warming-up');
  const warmUp = isWarmedUp ? await generators.warmUp(signal) : undefined;
  await options.beforeLoad?.();
  onStep('load', 'loading');
  const spanSources = [...generators.spans.map(generatorSource), ...memberSpans.map(otlpSource)];
  const calls = system.calls && cleanup.use(new RunCalls(facts.members, scenario.loads, system.calls, clock, system.linkGaps));
  const parts = { system, metrics, folder, watch, generators, random, traces, members, calls, spanSources, warmUp, pointFiles };
  // The members of a cluster replicate beside a request, so the work of their links does not tell its delay.
  const linkMeter = facts.services.length > 0 ? system.readLinkTimes && new LinkMeter(system.readLinkTimes, clock) : undefined;
  const measured = await measure(scenario, options, { ...parts, linkMeter });

  if (traces) onStep('collecting traces', 'collecting-traces');
  const notes: string[] = [];
  // Gather the traces now, while every process that holds spans is still running.
  const notKept = (error: unknown): undefined => void notes.push(`the traces could not be kept: ${errorMessage(error)}`);
  const [linkCost] = await Promise.all([
    linkMeter?.finish(signal),
    traces?.gather({ statistics: measured.recorder.statistics(), isAborted: signal.aborted }).catch(notKept),
    calls?.watchIdle(signal),
  ]);
  // Ctrl-C skips the final reads. The final reads still run if a threshold ended the load.
  if (!signal.aborted && generators.failures.length === 0) {
    onStep('reading everything back', 'reading-back');
    const isGone = facts.isLaunched && system.members.every(({ id }) => watch.fallen.includes(id));
    const timeoutMs = isGone ? HOPELESS_TIMEOUT_MS : FINAL_TIMEOUT_MS;
    const problem = await generators.readBack(measured.finalReads, timeoutMs, knownMembers(system, facts));
    // If a crashed member explains the failed read, the crash is the finding, and the run stays valid.
    const lost = unexcusedMemberFailures(findMemberFailures(system.events, measured.faults, measured.startedWallMs));
    if (problem !== undefined)
      (lost.some(({ member }) => watch.fallen.includes(member)) ? notes : measured.invalid).push(problem);
  }
  const ruleChecks = await verify(scenario, options, generators, measured);
  if (!calls && scenario.countCalls) notes.push(`the calls were not counted, because ${NO_LINKS}`);
  if (calls && scenario.countCalls && !signal.aborted && generators.failures.length === 0) {
    onStep('counting the calls of single requests', 'verifying');
    const firstIteration = measured.recorder.snapshot().scheduled * generators.names.length;
    const pass = { ...options, ...launched, calls, firstIteration, setupResult: generators.hooks.setupResult };
    await countCalls(scenario, pass).catch((error: unknown) => notes.push(`the calls were not counted: ${errorMessage(error)}`));
  }
  if (scenario.hooks?.teardown === true) onStep('teardown', 'tearing-down');
  const teardown = await generators.hooks.tearDown();
  // After Ctrl-C or a failed generator, the load has not done what an assertion may expect.
  const isWhole = !signal.aborted && generators.failures.length === 0;
  const [assertion] = teardown.rules ?? [];
  const teardownProblem = isWhole || assertion === undefined ? teardown.problem : `teardown failed: ${assertion.message}`;
  if (isWhole) ruleChecks.push(...toChecks('teardown', teardown.rules ?? []));
  onStep('completing the history', 'completing-history');
  const histories = await generators.close().catch((error: unknown): EndedRun['histories'] => ({
    files: [],
    complete: false,
    traces: [],
    problem: `the histories could not be completed: ${errorMessage(error)}`,
  }));
  notes.push(...pointFiles.flatMap(({ problem }) => problem ?? []));
  await members.profiles();
  if (facts.isLaunched) onStep('stopping the system', 'stopping');
  await system.stop();
  const analysis = calls?.analyse();
  notes.push(...(calls?.notes ?? []));
  const kept = await traces?.finish(measured.faults, analysis).catch(notKept);
  if (traces && kept) notes.push(...traces.notesOn(kept));

  onStep('checking the history', 'checking');
  const result = await judge(scenario, options, {
    ...launched,
    agents,
    generators,
    traces,
    members,
    kept,
    calls: analysis,
    histories,
    measured,
    notes,
    teardownProblem,
    ruleChecks,
  });
  const linkUse = recordLinkUse(scenario, system, result.calls, linkCost);
  return withDiagnosis({ ...result, linkUse }, spanLog, options.folder, analysis);
}

/** Runs the scenario's `verify`, when the system has had its time to recover from the last fault. */
async function verify(
  { hooks, recoveryMs }: ValidScenario,
  { clock, signal, onStep }: RunScenarioOptions,
  generators: Generators,
  { faults, originMs, recorder }: Measured,
): Promise<CheckResult[]> {
  if (hooks?.convergeWithinMs === undefined || signal.aborted || generators.failures.length > 0) return [];
  onStep('verifying', 'verifying');
  const recoveredMs = Math.max(0, ...faults.map(({ endMs }) => endMs + recoveryMs));
  await sleep(clock, Math.max(0, originMs + recoveredMs - clock.now()), signal).catch(() => {});
  // A generator that fails now makes the run fail, with its own reason.
  const acknowledged = await generators.hooks.takeAcknowledged().catch(() => undefined);
  if (acknowledged === undefined) return [];
  const successes = countSuccesses([...recorder.measured(), ...recorder.steps()]);
  const { convergeWithinMs } = hooks;
  return verifyRules({
    clock,
    signal,
    convergeWithinMs,
    acknowledged,
    successes,
    attempt: (evidence) => generators.hooks.verify(evidence),
  });
}

interface EndedRun extends StartedSystem {
  readonly agents: readonly Agent[];
  readonly generators: Generators;
  readonly traces: RunTraces | undefined;
  readonly members: RunMembers;
  readonly kept: Awaited<ReturnType<RunTraces['finish']>> | undefined;
  readonly calls: CallAnalysis | undefined;
  /** `problem` says why there are no files. */
  readonly histories: Histories & { readonly problem?: string };
  readonly measured: Measured;
  /** Notes on data that was truncated or could not be kept. */
  readonly notes: string[];
  readonly teardownProblem: string | undefined;
  /** What `verify` and the assertions of `teardown` have found. */
  readonly ruleChecks: readonly CheckResult[];
}

/** Checks the histories and thresholds of a finished run, and builds its result. */
async function judge(scenario: ValidScenario, options: RunScenarioOptions, run: EndedRun): Promise<ScenarioResult> {
  const { system, watch, agents, generators, traces, members, kept, histories, measured, notes } = run;
  const failures = [...(await withCauses(generators.failures, agents)), ...watch.diskFailures];
  measured.invalid.push(...failures, ...agentProblems(agents));
  // A failed teardown fails the run, but does not make its measurements invalid.
  if (run.teardownProblem !== undefined) failures.push(run.teardownProblem);
  const traceCounts = [
    ...((await traces?.sent()) ?? []),
    ...histories.traces,
    ...system.events.filter((event) => event.type === 'traces'),
  ];
  const allTraces = kept && options.traces && withLosses(kept, traceCounts, options.traces);
  const historyFiles = histories.files.map((path) => relative(options.folder, path));
  const seen = await members.figures(measured.metricsPath, measured);
  measured.recorder.sampledInHook(generators.hooks.samples, measured.durationMs);
  const judged = resultOf(scenario, {
    ...measured,
    ...seen,
    calls: run.calls,
    seed: options.seed,
    members: system.members.map(({ id }) => id),
    watch,
    checks: [...(await checkAnswers(scenario, options, { histories, historyFiles, system, measured })), ...run.ruleChecks],
    casualties: findMemberFailures(system.events, measured.faults, measured.startedWallMs).casualties,
    interrupted: options.signal.aborted,
    ...(agents.length > 0 && { instrument: { ...measured.instrument, agents: agents.map(({ result }) => result) } }),
    ...(allTraces && { traces: allTraces }),
    ...(failures.length > 0 && { failure: failures.join('; ') }),
    historyFiles,
    metricsFile: relative(options.folder, measured.metricsPath),
  });
  const failedTeardown = failures.length === 1 && !options.signal.aborted ? run.teardownProblem : undefined;
  const result = await members.addedTo({ ...judged, ...(failedTeardown !== undefined && { failedTeardown }) }, seen.resources);
  const cutLogs = system.events.flatMap((event) => (event.type === 'log-cut' ? [event.note] : []));
  notes.push(...(system.notes ?? []), ...scriptNotes(scenario.script, measured.recorder));
  const summary = result.script?.summary && withoutTokens(result).script?.summary;
  if (summary !== undefined && options.print !== undefined) {
    const input = { summary, scenario, setup: generators.hooks.setupResult, print: options.print };
    notes.push(...(await handleScriptSummary(scenario, input)));
  }
  const all = [
    ...new Set([...(result.notes ?? []), ...measured.notes, ...cutLogs, ...members.notes, ...generators.notes, ...notes]),
  ];
  return all.length === 0 ? result : { ...result, notes: all };
}

interface StartedSystem extends Pick<Launched, 'system' | 'addresses' | 'metrics'> {
  readonly watch: SystemWatch;
}

export async function startSystem(
  scenario: ValidScenario,
  folder: string,
  options: RunScenarioOptions,
  { traces, members }: Pick<EndedRun, 'traces' | 'members'>,
  cleanup: AsyncDisposableStack,
): Promise<StartedSystem> {
  const { clock, seed, environment, program } = options;
  const dataFolder = makeTemporaryFolder('data');
  cleanup.defer(() => discardFolder(dataFolder));
  const { name, module, faults, nemesis } = scenario;
  const isNeeded = (part: Part): boolean =>
    [...faults, ...(nemesis?.mix ?? [])].some(({ kind }) => faultKind(kind).needs.includes(part));
  const callReading = { includesLoad: isNeeded('requests'), keepsCalls: scenario.recordDetails === true };
  const { system, addresses, metrics } = await launch(scenario.system, {
    askedFor: askedFor(scenario),
    systemId: options.systemId ?? `${name}-${seed}`,
    seed,
    folder: options.systemFolder ?? folderOf(scenario.basedOn ?? module),
    faultControl: [...faults, ...(nemesis?.mix ?? [])].some(needsFaultControl),
    simulatesDisks: needsSimulatedDisks(scenario),
    packetFaults: packetFaultsOf(faults, nemesis?.mix ?? []) ?? (scenario.recordDetails === true ? COUNTING_ONLY : undefined),
    needsLinks: isNeeded('proxies') || isNeeded('requests'),
    callReading: callReading.includesLoad || callReading.keepsCalls ? callReading : undefined,
    observesCalls: scenario.readCalls !== false,
    omitsLinks: scenario.readCalls === false && options.keepsLinks !== true && findLinkNeed(scenario) === undefined,
    prefersLinks: scenario.preferLinks === true,
    dataFolder,
    logFolder: folder,
    clock,
    environment,
    program,
    tracing: traces?.systemTracing ?? options.memberTracing,
    profiling: members.nodeOptions,
    faults: [...faults, ...(nemesis?.mix ?? [])].map(({ kind, target }) => ({ kind, target, needs: faultKind(kind).needs })),
    signal: options.signal,
    onStep: (text) => options.onStep(text, 'starting'),
    onNote: options.onNote,
  });
  cleanup.defer(() => system.stop());
  const watch = new SystemWatch(system.events);
  return { system, addresses, metrics, watch };
}

export async function startGenerators(
  scenario: ValidScenario,
  folder: string,
  { seed, clock, traces }: Pick<RunScenarioOptions, 'seed' | 'clock'> & { readonly traces: RunTraces | undefined },
  agents: readonly Agent[],
  { addresses, watch }: StartedSystem,
): Promise<Generators> {
  checkReach(agents, addresses);
  // Tracing is off if agents (remote load generators) are used. Their clocks differ from this machine's, and they may be unable
  // to reach the address of --traces.
  const tracing = agents.length > 0 ? undefined : traces?.generatorTracing;
  try {
    return await Generators.start({ agents, scenario, addresses, folder, seed, clock, tracing });
  } catch (error) {
    // If a member exited by itself, report the exit. The client's error is only a consequence of that exit.
    if (watch.surprises.length > 0) throw new LaunchError(watch.surprises.join('; '), { cause: error });
    throw error;
  }
}

interface Answers extends Pick<EndedRun, 'histories' | 'system' | 'measured'> {
  /** Paths of the history files, relative to the folder of run.json. */
  readonly historyFiles: readonly string[];
}

async function checkAnswers(
  scenario: ValidScenario,
  { clock, seed, folder, checkTimeLimitMs: timeLimitMs = CHECK_TIME_LIMIT_MS }: RunScenarioOptions,
  { histories: { files, complete, problem }, historyFiles, system, measured }: Answers,
): Promise<CheckResult[]> {
  const [diskFailure] = new SystemWatch(system.events).diskFailures;
  if (diskFailure !== undefined) return uncheckedHistories(files, diskFailure);
  // Do not check an incomplete history: a missing write would make a correct read look like a violation.
  const answers = complete
    ? await checkHistories(scenario, files, { timeLimitMs, clock }).catch((error: unknown) =>
        uncheckedHistories(files, `the histories could not be checked: ${errorMessage(error)}`),
      )
    : uncheckedHistories(
        problem === undefined ? files : checkedKinds(scenario),
        problem ?? 'a generator failed, so its history may lack operations',
      );
  return writeViolations(
    [...answers, ...checkInvariants(system, clock)].map((check) => withFault(check, measured.faults)),
    { folder, scenario: scenario.name, seed, historyFiles },
  );
}

function checkedKinds({ loads }: ValidScenario): string[] {
  return [...new Set(Object.values(loads).flatMap(({ workload }) => (isChecked(workload) ? [workload.kind] : [])))];
}
