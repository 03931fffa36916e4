// What a whole run sends to a service, and what it keeps when its side files fail.

import { once } from 'node:events';
import { mkdirSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { runScenario } from './run.ts';
import type { RunScenarioOptions } from './run-options.ts';
import { loadScenarios } from '../scenario/discover.ts';
import { external } from '../scenario/scenario.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { validateScenario, withOverrides } from '../scenario/validate.ts';
import { smallStore } from '../testing/small-store.ts';

let folder: string;
beforeEach(() => {
  folder = makeTemporaryFolder('test');
});
afterEach(() => rmSync(folder, { recursive: true }));

function run(scenario: ValidScenario, more: Partial<RunScenarioOptions>): Promise<ScenarioResult> {
  const { signal } = new AbortController();
  return runScenario(scenario, { folder, seed: 1, clock: systemClock, signal, onStep() {}, onProgress() {}, ...more });
}

test('a running service receives the scheduled requests and nothing else', async () => {
  const received: string[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      received.push(String(bytes).split('\r\n')[0] ?? '');
      socket.end('HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n');
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const addresses = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  const system = external({ endpoints: addresses, httpEndpoints: addresses });
  const load = { executor: 'shared-iterations', vus: 1, iterations: 3, workload: { kind: 'http', url: '/a' } };
  await run(validateScenario({ name: 'a', description: 'A.', system, loads: { load } }, 'a'), {
    traces: { destination: undefined, sample: 0, resource: {} },
  });
  expect(received).toEqual(['GET /a HTTP/1.1', 'GET /a HTTP/1.1', 'GET /a HTTP/1.1']);
});

test('a history that cannot be read leaves the measurements, and the verdict unknown', async () => {
  const server = await smallStore();
  onTestFinished(() => server.close());
  const [scenario] = (await loadScenarios([join(import.meta.dirname, '../testing/small-store.scenario.ts')], '.')) as [
    ValidScenario,
  ];
  const onStep = (_: string, stage: string): void => {
    if (stage !== 'checking') return;
    rmSync(join(folder, scenario.name, 'history-set.jsonl'), { force: true });
    mkdirSync(join(folder, scenario.name, 'history-set.jsonl'));
  };
  const result = await run(withOverrides(scenario, { system: external({ httpEndpoints: [server.address] }) }), { onStep });
  expect(result).toMatchObject({ verdicts: { correct: 'unknown' }, checked: { operations: 3_200 } });
});
