// Runs a script in this thread against a server on loopback, without generators or a result.

import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { listen } from '../../../runtime/listen.ts';
import { Random } from '../../../runtime/random.ts';
import { connectDrivers, type RunAddresses } from '../../load/generators/connect.ts';
import { Recorder } from '../../load/statistics/recorder.ts';
import { hasScriptStopped, scriptNotes, scriptResultOf } from '../../load/statistics/thresholds/script-result.ts';
import { allThresholds, evaluateThresholds, LiveThresholds } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import type { Measures } from '../../workloads/measures.ts';
import type { Answer, PlannedOperation } from '../../workloads/operation.ts';
import { loadScenarios } from '../../scenario/discover.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';

export interface Received {
  readonly line: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Returns false to leave the request to the default, which responds with the request as JSON. */
type Respond = (request: Received, response: ServerResponse) => unknown;

export async function openServer(respond: Respond = () => false) {
  const received: Received[] = [];
  const server = createServer((request, response) => {
    void request.toArray().then((pieces) => {
      const { method, url, headers } = request;
      const one = { line: `${method} ${url}`, headers, body: Buffer.concat(pieces) };
      received.push(one);
      if (respond(one, response) === false) response.end(JSON.stringify({ url, headers, body: one.body.toString() }));
    });
  });
  const address = `127.0.0.1:${await listen(server)}`;
  onTestFinished(() => server.close().closeAllConnections());
  return { address, origin: `http://${address}`, received, lines: () => received.map(({ line }) => line) };
}

/** Writes files into a new folder, and returns the path of the first. */
export function writeFiles(files: Readonly<Record<string, string | Buffer>>): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'script-')));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return join(folder, Object.keys(files)[0] as string);
}

export async function loadScript(files: string | Readonly<Record<string, string | Buffer>>): Promise<ValidScenario> {
  const [scenario] = await loadScenarios([writeFiles(typeof files === 'string' ? { 'test.js': files } : files)], tmpdir());
  return scenario as ValidScenario;
}

interface ScriptRun {
  readonly users?: number;
  readonly iterations?: number;
  readonly addresses?: RunAddresses;
}

/** Runs `setup`, then the iterations of each load with its users side by side, and then `teardown`. */
export async function runScript(
  files: Parameters<typeof loadScript>[0],
  { users = 1, iterations = 1, addresses = { endpoints: [], httpEndpoints: [] } }: ScriptRun = {},
) {
  const scenario = await loadScript(files);
  const script = scenario.script as NonNullable<ValidScenario['script']>;
  const recorder = new Recorder(() => 'baseline', 0, [], undefined, undefined, undefined, script);
  const requests: string[] = [];
  const checks: Record<string, number[]> = {};
  let uncaught = 0;
  const measures: Measures = {
    request: (_load, name, _startMs, _endMs, answer) => requests.push(`${name}: ${answer.outcome === 'ok' ? 'ok' : answer.code}`),
    sample(load, kind, name, value) {
      if (kind === 'script') recorder.sampled({ load, kind, name, value, atMs: 0 });
      if (kind === 'uncaught-request') uncaught += value;
      if (kind === 'check') (checks[name] ??= []).push(value);
    },
  };
  const setup = { value: undefined as unknown };
  const drivers = await connectDrivers({ ...addresses, scenario, clock: systemClock, random: new Random(1), measures, setup });
  onTestFinished(() => drivers.close());
  const runHook = async (name: 'setup' | 'teardown') => {
    const { value, problem, samples = [] } = (await drivers.runHook?.(name)) ?? {};
    if (problem !== undefined) throw new Error(problem);
    recorder.sampledInHook(samples, 0);
    return value;
  };
  setup.value = await runHook('setup');
  const answers: Answer[] = [];
  for (const load of Object.keys(scenario.loads)) {
    const runUser = async (user: number) => {
      for (let at = 0; at < iterations; at++) {
        const operation = { load, operation: 'function', user, iteration: at * users + user } as unknown as PlannedOperation;
        answers.push(await drivers.invoke(operation, new AbortController().signal));
      }
    };
    await Promise.all(Array.from({ length: users }, (_, user) => runUser(user)));
  }
  await runHook('teardown');
  const test = { durationMs: 2_000, isAlone: script.isAlone };
  const runningTime = () => test.durationMs;
  const thresholds = evaluateThresholds(allThresholds(scenario), recorder, runningTime, { faults: [], test });
  const crossed = new LiveThresholds(script.thresholds, recorder).crossed(test.durationMs, runningTime);
  return {
    scenario,
    requests,
    checks,
    uncaught,
    failedChecks: Object.keys(checks).filter((name) => checks[name]?.includes(0)),
    errors: answers.flatMap((answer) => (answer.outcome === 'ok' ? [] : [answer.message])),
    steps: answers.flatMap(({ steps = [] }) => steps.map(({ name }) => name)),
    observed: Object.fromEntries(thresholds.map(({ metric, observed }) => [metric, observed])),
    thresholds,
    result: scriptResultOf(script, recorder, thresholds, test.durationMs),
    notes: scriptNotes(script, recorder),
    mustEnd: crossed.length > 0 || hasScriptStopped(recorder),
  };
}
