// Few real documents work in full. So the operations are tried before the load, and the flow is planned again without those that fail.

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { catchInterrupts } from '../../../run/process/interrupt.ts';
import type { HandedSystem } from '../../../run/started-system.ts';
import { startTrialSystem, type TrialSystem } from '../../../run/trial-system.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { systemKind } from '../../../systems/registry.ts';
import { LaunchError } from '../../../systems/running-system.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { EXIT, ExpectedError, UsageError } from '../../../../runtime/exit-code.ts';
import { hideSecrets } from '../../../../runtime/secrets.ts';
import { sum } from '../../../../runtime/sum.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { poll } from '../../../../runtime/wait.ts';
import { createCleanup, discardFolder } from '../../../../runtime/clean-up.ts';
import { type OpenApiFlow, readOpenApiFlow } from '../openapi-flow.ts';
import type { LeftOutOperation } from '../operations.ts';
import { findFailingOperations, LOGIN_FAILED } from './failing-operations.ts';
import { findTooSlow } from './flow-rate.ts';
import { loadGeneratedScenario, nameFlags } from '../../source/generated-scenario.ts';
import type { ResolvedTraffic } from '../../source/input-source.ts';
import type { DescribedInputs, OpenApiInput } from '../../inputs.ts';

export interface OpenApiTrialOptions {
  readonly isTypeScript: boolean;
  /** 'refused' keeps operations with server errors in the load. 'none' tries nothing. */
  readonly leavesOut: 'failing' | 'refused' | 'none';
  /** Iterations per second that the command needs. Without --rate, operations that are too slow for that are left out. */
  readonly minRate?: number | undefined;
  readonly say: (line: string) => void;
  /** If given, the system of the trial keeps running for the survey, until this stack is disposed. */
  readonly keepsSystemIn?: AsyncDisposableStack | undefined;
}

export interface WorkingFlow {
  readonly flow: OpenApiFlow;
  readonly iterationMs: number;
  /** Present with `keepsSystemIn`, if the trial has started a system. */
  readonly startedSystem: HandedSystem | undefined;
}

interface TrialContext extends OpenApiTrialOptions {
  readonly folder: string;
  readonly signal: AbortSignal;
  /** Starts the system of a scenario, which the caller stops. */
  readonly start: (scenario: ValidScenario) => Promise<TrialSystem>;
  /** Gets the shortest time in which each operation succeeded. */
  readonly fastestMs: Map<string, number>;
}

/** The system did not start, or has nothing that the load could test. */
class TrialError extends ExpectedError {
  override readonly name = 'TrialError';

  override get exitCode(): number {
    return EXIT.invalid;
  }
}

class TrialInterruptedError extends ExpectedError {
  override readonly name = 'TrialInterruptedError';

  override get exitCode(): number {
    return EXIT.interrupted;
  }
}

/** A new plan may take an id from another operation, which may fail too. */
const MAX_PLANS = 5;
const MAX_PRINTED = 10;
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
  using interruption = catchInterrupts(() => options.say('interrupted: stopping (press Ctrl-C again to exit at once)'));
  const { signal } = interruption;
  const folder = makeTemporaryFolder('trial');
  // The runs that follow print the same notes, so they are shown here only to explain a failure.
  const notes: string[] = [];
  const fastestMs = new Map<string, number>();
  const logFolder = join(folder, 'logs');
  let keepsLogs = false;
  let running: TrialSystem | undefined;
  await using cleanup = createCleanup();
  cleanup.defer(() => (keepsLogs ? undefined : discardFolder(folder)));
  const start = async (scenario: ValidScenario): Promise<TrialSystem> => {
    await mkdir(logFolder);
    // The list of members that are not ready yet would take a line for each change.
    const onStep = (step: string): void => (step.startsWith('waiting for') ? undefined : options.say(step));
    const ofSystem = { folder: logFolder, signal, clock: systemClock, onStep, onNote: (note: string) => notes.push(note) };
    return (running = cleanup.use(await startTrialSystem(scenario, ofSystem, options.keepsSystemIn !== undefined)));
  };
  try {
    const { flow, failing } = await tryOperations(inputs, api, { ...options, folder, signal, fastestMs, start });
    signal.throwIfAborted();
    const others = flow.leftOut.filter(({ operation }) => !failing.some((each) => each.operation === operation));
    for (const { operation, reason } of others.slice(0, MAX_PRINTED)) options.say(`${operation} is left out: ${reason}.`);
    if (others.length > MAX_PRINTED)
      options.say(`${others.length - MAX_PRINTED} more are left out. The scenario that windtunnel init writes lists them.`);
    for (const warning of flow.warnings) options.say(`OpenAPI: ${warning}.`);
    const iterationMs = sum(flow.operations.map((name) => fastestMs.get(name) ?? 0));
    options.keepsSystemIn?.use(cleanup.move());
    return { flow, iterationMs, startedSystem: options.keepsSystemIn && running?.started };
  } catch (error) {
    if (signal.aborted) throw new TrialInterruptedError('interrupted before the load began');
    for (const note of notes) options.say(note);
    if (!(error instanceof LaunchError || error instanceof TrialError)) throw error;
    keepsLogs = inputs.system.kind === 'compose';
    const logs = keepsLogs ? `\nThe logs of the services are in ${logFolder}` : '';
    throw new TrialError(nameFlags(hideSecrets(error.message)) + logs, { cause: error });
  }
}

