// Few real documents work in full. So the operations are tried before the load, and the flow is planned again without those that fail.

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { followMovedPorts } from '../../../load/generators/moved-ports.ts';
import { catchInterrupts } from '../../../run/process/interrupt.ts';
import { runTrialWithRetry, type TrialSettings } from '../../../run/profilers/retry-trial.ts';
import type { HandedSystem } from '../../../run/started-system.ts';
import { startTrialSystem, type TrialSystem } from '../../../run/trial-system.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { LaunchError } from '../../../systems/running-system.ts';
import { findPublishedHost } from '../../../workloads/http/published-hosts.ts';
import { every, systemClock } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { EXIT, ExpectedError, UsageError } from '../../../../runtime/exit-code.ts';
import { hideSecrets } from '../../../../runtime/secrets.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { abortable, poll } from '../../../../runtime/wait.ts';
import { createCleanup, discardFolder } from '../../../../runtime/clean-up.ts';
import { type OpenApiFlow, readOpenApiFlow } from '../openapi-flow.ts';
import { describeBroken, describeLeftOut } from '../left-out-lines.ts';
import type { LeftOutOperation } from '../operations.ts';
import { type SettledFlow, settleFlow, TrialError } from './settle-flow.ts';
import { findWayOutside } from './way-outside.ts';
import { FIRST_TIMEOUT_MS } from '../../load-size.ts';
import { loadGeneratedScenario, nameFlags } from '../../source/generated-scenario.ts';
import type { ResolvedTraffic } from '../../source/input-source.ts';
import type { DescribedInputs, OpenApiInput } from '../../inputs.ts';
import { adviseOnOutside, describeConnections } from '../../../result/parts/outside.ts';
import { confine, type Confinement, OutsideNeededError } from '../../../run/outside/confine.ts';
import { systemKind } from '../../../systems/registry.ts';

export interface OpenApiTrialOptions {
  readonly isTypeScript: boolean;
  /**
   * The operations that the load leaves out. 'failing': all that keep failing in the trial. 'unusable': the same, but those on
   * which the server fails stay, so that they fail the run. 'refused': only those with a status below 500. 'none' tries nothing.
   */
  readonly leavesOut: 'failing' | 'unusable' | 'refused' | 'none';
  /** Iterations per second that the command needs. Without --rate, operations that are too slow for that are left out. */
  readonly minRate?: number | undefined;
  /** Whether a large document becomes short flows. Default false, for commands whose every turn or fault needs all operations. */
  readonly maySplit?: boolean | undefined;
  /** Whether each operation that is left out gets a line of its own. Default false. */
  readonly isVerbose?: boolean | undefined;
  /** Whether the command repeats the load as often as it needs, so that the trial may reach what the load does. Default false. */
  readonly repeatsLoad?: boolean | undefined;
  readonly say: (line: string) => void;
  /** If given, the system of the trial keeps running for the survey, until this stack is disposed. */
  readonly keepsSystemIn?: AsyncDisposableStack | undefined;
}

export interface WorkingFlow extends SettledFlow {
  /** Present with `keepsSystemIn`, if the trial has started a system. */
  readonly startedSystem: HandedSystem | undefined;
  /** The operations that stay in the flow although the server fails on them. */
  readonly broken?: readonly LeftOutOperation[];
}

interface FlowTrialOptions extends OpenApiTrialOptions {
  /** See `OpenApiFlowOptions`. */
  readonly wayOutside: string | undefined;
  /** Gets a clause with the connections to outside servers, when a trial that had some has ended. */
  readonly onOutside?: (connections: string) => void;
}

/** The trial of the writes has met a server outside the run. */
class WritesOutsideError extends Error {}

interface TrialContext extends FlowTrialOptions, Pick<Confinement, 'outsideGuard'> {
  readonly folder: string;
  readonly signal: AbortSignal;
  /** Starts the system of a scenario, which the caller stops. */
  readonly start: (scenario: ValidScenario) => Promise<TrialSystem>;
}

class TrialInterruptedError extends ExpectedError {
  override readonly name = 'TrialInterruptedError';

  override get exitCode(): number {
    return EXIT.interrupted;
  }
}

const PROGRESS_MS = 20_000;
/** Time for which a proxy may be ready before the service that has the document. */
const DOCUMENT_WITHIN_MS = 60_000;
/** Stands for the load while the document is not known. It is never sent. */
const NO_TRAFFIC: ResolvedTraffic = { kind: 'url', requests: [{ kind: 'http', url: '/' }] };

