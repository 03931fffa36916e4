// The child process that runs a scenario for the function `run`, for the gate, and for the cost of tracing.

import { once } from 'node:events';
import { join } from 'node:path';
import { known } from '../../runtime/assert.ts';
import { systemClock } from '../../runtime/clock.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { packageFolder } from '../../runtime/package-files.ts';
import { freshSeed } from '../../runtime/random.ts';
import { allowRestart } from '../../runtime/restart.ts';
import { traceDestinationOf } from '../../telemetry/trace-destination.ts';
import { ScenarioError } from '../options/options.ts';
import { json } from '../report/formats/json.ts';
import { RouteTable } from '../result/routes/route-table.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { acceptScenario, loadScenarios, systemIn } from '../scenario/discover.ts';
import type { System } from '../scenario/scenario.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { withOverrides } from '../scenario/validate.ts';
import { type OrderedScenario, type PassMessage, type PassOrder, RESULT_COPY, type RunOrder } from './child-order.ts';
import { createTerminalDisplay } from './display/terminal-display.ts';
import { runPlan } from './plan/run-plan.ts';
import { resolveTraceOptions } from './plan/trace-settings.ts';
import { runScenario } from './run.ts';
import { listenForInterruption, serveOrder } from './serve-order.ts';

await serveOrder(async (order: RunOrder | PassOrder, folder) => {
  if (order.kind === 'pass') return runPass(order, folder);
  process.exit(await runWhole(order, folder));
});

/** Resolves with the exit code. */
async function runWhole(order: RunOrder, folder: string): Promise<number> {
  const { scenario, seed = freshSeed(), duration, warmup, system, results } = order;
  // A run with a private network or simulated disks starts this program again in namespaces.
  allowRestart();
  if (!Number.isSafeInteger(seed) || seed < 0) throw new ScenarioError([`seed must be a whole number >= 0, not ${seed}`]);
  const loaded = await load(scenario, system?.kind === 'external' ? system : undefined);
  const durationMs = duration === undefined ? undefined : parseDuration(duration);
  const warmupMs = warmup === undefined ? undefined : parseDuration(warmup);
  const display = createTerminalDisplay();
  const destination = traceDestinationOf(process.env, display.warn);
  return runPlan(
    {
      command: ['run', typeof scenario === 'string' ? scenario : loaded.name],
      seed,
      scenarios: [withOverrides(loaded, { durationMs, warmupMs, system })],
      traces: resolveTraceOptions({ destination }, process.env, display.warn),
      results,
      reports: [{ reporter: json, file: join(folder, RESULT_COPY) }],
    },
    display,
  );
}

async function runPass({ scenario, changed, systemFile, learned, options }: PassOrder, folder: string): Promise<ScenarioResult> {
  const signal = listenForInterruption();
  const loaded = await load(scenario);
  const system = systemFile === undefined ? loaded.system : await systemIn(systemFile);
  return runScenario(
    { ...loaded, ...changed, system },
    {
      folder,
      ...options,
      routeTable: new RouteTable(learned),
      clock: systemClock,
      signal,
      beforeLoad: () => waitForParent(signal),
      onStep: (_text, stage) => tellParent({ type: 'step', stage }),
      onProgress: () => {},
    },
  );
}

/** @param system for a file whose scenario has none */
async function load(scenario: OrderedScenario, system?: System): Promise<ValidScenario> {
  if (typeof scenario !== 'string') return acceptScenario(scenario, 'scenario');
  const [loaded] = await loadScenarios([scenario], packageFolder('scenarios'), system);
  return known(loaded, 'a scenario');
}

async function waitForParent(signal: AbortSignal): Promise<void> {
  if (process.send === undefined) return;
  tellParent({ type: 'ready' });
  await once(process, 'message', { signal });
}

/** The callback takes the error of a message to a parent that has exited. */
function tellParent(message: PassMessage): void {
  process.send?.(message, () => {});
}
