// Runs `windtunnel resilience` on examples/fragile-shop, with real PostgreSQL and Redis. Most weaknesses are
// found by times, which need a calm machine, so their tests run at night.

import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { start } from '../../src/cli/testing/windtunnel.ts';
import { type Resilience, resilienceSchema } from '../../src/harness/result/documents/resilience.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import { needing } from '../../src/runtime/testing/loud-skips.ts';

const EXAMPLES = resolve(import.meta.dirname, '../../examples');
const SHOP = join(EXAMPLES, 'fragile-shop', 'shop.scenario.ts');
const TIMEOUT_MS = 20 * 60_000;

const results = mkdtempSync(join(tmpdir(), 'windtunnel-resilience-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

const isReady =
  existsSync(join(EXAMPLES, 'node_modules')) &&
  ['postgres', 'redis-server'].every((server) => findProgram(server, widened(process.env['PATH']), EXAMPLES) !== undefined);
if (!isReady) process.stderr.write('\n!!! SKIPPED: fragile-shop needs PostgreSQL, Redis, and npm ci --prefix examples\n\n');

async function resilience(weakness: string, args: readonly string[], scenario = SHOP) {
  const folder = mkdtempSync(join(results, 'run-'));
  const json = join(folder, 'copy.json');
  const command = start(['resilience', scenario, ...args, '--results', folder, `--reporter=json=${json}`], {
    env: { WEAKNESS: weakness },
  });
  const { code } = await command.ended;
  const output = command.out() + command.err();
  expect(existsSync(json), output).toBe(true);
  const result = resilienceSchema.parse(JSON.parse(readFileSync(json, 'utf8')));
  return { code, result, output, folder: join(folder, 'resilience', result.id) };
}

function kindsIn({ rows }: Resilience): string[] {
  return [...new Set(rows.flatMap(({ weaknesses }) => weaknesses.map(({ kind }) => kind)))];
}

/** Expects that the rows show this weakness alone. Returns the arguments of the command that repeats it. */
async function expectNamed(weakness: string, rows: string): Promise<string[]> {
  const { code, result, output, folder } = await resilience(weakness, ['--only', rows]);
  expect([code, kindsIn(result)], output).toEqual([99, [weakness]]);
  const { file, command } = result.rows[0]?.weaknesses[0]?.repeat ?? { file: '', command: '' };
  expect(readFileSync(join(folder, file), 'utf8')).toContain(command);
  return [...command.split(' ').slice(3), '--results', folder];
}

const PLANTED = [
  { weakness: 'dies', rows: 'db:restart' },
  { weakness: 'hangs', rows: 'db:silent' },
  { weakness: 'no-recovery', rows: 'db:restart' },
  { weakness: 'spreads', rows: 'db:silent' },
  { weakness: 'amplifies', rows: 'db:restart' },
  { weakness: 'leaks', rows: 'cache:silent' },
  { weakness: 'multiplies-delay', rows: 'db:slow' },
  { weakness: 'drops-requests', rows: 'api-1:deploy' },
  { weakness: 'needs-optional', rows: 'cache:restart' },
  { weakness: 'stale-connections', rows: 'db:idle-restart' },
  { weakness: 'fails-to-start', rows: 'db:down-at-start' },
];

describe.skipIf(!isReady)('fragile-shop', { timeout: TIMEOUT_MS }, () => {
  test('a replica that dies is named, also on a busy machine', async () => {
    const [command] = await expectNamed('dies', 'db:restart');
    expect(command).toBe('run');
  });

  test.for(PLANTED)('$weakness is named, and its scenario repeats it', { tags: 'nightly' }, async ({ weakness, rows }) => {
    const repeat = start(await expectNamed(weakness, rows), { env: { WEAKNESS: weakness } });
    expect((await repeat.ended).code, repeat.out() + repeat.err()).toBe(99);
  });

  test('the sound shop has no weakness', { tags: 'nightly' }, async () => {
    const { code, result, output } = await resilience('none', []);
    expect(kindsIn(result), output).toEqual([]);
    expect([code, result.rows.length, result.operations], output).toEqual([0, 20, ['GET /orders', 'GET /price']]);
    expect(result.rows[0]?.cells[0], output).toMatchObject({ operation: 'GET /orders', state: 'slower' });
  });
});

const succeeds = (program: string, ...args: string[]) => spawnSync(program, args).status === 0;
const canRunGo = needing(
  'Go and the image postgres:15',
  succeeds('go', 'version') && succeeds('docker', 'image', 'inspect', 'postgres:15'),
  'the shop in Go',
);

describe.skipIf(!canRunGo)('the shop in Go, from its compose file', { tags: 'nightly', timeout: TIMEOUT_MS }, () => {
  const project = join(results, 'go');
  beforeAll(() => {
    cpSync(join(EXAMPLES, 'fragile-shop', 'go'), project, { recursive: true });
    const built = spawnSync('go', ['build', '-o', 'shop'], { cwd: project, env: { ...process.env, CGO_ENABLED: '0' } });
    if (built.status !== 0) throw new Error(`go build failed: ${String(built.stderr)}`);
  }, TIMEOUT_MS);

  test.for([
    ['hangs', 'pricing:silent'],
    ['dies', 'db:restart'],
    ['multiplies-delay', 'db:slow'],
    ['amplifies', 'pricing:restart'],
    ['none', 'db:silent,pricing:restart,pricing:reset'],
  ] as const)('with WEAKNESS=%s in the rows %s', async ([weakness, rows]) => {
    const args = ['--url', '/orders', '--url', '/price', '--only', rows];
    const { code, result, output } = await resilience(weakness, args, join(project, 'compose.yaml'));
    expect([code, kindsIn(result)], output).toEqual(weakness === 'none' ? [0, []] : [99, [weakness]]);
  });

  const SCRIPT = `import http from 'k6/http';
export const options = { vus: 2, duration: '1m', thresholds: { http_req_failed: ['rate==0'] } };
export default function () {
  for (const path of ['price', 'orders']) http.get(\`http://localhost:8080/\${path}\`);
}`;
  const get = { get: { responses: { 200: { description: 'ok' } } } };
  const DOCUMENT = JSON.stringify({ openapi: '3.0.0', paths: { '/price': get, '/orders': get } });

  test.for([
    { flag: 'script', file: 'load.js', text: SCRIPT, weakness: 'hangs' },
    { flag: 'script', file: 'load.js', text: SCRIPT, weakness: 'none' },
    { flag: 'openapi', file: 'api.json', text: DOCUMENT, weakness: 'hangs' },
    { flag: 'openapi', file: 'api.json', text: DOCUMENT, weakness: 'none' },
  ])('--$flag gives a column for each request, with WEAKNESS=$weakness', async ({ flag, file, text, weakness }) => {
    writeFileSync(join(project, file), text);
    const args = [`--${flag}`, join(project, file), '--only', 'pricing:silent'];
    const { code, result, output } = await resilience(weakness, args, join(project, 'compose.yaml'));
    expect([code, kindsIn(result)], output).toEqual(weakness === 'none' ? [0, []] : [99, [weakness]]);
    expect(result.operations, output).toEqual(expect.arrayContaining(['GET /orders', 'GET /price']));
  });
});
