// Runs `windtunnel resilience` on examples/fragile-shop, with real PostgreSQL and Redis. Most weaknesses are
// found by times, which need a calm machine, so their tests run at night.

import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { installed, start } from '../../src/cli/testing/windtunnel.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import { kindsIn, runMatrix } from './testing/matrix.ts';

const EXAMPLES = installed().examples;
const SHOP = join(EXAMPLES, 'fragile-shop', 'shop.scenario.ts');
const TIMEOUT_MS = 20 * 60_000;

const results = mkdtempSync(join(tmpdir(), 'windtunnel-resilience-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

const isReady =
  existsSync(join(EXAMPLES, 'node_modules')) &&
  ['postgres', 'redis-server'].every((server) => findProgram(server, widened(process.env['PATH']), EXAMPLES) !== undefined);
if (!isReady) process.stderr.write('\n!!! SKIPPED: fragile-shop needs PostgreSQL, Redis, and npm ci --prefix examples\n\n');

/** Expects that the rows show this weakness alone. Returns the arguments of the command that repeats it. */
async function expectNamed(weakness: string, rows: string): Promise<string[]> {
  const { code, result, output, folder } = await runMatrix(results, weakness, [SHOP, '--only', rows]);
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
    const repeat = start(await expectNamed(weakness, rows), { cwd: results, env: { WEAKNESS: weakness } });
    expect((await repeat.ended).code, repeat.out() + repeat.err()).toBe(99);
  });

  test('the sound shop has no weakness', { tags: 'nightly' }, async () => {
    const { code, result, output } = await runMatrix(results, 'none', [SHOP]);
    expect(kindsIn(result), output).toEqual([]);
    expect([code, result.rows.length, result.operations], output).toEqual([0, 22, ['GET /orders', 'GET /price']]);
    expect(result.rows[0]?.cells[0], output).toMatchObject({ operation: 'GET /orders', state: 'slower' });
  });
});
