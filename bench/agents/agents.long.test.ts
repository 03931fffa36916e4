import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

test('made-up operations of several agents are all counted, and their cost is told', async () => {
  const results = mkdtempSync(join(tmpdir(), 'windtunnel-agents-'));
  onTestFinished(() => rmSync(results, { recursive: true }));
  const args = ['--agents', '3', '--rates', '2000', '--seconds', '3', '--processes', '2', '--rounds', '1', '--results', results];
  const { stdout } = await promisify(execFile)(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args]);
  expect(stdout).toMatch(/^3 agents\n.*CPU\/million.*\n2,000\/s +6,000 +[\d.]+m?s +[\d.]+% +[\d.]+% +[\d.]+ s/);
  expect(readdirSync(results)).toHaveLength(1);
});