async function tryOperations(
  inputs: DescribedInputs,
  { place, isServed, choices, headers }: OpenApiInput,
  { isTypeScript, leavesOut, say, folder, signal, start, fastestMs, minRate = 0 }: TrialContext,
): Promise<{ readonly flow: OpenApiFlow; readonly failing: readonly LeftOutOperation[] }> {
  const { system } = inputs;
  const isExternal = system.kind === 'running';
  const failing: LeftOutOperation[] = [];
  // The user's headers may have credentials, which only the system may get.
  const isFromSystem = isServed || (isExternal && URL.parse(place)?.origin === new URL(system.baseUrl).origin);
  let source = isServed && isExternal ? system.baseUrl + place : place;
  const plan = (more: readonly LeftOutOperation[] = []) =>
    readOpenApiFlow(source, {
      ...choices,
      isTypeScript,
      isExternal,
      isDisposable: !isExternal,
      documentHeaders: isFromSystem ? headers : {},
      headerNames: Object.keys(headers),
      leaveOut: [...failing, ...more],
    });
  const listRemaining = async (slow: readonly LeftOutOperation[]) => (await plan(slow).catch(() => undefined))?.operations ?? [];
  let modules = 0;
  const load = (flow: OpenApiFlow | undefined) =>
    loadGeneratedScenario(
      { ...inputs, traffic: flow === undefined ? NO_TRAFFIC : { kind: 'openapi', flow, headers } },
      join(folder, `trial-${++modules}.scenario.ts`),
    );

  let flow = isServed && !isExternal ? undefined : await plan();
  if (flow !== undefined && leavesOut === 'none') return { flow, failing };
  const scenario = await load(flow);
  for (const risk of systemKind(scenario.system).describeRisks?.(scenario.system, folder) ?? []) say(risk);
  say(isExternal ? 'trying each operation' : `starting the system to ${flow ? 'try each operation' : `read ${place}`}`);
  const running = await start(scenario);
  if (flow === undefined) {
    if (running.endpoint === undefined)
      throw new UsageError(`no service has a port at which to read ${place}: use --service and --port`);
    source = `http://${running.endpoint}${place}`;
    flow = await waitForDocument(plan, place, signal);
  }
  if (leavesOut === 'none') return { flow, failing };
  for (let count = 0; count < MAX_PLANS; count++) {
    await using user = await running.connect(await load(flow));
    const iterate = async () => {
      const iteration = await user.playRound();
      for (const { name, durationMs, failure } of iteration.requests)
        if (failure === undefined) fastestMs.set(name, Math.min(durationMs, fastestMs.get(name) ?? Infinity));
      return iteration;
    };
    const { failing: all, failure } = await findFailingOperations(flow.operations, iterate, {
      clock: systemClock,
      signal,
      mayBeStarting: !isExternal,
    });
    if (failure?.code === LOGIN_FAILED) throw new TrialError(`nothing was tested: ${failure.message}${flow.loginAdvice}`);
    const found: LeftOutOperation[] = all.filter(({ isServerError }) => leavesOut === 'failing' || !isServerError);
    if (found.length === 0 && inputs.size.ratePerSecond === undefined)
      found.push(...(await findTooSlow(flow.operations, fastestMs, minRate, listRemaining)));
    if (found.length === 0) break;
    for (const { operation, reason } of found) say(`${operation} is left out: ${reason}.`);
    failing.push(...found);
    flow = await plan().catch((error: unknown) => {
      throw error instanceof UsageError ? new TrialError(`nothing was tested: ${error.message}`) : error;
    });
  }
  return { flow, failing };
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
