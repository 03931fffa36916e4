// The first step of a run: starts the system and the generators, and prepares them for the load.

import { cp, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { faultKind } from '../../faults/kinds/registry.ts';
import { COUNTING_ONLY, packetFaultsOf } from '../../faults/network/on-packets.ts';
import type { Agent } from '../../load/generators/agents/agent.ts';
import { checkReach, connectAgents } from '../../load/generators/agents/agents.ts';
import { Generators } from '../../load/generators/generators.ts';
import type { WarmUp } from '../../result/parts/load-course.ts';
import { askedFor } from '../../scenario/asked-for.ts';
import { type ValidScenario, folderOf } from '../../scenario/valid-scenario.ts';
import { needsFaultControl, needsSimulatedDisks } from '../../scenario/fault-needs.ts';
import { launch } from '../../systems/launch.ts';
import type { Part } from '../../systems/parts.ts';
import { factsOf } from '../../systems/registry.ts';
import { LaunchError } from '../../systems/running-system.ts';
import type { LaunchContext } from '../../systems/system-kind.ts';
import { SystemWatch } from '../../systems/watch.ts';
import type { SystemStart } from '../kept-system.ts';
import { findLinkNeed } from '../link-need.ts';
import type { Observer, ObserverSettings } from '../observers/observer.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import type { LaunchedRun } from '../run-state.ts';
import type { HandedSystem, StartedSystem } from '../started-system.ts';
import { checkClientSources } from './client-check.ts';
import { requireReadableRoles, withLeader } from './with-leader.ts';
import { startWithProfiler } from './with-profiler.ts';
import { assert } from '../../../runtime/assert.ts';
import { THE_LOAD } from '../../result/parts/outside.ts';
import { runSetup, widenForLoad } from '../outside/confined-load.ts';

/** @param cleanup gets the steps that stop everything */
export async function launchRun(
  scenario: ValidScenario,
  options: RunScenarioOptions,
  observers: readonly Observer[],
  cleanup: AsyncDisposableStack,
): Promise<LaunchedRun> {
  const { clock, signal, onStep } = options;
  const folder = join(options.folder, scenario.name);
  await mkdir(folder, { recursive: true });
  const facts = factsOf(scenario.system);
  if (facts.isLaunched) await checkClientSources(scenario);
  const { startedSystem } = options;
  const isStarting = facts.isLaunched && startedSystem === undefined && options.keptSystem?.isRunning !== true;
  onStep(isStarting ? `starting ${facts.members.map(({ id }) => id).join(', ')}` : 'connecting', 'starting');
  const agents = options.agents === undefined ? [] : await connectAgents(options.agents, clock, signal);
  cleanup.defer(() => agents.forEach((agent) => agent.close()));
  const settings = observers.reduce<ObserverSettings>((all, each) => ({ ...all, ...each.settings }), {});
  const started = startedSystem
    ? adoptSystem(startedSystem, folder, cleanup)
    : await startOrKeepSystem(scenario, folder, options, cleanup, settings);
  const generators = await withLeader(started.system.roles, async () =>
    cleanup.adopt(await startGenerators(scenario, folder, options, started, agents, settings), (each) => each.terminate()),
  );
  const run = { ...started, scenario, options, folder, agents, generators };
  for (const observer of observers) await observer.attach?.(run);
  cleanup.defer(async () => void (await generators.hooks.tearDown()));
  if (scenario.hooks?.setup === true) onStep('setup', 'setting-up');
  await runSetup(generators, options);
  await requireReadableRoles(scenario, started.system.roles, options);
  await generators.prepareUsers(signal, (text) => onStep(text, 'setting-up'));
  if (!signal.aborted) await generators.readInitialData(signal);
  for (const observer of observers) await observer.prepare?.(run);
  const resized = signal.aborted ? undefined : options.resizeLoads?.();
  const ready = resized === undefined ? run : await replaceGenerators(run, resized, settings, cleanup);
  const warmUp = await warmUpSystem(ready);
  await options.beforeLoad?.();
  onStep('load', 'loading');
  return { ...ready, warmUp };
}

/** A generator gets its loads when it starts, so other rates need new generators. */
async function replaceGenerators(
  run: LaunchedRun,
  scenario: ValidScenario,
  settings: ObserverSettings,
  cleanup: AsyncDisposableStack,
): Promise<LaunchedRun> {
  assert(scenario.hooks?.setup !== true && scenario.script === undefined, 'resized loads need no state of the old generators');
  await run.generators.close();
  const generators = await startGenerators(scenario, run.folder, run.options, run, run.agents, settings);
  cleanup.defer(() => generators.terminate());
  return { ...run, scenario, generators };
}

function adoptSystem({ logFolder, ...started }: HandedSystem, folder: string, cleanup: AsyncDisposableStack): StartedSystem {
  cleanup.defer(() => cp(logFolder, folder, { recursive: true }));
  cleanup.defer(() => started.system.stop());
  return started;
}

async function warmUpSystem({ scenario, options, generators }: LaunchedRun): Promise<WarmUp | undefined> {
  // Skip the warm-up if the scenario measures a cold start, or if the system was already running. The warm-up creates extra
  // tables, which such a system must not get.
  const wantsWarmUp = scenario.warmupMs > 0 || scenario.skipsWarmupPhase === true;
  if (factsOf(scenario.system).store?.warmUp !== true || !wantsWarmUp || scenario.warmupLimitMs <= 0) return undefined;
  options.onStep(`warming up, for ${formatDuration(scenario.warmupLimitMs)} at most`, 'warming-up');
  return generators.warmUp(options.signal);
}

function startOrKeepSystem(
  scenario: ValidScenario,
  folder: string,
  options: RunScenarioOptions,
  cleanup: AsyncDisposableStack,
  settings: ObserverSettings,
): Promise<StartedSystem> {
  const start: SystemStart = (logFolder, stack, own) => startSystem(scenario, logFolder, options, stack, own);
  return options.keptSystem?.use(settings, start) ?? start(folder, cleanup, settings);
}

export function startSystem(
  scenario: ValidScenario,
  folder: string,
  options: RunScenarioOptions,
  cleanup: AsyncDisposableStack,
  { tracing = options.memberTracing }: ObserverSettings = {},
): Promise<StartedSystem> {
  return startWithProfiler(scenario, options, cleanup, (profiling) =>
    launchSystem(scenario, folder, options, cleanup, { tracing, profiling }),
  );
}

async function launchSystem(
  scenario: ValidScenario,
  folder: string,
  options: RunScenarioOptions,
  cleanup: AsyncDisposableStack,
  { tracing, profiling }: Pick<LaunchContext, 'tracing' | 'profiling'>,
): Promise<StartedSystem> {
  const { clock, seed, environment, program, outsideGuard } = options;
  const dataFolder = makeTemporaryFolder('data');
  cleanup.defer(() => discardFolder(dataFolder));
  const { name, module, faults, nemesis } = scenario;
  const allFaults = [...faults, ...(nemesis?.mix ?? [])];
  const isNeeded = (part: Part): boolean => allFaults.some(({ kind }) => faultKind(kind).needs.includes(part));
  const callReading = { includesLoad: isNeeded('requests'), keepsCalls: scenario.recordDetails === true };
  const countsTraffic = options.isForCosts === true;
  const { system, addresses, metrics } = await launch(scenario.system, {
    askedFor: askedFor(scenario),
    systemId: options.systemId ?? `${name}-${seed}`,
    seed,
    folder: options.systemFolder ?? folderOf(scenario.basedOn ?? module),
    faultControl: allFaults.some(needsFaultControl),
    simulatesDisks: needsSimulatedDisks(scenario),
    packetFaults:
      packetFaultsOf(faults, nemesis?.mix ?? []) ??
      (scenario.recordDetails === true || countsTraffic ? COUNTING_ONLY : undefined),
    needsLinks: isNeeded('proxies') || isNeeded('requests'),
    callReading: callReading.includesLoad || callReading.keepsCalls ? callReading : undefined,
    observesCalls: scenario.readCalls !== false,
    omitsLinks:
      scenario.readCalls === false && options.keepsLinks !== true && !countsTraffic && findLinkNeed(scenario) === undefined,
    prefersLinks: scenario.preferLinks === true,
    dataFolder,
    logFolder: folder,
    clock,
    environment,
    program,
    tracing,
    profiling,
    outsideGuard,
    faults: allFaults.map(({ kind, target }) => ({ kind, target, needs: faultKind(kind).needs })),
    signal: options.signal,
    onStep: (text) => options.onStep(text, 'starting'),
    onNote: options.onNote,
  });
  cleanup.defer(() => system.stop());
  if (outsideGuard !== undefined) {
    cleanup.defer(() => outsideGuard.release());
    cleanup.defer(system.onEvent(outsideGuard.onEvent));
    await outsideGuard.cover(system.extent ?? { processes: [] });
  }
  const watch = new SystemWatch(system.events);
  return { system, addresses, metrics, watch };
}

export async function startGenerators(
  scenario: ValidScenario,
  folder: string,
  { seed, drawStream, clock, signal, onSurvey, outsideGuard, traces, virtualMachine }: RunScenarioOptions,
  { addresses, watch }: StartedSystem,
  agents: readonly Agent[] = [],
  { generatorTracing }: ObserverSettings = {},
): Promise<Generators> {
  checkReach(agents, addresses);
  // Tracing is off if agents (remote load generators) are used. Their clocks differ from this machine's, and they may be unable
  // to reach the address of --traces.
  const tracing = agents.length > 0 ? undefined : generatorTracing;
  const surveyed = onSurvey === undefined ? scenario : { ...scenario, countCalls: true };
  try {
    const boundary = outsideGuard?.boundary && widenForLoad(outsideGuard.boundary, addresses, traces?.destination);
    const onRefusal = (address: string): void => outsideGuard?.recordBlocked(THE_LOAD, address);
    const generators = await Generators.start({
      agents,
      scenario: surveyed,
      addresses: { ...addresses, ...(boundary && { boundary }) },
      onRefusal,
      startGenerator: virtualMachine?.startGenerator,
      folder,
      seed,
      drawStream,
      clock,
      signal,
      tracing,
    });
    if (outsideGuard !== undefined) outsideGuard.onBlocked = (address) => generators.noteBlocked(address);
    return generators;
  } catch (error) {
    // If a member exited by itself, report the exit. The client's error is only a consequence of that exit.
    if (watch.surprises.length > 0) throw new LaunchError(watch.surprises.join('; '), { cause: error });
    throw error;
  }
}