/** Returns the flow of the operations that work, and names the others. @throws ExpectedError */
export async function findWorkingFlow(
  inputs: DescribedInputs,
  api: OpenApiInput,
  options: OpenApiTrialOptions,
): Promise<WorkingFlow> {
  const wayOutside = inputs.system.kind === 'compose' ? findWayOutside(inputs.system) : undefined;
  const working = await tryFlow(inputs, api, { ...options, wayOutside });
  const failed = working.flow.leftOut.filter(({ serverError }) => serverError !== undefined);
  const flow = options.leavesOut === 'unusable' && failed.length > 0 ? working.flow.withBroken() : working.flow;
  const broken = failed.filter(({ operation }) => flow.operations.includes(operation));
  for (const line of [...describeLeftOut(flow.leftOut, options.isVerbose), ...describeBroken(broken)]) options.say(line);
  for (const warning of flow.warnings) options.say(`OpenAPI: ${warning}.`);
  return { ...working, flow, broken };
}

/** Tries the flow again with only its reads, if the system turns out to connect to a server outside the run. */
async function tryFlow(inputs: DescribedInputs, api: OpenApiInput, options: FlowTrialOptions): Promise<WorkingFlow> {
  let connections: string | undefined;
  const onOutside = (seen: string): void => void (connections = seen);
  try {
    return await runTrialWithRetry({
      ...options,
      run: (settings) => runTrial(inputs, api, { ...options, ...settings, onOutside }),
      hasFailed: hasServiceFailed,
    });
  } catch (error) {
    if (inputs.system.kind !== 'compose' || error instanceof TrialInterruptedError) throw error;
    const isNeeded = error instanceof OutsideNeededError;
    const wayOutside = options.wayOutside ?? connections ?? (isNeeded ? 'its connections cannot be blocked here' : undefined);
    // The reads of a command that repeats its load may reach outside, so the block can be the cause of any failure.
    const isRepeated = error instanceof WritesOutsideError || options.repeatsLoad === true;
    if (isRepeated && wayOutside !== options.wayOutside) return tryFlow(inputs, api, { ...options, wayOutside });
    if (!isNeeded) throw error;
    options.say(`The operations are not tried before the load, because ${error.message}. ${adviseOnOutside(error.outside)}`);
    // A system starts now only to serve its document.
    const unprepared = { ...inputs, system: { ...inputs.system, setup: [] } };
    return runTrial(unprepared, api, { ...options, wayOutside, leavesOut: 'none', keepsSystemIn: undefined, onStart() {} });
  }
}

/** Most documents have operations whose made-up requests are refused. That is no failure of the service. */
function hasServiceFailed(outcome: PromiseSettledResult<WorkingFlow>): boolean {
  if (outcome.status === 'rejected') return outcome.reason instanceof TrialError;
  return outcome.value.flow.leftOut.some(({ serverError }) => serverError !== undefined);
}

async function runTrial(
  inputs: DescribedInputs,
  api: OpenApiInput,
  options: FlowTrialOptions & TrialSettings,
): Promise<WorkingFlow> {
  using interruption = catchInterrupts(() => options.say('interrupted: stopping (press Ctrl-C again to exit at once)'));
  const { signal } = interruption;
  const folder = makeTemporaryFolder('trial');
  // The runs that follow print the same notes, so they are shown here only to explain a failure.
  const notes: string[] = [];
  const logFolder = join(folder, 'logs');
  let keepsLogs = false;
  let running: TrialSystem | undefined;
  let guard: Confinement['outsideGuard'];
  await using cleanup = createCleanup();
  cleanup.defer(() => (keepsLogs ? undefined : discardFolder(folder)));
  const start = async (scenario: ValidScenario, confinement: Confinement): Promise<TrialSystem> => {
    await mkdir(logFolder);
    // The list of members that are not ready yet would take a line for each change.
    const onStep = (step: string): void => (step.startsWith('waiting for') ? undefined : options.say(step));
    const startMs = systemClock.now();
    await using starting = new AsyncDisposableStack();
    starting.defer(
      every(systemClock, PROGRESS_MS, () =>
        options.say(`the system is still starting (${formatDuration(systemClock.now() - startMs)})`),
      ),
    );
    const ofSystem = {
      ...confinement,
      folder: logFolder,
      clock: systemClock,
      onStep,
      onNote: (note: string) => notes.push(note),
    };
    running = cleanup.use(await startTrialSystem(scenario, ofSystem, options.keepsSystemIn !== undefined));
    options.onStart(running.started);
    return running;
  };
  try {
    const tryAll = (confinement: Confinement): Promise<SettledFlow> => {
      guard = confinement.outsideGuard;
      return tryOperations(inputs, api, { ...options, ...confinement, folder, start: (each) => start(each, confinement) });
    };
    const { value, outside } = needsConfining(inputs, api, options)
      ? await confine({ clock: systemClock, signal, onStep: options.say }, tryAll)
      : { value: await tryAll({ signal }) };
    signal.throwIfAborted();
    if (outside !== undefined && (value.flow.needsConfinement || options.repeatsLoad === true)) throw new WritesOutsideError();
    if (outside !== undefined)
      options.say(
        `${describeConnections(outside.connections)}. The operations that need it were not tried, and stay in the load. ${adviseOnOutside(outside)}`,
      );
    options.keepsSystemIn?.use(cleanup.move());
    return { ...value, startedSystem: options.keepsSystemIn && running?.started };
  } catch (error) {
    if (signal.aborted) throw new TrialInterruptedError('interrupted before the load began');
    if (guard !== undefined && guard.connections.length > 0) options.onOutside?.(describeConnections(guard.connections));
    if (error instanceof WritesOutsideError) throw error;
    for (const note of notes) options.say(note);
    if (!(error instanceof LaunchError || error instanceof TrialError)) throw error;
    keepsLogs = inputs.system.kind === 'compose';
    const logs = keepsLogs ? `\nThe logs of the services are in ${logFolder}` : '';
    throw new TrialError(nameFlags(hideSecrets(error.message)) + logs, { cause: error });
  }
}

