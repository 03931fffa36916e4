// What a run prints by default, and with --verbose.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { httpServer } from '../../../src/harness/workloads/testing/servers.ts';
import { start, windtunnel } from '../../../src/cli/testing/windtunnel.ts';

const cwd = mkdtempSync(join(tmpdir(), 'windtunnel-screen-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

async function load(args: string[], env = {}) {
  let requests = 0;
  const server = await httpServer((_, response) => response.writeHead(++requests % 10 === 0 ? 503 : 200).end('busy'));
  onTestFinished(() => server.close());
  // A generator counts as late after 1/40 of the timeout. Those warnings would push other lines off the screen.
  const run = start(['http', server.address, '-n', '100', '--timeout', '5m', ...args], { cwd, env });
  return { code: (await run.ended).code, out: run.out(), err: run.err() };
}

test('http prints one screen, adds to the job summary, and names the command for the rest', async () => {
  const summary = join(cwd, 'job.md');
  writeFileSync(summary, 'an earlier command');
  const { code, out, err } = await load(['--threshold', 'p(50)<60000'], { GITHUB_STEP_SUMMARY: summary });
  expect(code, out + err).toBe(99);
  // A run that takes long also prints its progress, in lines that begin with the scenario's name.
  const screen = err.replaceAll(/^get-.*\n/gm, '') + out;
  expect(screen.trimEnd().split('\n').length).toBeLessThanOrEqual(25);
  expect(out).toMatch(
    /all +100 .* 10\.0% [^]*✓ response_time[^]*✗ operations_failed[^]*✗ 10 failed with HTTP_503: busy[^]*report\.html/,
  );
  expect(screen).not.toMatch(/\binfo\b|instrument|baseline|unchecked|checking the history/);
  expect(readFileSync(summary, 'utf8')).toMatch(/^an earlier command\n## ❌ Windtunnel: thresholds not held[^]*\| 100 \|/);
  const [, folder = ''] = /windtunnel report (\S+)/.exec(out) ?? [];
  expect((await windtunnel('report', join(cwd, folder))).out).toContain('service time');
});

test('--verbose prints every step and table, and a job summary that cannot be written is only reported', async () => {
  const { code, out, err } = await load(['--verbose', '--expect-status', '200,503'], { GITHUB_STEP_SUMMARY: cwd });
  expect(code, out + err).toBe(0);
  expect(err).toMatch(/connecting[^]*no job summary: EISDIR/);
  expect(out).toMatch(/service time[^]*changed\?/);
});
