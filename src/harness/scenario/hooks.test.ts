import { writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import type { Closable } from '../workloads/driver.ts';
import { contextOf } from '../workloads/testing/driver-of.ts';
import { closedPort } from '../workloads/testing/servers.ts';
import { runHook } from './hooks.ts';
import type { ValidScenario } from './valid-scenario.ts';

async function problemOfSetup(body: string): Promise<string | undefined> {
  const folder = makeTemporaryFolder('hooks');
  const module = join(folder, 'hooks.scenario.mjs');
  const made: Closable[] = [];
  onTestFinished(async () => {
    for (const each of made) await each.close();
    await rm(folder, { recursive: true });
  });
  const loads =
    "{ a: { executor: 'constant-vus', vus: 1, duration: '1s', workload: { kind: 'http', url: 'http://127.0.0.1/' } } }";
  writeFileSync(
    module,
    `export default { name: 'hooks', description: 'A setup.', warmup: '0s', system: { kind: 'external' }, loads: ${loads}, async setup({ http }) { ${body} } };`,
  );
  const scenario = { name: 'hooks', module, hooks: { setup: true, timeoutMs: 30_000 } } as ValidScenario;
  return (await runHook('setup', scenario, contextOf({ httpEndpoints: [await closedPort()] }, made), undefined)).problem;
}

test.each([
  "const seed = http.post('/seed'); seed.then(() => {}); await seed.catch(() => {});",
  "Promise.reject(new Error('no seed'));",
])('an error that setup does not handle fails it: %s', async (body) => {
  expect(await problemOfSetup(body)).toMatch(/^setup failed: .*seed.*, at .*hooks\.scenario\.mjs:1.*is an await missing\?$/);
});

test('setup may catch a failed request, but not leave one behind', async () => {
  expect(await problemOfSetup("await http.post('/seed').catch(() => {});")).toBeUndefined();
  expect(await problemOfSetup("http.post('/seed').then(() => {});")).toContain('await each request');
});
