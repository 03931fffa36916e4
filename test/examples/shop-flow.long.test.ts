// Runs flows on Express with express-session. The shop's own counts must equal those of the result.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { scenarioFolder } from '../../src/cli/testing/scenario-folder.ts';
import type { Running } from '../../src/cli/testing/windtunnel.ts';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import type { ScenarioResult } from '../../src/harness/result/schema.ts';
import { EXIT } from '../../src/runtime/exit-code.ts';

const EXAMPLE = join(installed().examples, 'shop-flow');
const SCENARIO = join(EXAMPLE, 'shop.scenario.ts');

const isInstalled = existsSync(join(EXAMPLE, '../node_modules/express-session'));

const folder = scenarioFolder('shop');
beforeEach(({ skip }) => skip(!isInstalled, 'its packages are missing: npm ci --prefix examples'));

interface Counts {
  readonly logins: Readonly<Record<string, number>>;
  readonly revenue: number;
}

async function startShop() {
  const child = spawn(process.execPath, [join(EXAMPLE, 'server.js')], { env: { ...process.env, PORT: '0' } });
  onTestFinished(() => void child.kill('SIGKILL'));
  const address = String(await once(child.stdout, 'data'))
    .trim()
    .replace('shop on ', '');
  return { address, counts: async (): Promise<Counts> => (await fetch(`http://${address}/counts`)).json() as Promise<Counts> };
}

async function startAgents(): Promise<string[]> {
  const token = join(folder.path, 'token');
  writeFileSync(token, 'the token of this test, which is long enough');
  const agents = [1, 2].map(() => folder.start(['agent', '--listen', '127.0.0.1:0', '--token-file', token]));
  await Promise.all(agents.map((agent) => agent.printed(/agent on \S+;/)));
  return ['--agents', agents.map((agent) => /agent on (\S+);/.exec(agent.err())?.[1]).join(), '--agent-token-file', token];
}

const run = (file: string, args: readonly string[] = [], env = {}) =>
  folder.start(['run', file, '--results', join(folder.path, 'results'), ...args], { env });