function needsConfining({ system }: DescribedInputs, { choices }: OpenApiInput, options: FlowTrialOptions): boolean {
  if (system.kind !== 'compose' || (options.leavesOut === 'none' && system.setup.length === 0)) return false;
  const mayWriteUnasked = choices.writes !== true && options.wayOutside === undefined;
  return options.repeatsLoad !== true || mayWriteUnasked;
}

async function tryOperations(
  inputs: DescribedInputs,
  { place, isServed, choices, headers }: OpenApiInput,
  { isTypeScript, leavesOut, say, folder, signal, start, maySplit = false, minRate = 0, wayOutside, outsideGuard }: TrialContext,
): Promise<SettledFlow> {
  const { system } = inputs;
  const size = { ...inputs.size, timeoutMs: inputs.size.timeoutMs ?? FIRST_TIMEOUT_MS };
  const isExternal = system.kind === 'running';
  // The user's headers may have credentials, which only the system may get.
  const isFromSystem = isServed || (isExternal && URL.parse(place)?.origin === new URL(system.baseUrl).origin);
  let source = isServed && isExternal ? system.baseUrl + place : place;
  const plan = () =>
    readOpenApiFlow(source, {
      ...choices,
      isTypeScript,
      isExternal,
      wayOutside,
      isDisposable: !isExternal,
      documentHeaders: isFromSystem ? headers : {},
      headerNames: Object.keys(headers),
      maySplit,
    });
  let modules = 0;
  const load = (flow: OpenApiFlow | undefined) =>
    loadGeneratedScenario(
      { ...inputs, size, traffic: flow === undefined ? NO_TRAFFIC : { kind: 'openapi', flow, headers } },
      join(folder, `trial-${++modules}.scenario.ts`),
    );

  let flow = isServed && !isExternal ? undefined : await abortable(plan(), signal);
  if (flow !== undefined && leavesOut === 'none') return { flow, fastestMs: new Map() };
  const scenario = await load(flow);
  systemKind(scenario.system).noteExposure?.(scenario.system, say);
  say(isExternal ? 'trying each operation' : `starting the system to ${flow ? 'try each operation' : `read ${place}`}`);
  // The trial's own guard blocks what it can, and the flow adapts to the rest.
  const ofTrial = isExternal ? scenario.system : { ...scenario.system, outsideServers: undefined };
  const running = await start({ ...scenario, system: ofTrial });
  if (flow === undefined) {
    if (running.endpoint === undefined)
      throw new UsageError(`no service has a known port from which to fetch ${place}: use --service and --port`);
    const { movedPorts = {} } = running.started.addresses;
    source = `http://${findPublishedHost(movedPorts, running.endpoint) ?? running.endpoint}${place}`;
    using _ports = followMovedPorts(movedPorts);
    flow = await abortable(waitForDocument(plan, place, signal), signal);
  }
  const unblocked = outsideGuard?.unblockedMembers ?? [];
  if (unblocked.length > 0 && flow.needsConfinement)
    flow = flow.replan({ wayOutside: `the connections of ${unblocked.join(', ')} cannot be blocked here` });
  if (leavesOut === 'none') return { flow, fastestMs: new Map() };
  return settleFlow(flow, {
    connect: async (part) => running.connect(await load(part)),
    keepsServerErrors: leavesOut === 'refused',
    minRate: size.ratePerSecond === undefined ? minRate : 0,
    mayBeStarting: !isExternal,
    say,
    clock: systemClock,
    signal,
  });
}

async function waitForDocument(plan: () => Promise<OpenApiFlow>, place: string, signal: AbortSignal): Promise<OpenApiFlow> {
  const deadlineMs = systemClock.now() + DOCUMENT_WITHIN_MS;
  const flow = await poll(systemClock, { intervalMs: 1_000, signal }, () =>
    plan().catch((error: unknown) => {
      const message = errorMessage(error);
      if (!message.startsWith('cannot read')) throw error;
      if (/HTTP 50[234]|ECONN|closed/.test(message) && systemClock.now() < deadlineMs) return undefined;
      throw new UsageError(
        `--openapi ${place} is not a file, so the system was asked for it: ${message}. Check the path and --service`,
      );
    }),
  );
  return flow ?? Promise.reject(signal.reason as Error);
}
