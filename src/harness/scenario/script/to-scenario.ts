// Makes an ordinary scenario of a script: its scenarios become loads of flows, and its `setup` and `teardown` become hooks.

import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { basename, dirname, resolve } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { systemClock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { shortPath } from '../../../runtime/folders.ts';
import { withoutFallback } from '../../../runtime/stop-signals.ts';
import { ScenarioError } from '../../options/options.ts';
import { partsOf } from '../../workloads/clients/client-parts.ts';
import type { FlowContext } from '../../workloads/function/inputs.ts';
import type { SetupContext, TeardownContext } from '../hook-inputs.ts';
import type { Load } from '../loads.ts';
import type { Scenario } from '../scenario.ts';
import { writeLog } from '../../k6/console.ts';
import { isScriptReference } from './k6-script.ts';
import type { K6ScriptOptions } from '../../k6/script-options.ts';
import { withPlace } from '../../k6/loading/parse.ts';
import type { ScriptLoad } from '../../k6/loads.ts';
import { LoadedScript } from '../../k6/script.ts';
import { copyOf, SCRIPT_DATA, scriptDataOf } from '../../k6/setup-data.ts';
import type { UserHost } from '../../k6/user.ts';
import { SCRIPT_TIMEOUT_MS, type ValidScript } from '../../k6/valid-script.ts';

/** How long an iteration waits after the test was stopped, so that users do not spin until the run has heard of it. */
const STOPPED_PAUSE = '1s';

export interface ScriptScenario {
  readonly exported: Scenario;
  readonly script: ValidScript;
  readonly loaded: LoadedScript;
}

/** A thread loads a script once, like a module. */
const scripts = new Map<string, Promise<LoadedScript>>();

function loadScript(path: string, options: K6ScriptOptions): Promise<LoadedScript> {
  const key = JSON.stringify([path, options]);
  const script = scripts.get(key) ?? withoutFallback(systemClock, () => LoadedScript.load(path, options, !isMainThread));
  scripts.set(key, script);
  return script;
}

/** Returns the scenario for a script that runs by itself, against the addresses that it names. @throws ScenarioError */
export async function scenarioOfScript(path: string): Promise<ScriptScenario> {
  const loaded = await loadScript(path, {});
  const name = basename(path)
    .replace(/\.[cm]?[jt]s$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, '-')
    .replaceAll(/^-|-$/g, '');
  const scenario = {
    name: name || 'script',
    description: `The k6 script ${basename(path)}.`,
    system: { kind: 'external' } as const,
    warmup: '0s',
    loads: {},
  };
  return {
    exported: withScript(scenario, loaded),
    script: { ...loaded.valid, files: [...loaded.files.paths], isAlone: true },
    loaded,
  };
}

/** Replaces the result of `k6Script` among a scenario's loads. @param module the scenario's file @throws ScenarioError */
export async function expandScript(scenario: Scenario, module: string, origin: string): Promise<ScriptScenario> {
  const entries = Object.entries<unknown>(scenario.loads);
  const [reference, second] = entries.map(([, load]) => load).filter(isScriptReference);
  if (reference === undefined || second !== undefined)
    throw new ScenarioError([
      `${origin}: a scenario can take loads from only one k6 script. Merge the scripts, or write one scenario for each`,
    ]);
  const { k6Script: file, ...options } = reference;
  const unknown = Object.keys(options).find((name) => name !== 'env' && name !== 'addresses');
  if (unknown !== undefined)
    throw new ScenarioError([`${origin}: k6Script has no option '${unknown}'; it has env and addresses`]);
  const path = resolve(dirname(module), file);
  if (!existsSync(path))
    throw new ScenarioError([
      `${origin}: k6Script names ${shortPath(path)}, which does not exist. Correct the path, which is relative to the scenario file`,
    ]);
  const loaded = await loadScript(path, options);
  const loads = Object.fromEntries(entries.filter(([, load]) => !isScriptReference(load))) as Scenario['loads'];
  const twice = loaded.loads.find(({ name }) => name in loads);
  if (twice !== undefined) throw new ScenarioError([`${origin}: loads.${twice.name} is also a scenario of ${file}; rename one`]);
  const exported = withScript({ warmup: '0s', ...scenario, loads }, loaded);
  return { exported, script: { ...loaded.valid, files: [...loaded.files.paths], isAlone: false }, loaded };
}

/** Adds a script to a scenario. The scenario's own options take precedence. */
function withScript(scenario: Scenario, script: LoadedScript): Scenario {
  const { options, hasSetup, hasTeardown } = script;
  const { setup, teardown, clients } = scenario;
  const loads = script.loads.map((load) => [
    load.name,
    { ...load.options, workload: { kind: 'function', run: flowOf(script, load) } },
  ]);
  const hosts = Object.fromEntries(
    Object.entries(options.hosts).filter(([name, address]) => isIP(address) !== 0 && !name.includes('*')),
  );
  const http = {
    ...(options.noVUConnectionReuse && { connectionsPer: 'iteration' as const }),
    ...(options.insecureSkipTLSVerify && { tls: { insecure: true } }),
    ...(Object.keys(hosts).length > 0 && { hosts }),
    ...clients?.http,
  };
  const hook = async (name: string, context: SetupContext, data?: unknown): Promise<unknown> =>
    copyOf(await script.createHookUser().call(name, copyOf(data), hostOf(context.http, undefined)));
  return {
    // These options describe all users together, which only one thread can know.
    ...((options.rps > 0 || script.files.mentions('instance')) && { generators: 1 }),
    operationTimeout: `${SCRIPT_TIMEOUT_MS}ms`,
    setupTimeout: `${Math.max(options.setupTimeout, options.teardownTimeout).toFixed(3)}ms`,
    ...scenario,
    clients: { ...clients, http },
    loads: { ...(Object.fromEntries(loads) as Record<string, Load>), ...scenario.loads },
    ...(hasSetup && {
      // The scenario's own setup comes first, because it may prepare what the script expects to find.
      setup: async (context: SetupContext) => ({
        ...((await setup?.(context)) as object),
        [SCRIPT_DATA]: await hook('setup', context),
      }),
    }),
    ...(hasTeardown && {
      teardown: async (context: TeardownContext) => {
        await hook('teardown', context, scriptDataOf(context.setup));
        await teardown?.(context);
      },
    }),
  };
}

function hostOf(http: FlowContext['http'], flow: UserHost['flow']): UserHost {
  const { shared, use, pools } = partsOf(http);
  const { clock, measures, clients } = shared.context;
  const timeoutMs = clients?.http?.timeoutMs ?? (flow === undefined ? undefined : use.timeoutMs);
  return { shared, use, pools, clock, measures, load: use.load, flow, timeoutMs };
}

function flowOf(script: LoadedScript, load: ScriptLoad): (flow: FlowContext) => Promise<void> {
  const { progress } = script;
  return async (flow) => {
    if (script.stoppedBy !== undefined) {
      await flow.pause(STOPPED_PAUSE);
      throw script.stoppedBy;
    }
    const { user, data } = script.users.take(load, flow);
    const host = hostOf(flow.http, flow);
    const startMs = host.clock.now();
    user.beginIteration(flow);
    progress.active++;
    try {
      await user.call(load.exec, data, host);
    } catch (error) {
      withPlace(error);
      // The summary counts the errors. A job that keeps a log may search it for them.
      const isCutOff = host.use.isCancelled || flow.signal.aborted;
      if (typeof script.settings.logOutput === 'object' && !isCutOff) writeLog(script.settings, 'error', errorMessage(error));
      throw error;
    } finally {
      progress.active--;
      const elapsedMs = host.clock.now() - startMs;
      if (host.use.isCancelled || flow.signal.aborted || script.stoppedBy !== undefined) progress.interrupted++;
      else {
        progress.completed++;
        user.record('iterations', 1);
        user.record('iteration_duration', elapsedMs);
        const restMs = script.options.minIterationDuration - elapsedMs;
        if (restMs > 0) await flow.pause(`${restMs.toFixed(3)}ms`);
      }
    }
  };
}