/** Copies the example without its threshold on a time, which a slow machine may miss. */
function copyWithoutTimes(): string {
  const copy = join(folder.path, 'shop.scenario.ts');
  writeFileSync(copy, readFileSync(SCENARIO, 'utf8').replace(/^ *'request_time.*\n/m, ''));
  copyFileSync(join(EXAMPLE, 'customers.csv'), join(folder.path, 'customers.csv'));
  return copy;
}

async function resultOf(running: Running, exitCode: number): Promise<ScenarioResult> {
  expect((await running.ended).code, running.out() + running.err()).toBe(exitCode);
  return (await folder.resultOf(join(folder.path, 'results'))).scenarios[0] as ScenarioResult;
}

const countOf = ({ steps = [] }: ScenarioResult, name: string) =>
  steps.reduce((sum, { operation, outcome, count }) => sum + (operation === name && outcome === 'ok' ? count : 0), 0);

/** Runs the example in two generators or agents, as `args` say. */
async function expectEqualCounts(args: readonly string[]): Promise<ScenarioResult> {
  const shop = await startShop();
  const result = await resultOf(run(copyWithoutTimes(), args, { SHOP: shop.address }), EXIT.passed);
  const counts = await shop.counts();
  expect(result.instrument.generators?.map(({ started }) => started)).toEqual([30, 25]);
  expect(counts).toEqual({
    opened: 1,
    closed: 1,
    logins: Object.fromEntries(Array.from({ length: 11 }, (_, at) => [String(at + 1).padStart(3, '0'), 1])),
    views: 55,
    orders: 55,
    revenue: expect.any(Number),
  });
  expect(['login', 'GET /items/:id', 'buy'].map((name) => countOf(result, name))).toEqual([11, 55, 55]);
  expect(result.ownMetrics).toMatchObject([
    { kind: 'check', count: 55, passed: 55 },
    { kind: 'counter', name: 'revenue', sum: counts.revenue },
    { kind: 'trend', name: 'price', count: 55, mean: expect.closeTo(counts.revenue / 55, 2) },
  ]);
  expect(JSON.stringify(result)).not.toContain('tea for');
  return result;
}

test("with two agents, the shop's counts equal ours", { tags: 'nightly' }, async () => {
  const result = await expectEqualCounts([...(await startAgents()), '--generators', '1']);
  expect(result.instrument.agents).toHaveLength(2);
});

test("with two generators, the shop's counts equal ours", async () => {
  await expectEqualCounts(['--generators', '2']);
  const [traces = ''] = globSync(join(folder.path, 'results/*/*/traces.jsonl'));
  expect(readFileSync(traces, 'utf8')).toMatch(/"name":"buy"/);
});

test('--once starts the shop, and prints each request and answer without secrets', async () => {
  const running = folder.start(['run', SCENARIO, '--once'], { cwd: folder.path });
  expect(await running.ended, running.out() + running.err()).toMatchObject({ code: 0 });
  const out = running
    .out()
    .replaceAll(/http:\/\/[\d.:]+/g, '')
    .replace(/items\/\d/, 'items/N');
  expect(
    out
      .match(/^(setup|load.*|teardown|  > [A-Z]+ \S+|  < \d{3}|.*[✓✗] \D*)/gm)
      ?.map((line) => line.trim().split('\n')[0])
      .join(' | '),
  ).toBe(
    [
      'setup | > POST /sale | < 200 | load customers | > POST /login | < 303 | > GET /account | < 200',
      '> GET /items | < 200 | > GET /items/N | < 200 | > POST /orders | < 201',
      '✓ check the order is of this customer | ✓ the flow succeeded in | teardown | > DELETE /sale | < 200',
    ].join(' | '),
  );
  expect(out).toContain('> customer=001&password=***');
  expect(out).toContain('> cookie: connect.sid=***');
  expect(existsSync(join(folder.path, 'results'))).toBe(false);
});

const HOOKS =
  "setup: ({ http }) => http.post('/sale').then((reply) => reply.json()), teardown: ({ http }) => http.delete('/sale')";

function scenarioOn(address: string, load: string, hooks = HOOKS): string {
  return folder.writeOwn(`system: { kind: 'external', httpEndpoints: ['${address}'] }, operationTimeout: '20s', ${hooks},
    loads: { a: { executor: 'constant-vus', vus: 3, duration: '10m', ${load} } }`);
}

test('a mix uses each row once in two generators, and the load ends with the last', async () => {
  const shop = await startShop();
  const ids = Array.from({ length: 31 }, (_, at) => `0${at}`);
  writeFileSync(
    join(folder.path, 'a.csv'),
    `\uFEFFAccounts;\r\n;\r\ncustomer;password\r\n${ids.map((id) => `${id};tea for ${id}\r\n`).join('')}`,
    'utf16le',
  );
  const load = `data: { account: { file: 'a.csv', order: 'once' } }, workload: { kind: 'mix', of: {
    plain: { kind: 'http', url: '/login', expectStatus: [303], request: async ({ data }) => ({ body: data.account }) },
    flow: { kind: 'function', weight: 2, run: async ({ http, data, setup, check }) => {
      await http.post('/login', { form: data.account });
      check('no sale', setup.coupon === undefined);
    } } } }`;
  const result = await resultOf(run(scenarioOn(shop.address, load), ['--generators', '2']), EXIT.thresholds);
  expect((await shop.counts()).logins).toEqual(Object.fromEntries(ids.map((id) => [id, 1])));
  expect(result.totals).toMatchObject({ ok: 31, fail: 0, info: 0 });
  expect(new Set(result.statistics.map(({ operation }) => operation))).toEqual(new Set(['plain', 'flow']));
  expect(result.thresholds).toContainEqual(
    expect.objectContaining({ metric: 'checks', observed: 0, isDefault: true, passed: false }),
  );
});

test('teardown runs after Ctrl-C', async () => {
  const shop = await startShop();
  const login = "await http.post('/login', { form: { customer: 'a', password: 'tea for a' } }); await pause('200ms');";
  const running = run(scenarioOn(shop.address, `workload: { kind: 'function', async run({ http, pause }) { ${login} } }`));
  await vi.waitFor(async () => expect((await shop.counts()).logins['a']).toBeGreaterThan(3), { timeout: 60_000, interval: 100 });
  running.child.kill('SIGINT');
  const result = await resultOf(running, EXIT.interrupted);
  expect(await shop.counts()).toMatchObject({ opened: 1, closed: 1, logins: { a: countOf(result, 'POST /login') } });
});

test('teardown runs after a flow has ended its generator', { tags: 'nightly' }, async () => {
  const shop = await startShop();
  const result = await resultOf(
    run(scenarioOn(shop.address, "workload: { kind: 'function', run: () => process.exit(3) }")),
    EXIT.invalid,
  );
  expect(result.statusReason).toContain('ended by itself, with code 3');
  expect(await shop.counts()).toMatchObject({ opened: 1, closed: 1 });
});

test('no load begins after a setup that failed', async () => {
  const shop = await startShop();
  const load = "workload: { kind: 'function', run: ({ http }) => http.post('/sale') }";
  const result = await resultOf(run(scenarioOn(shop.address, load, HOOKS.replace('/sale', '/orders'))), EXIT.error);
  expect(result.statusReason).toMatch(/^setup failed: POST \/orders: .*log in first/);
  expect(await shop.counts()).toMatchObject({ opened: 0, closed: 0 });
});
