// Runs `windtunnel resilience` on the compose file of the fragile shop in Go, with a real PostgreSQL.

import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { needing } from '../../src/runtime/testing/loud-skips.ts';
import { nightly } from '../../src/runtime/testing/nightly.ts';
import { commandsIn, readRepositoryFile } from '../repository/testing/pages.ts';
import { kindsIn, runMatrix } from './testing/matrix.ts';

const TIMEOUT_MS = 20 * 60_000;

const SCRIPT = `import http from 'k6/http';
export const options = { vus: 2, duration: '1m', thresholds: { http_req_failed: ['rate==0'] } };
export default function () {
  for (const path of ['price', 'orders']) http.get(\`http://localhost:8080/\${path}\`);
}`;
const get = () => ({ get: { responses: { 200: { description: 'ok' } } } });
const DOCUMENT = stringify({ openapi: '3.0.0', paths: { '/price': get(), '/orders': get() } });

const succeeds = (program: string, ...args: string[]) => spawnSync(program, args).status === 0;
const canRunGo = needing(
  'Go and the image postgres:15',
  succeeds('go', 'version') && succeeds('docker', 'image', 'inspect', 'postgres:15'),
  'the shop in Go',
);

describe.skipIf(!canRunGo)('the shop in Go, from its compose file', { timeout: TIMEOUT_MS }, () => {
  let project: string;
  beforeAll(() => {
    project = mkdtempSync(join(tmpdir(), 'windtunnel-go-shop-'));
    cpSync(join(installed().examples, 'fragile-shop', 'go'), project, { recursive: true });
    writeFileSync(join(project, 'load.js'), SCRIPT);
    writeFileSync(join(project, 'openapi.yaml'), DOCUMENT);
    const built = spawnSync('go', ['build', '-o', 'shop'], { cwd: project, env: { ...process.env, CGO_ENABLED: '0' } });
    if (built.status !== 0) throw new Error(`go build failed: ${String(built.stderr)}`);
  }, TIMEOUT_MS);
  afterAll(() => rmSync(project, { recursive: true, force: true }));

  async function expectMatrix(args: readonly string[], weakness: string, rows: string) {
    const { code, result, output } = await runMatrix(project, weakness, [...args, '--only', rows]);
    expect([code, kindsIn(result)], output).toEqual(weakness === 'none' ? [0, []] : [99, [weakness]]);
    const outcomes = rows.split(',').map(() => (weakness === 'none' ? 'passed' : 'weak'));
    expect(
      result.rows.map(({ outcome }) => outcome),
      output,
    ).toEqual(outcomes);
    expect(result.operations, output).toEqual(expect.arrayContaining(['GET /orders', 'GET /price']));
  }

  test.for([
    ['--script', 'none', 'pricing:silent'],
    ['--openapi', 'dies', 'db:restart'],
    ...nightly(['--script', 'hangs', 'pricing:silent'], ['--openapi', 'none', 'db:restart,pricing:reset']),
  ] as const)("the README's command with %s, and WEAKNESS=%s in the rows %s", async ([flag, weakness, rows]) => {
    const [command, ...args] = commandsIn(readRepositoryFile('README.md')).findLast((each) => each.includes(flag)) ?? [];
    expect(command).toBe('resilience');
    await expectMatrix(args, weakness, rows);
  });

  test.for([
    ['multiplies-delay', 'db:slow'],
    ['amplifies', 'pricing:restart'],
    ['none', 'db:silent,pricing:restart'],
  ] as const)('--url, with WEAKNESS=%s in the rows %s', { tags: 'nightly' }, async ([weakness, rows]) => {
    await expectMatrix(['compose.yaml', '--url', '/orders', '--url', '/price'], weakness, rows);
  });
});
