// Runs the example with a Playwright suite, which starts its own server.

import { existsSync, globSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { installed, windtunnelIn } from '../../src/cli/testing/windtunnel.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import { findProgram } from '../../src/harness/systems/members/find-program.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const CHROMIUM =
  process.env['WINDTUNNEL_CHROMIUM'] ??
  ['chromium-headless-shell', 'chromium'].flatMap((name) => findProgram(name, process.env['PATH'] ?? '', '.') ?? [])[0];

test.skipIf(CHROMIUM === undefined)(
  'an unchanged Playwright suite shows a loop with its line',
  { timeout: 240_000 },
  async () => {
    const folder = join(installed().examples, 'playwright');
    const results = makeTemporaryFolder('playwright');
    onTestFinished(() => rmSync(results, { recursive: true, force: true }));
    const args = ['run', 'compose.yaml', '--tests', 'npx --no-install playwright test', '--results', results];
    const { code, out, err } = await windtunnelIn(folder, args, { CI: 'true', CHROMIUM: CHROMIUM ?? '' });
    expect(code, out + err).toBe(0);
    const [path = ''] = globSync(join(results, '*/run.json'));
    const { survey, diagnosis } = (await readRun(path)).scenarios[0] ?? {};
    expect(survey?.routes).toMatchObject([
      { name: 'GET /' },
      { name: 'GET /notes', sent: 3, failed: 0, figures: { statements: { min: 1, max: 13 }, repeats: 12 } },
    ]);
    expect(survey?.routes[1]?.figures?.cpuMs?.['app']).toBeGreaterThan(0);
    expect(survey?.suite).toMatchObject({ statements: 16, otherStatements: 5 });
    const line =
      readFileSync(join(folder, 'server.js'), 'utf8')
        .split('\n')
        .findIndex((text) => text.includes('FROM tags')) + 1;
    expect(diagnosis?.findings.find(({ kind }) => kind === 'n-plus-one')?.evidence.join()).toContain(`server.js:${line}`);
    expect(existsSync(join(dirname(path), survey?.suite?.files ?? ''))).toBe(true);
  },
);
