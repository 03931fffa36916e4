// Waits for a run by the run.json that it saves while its load lasts.

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import type { Running } from '../../../src/cli/testing/windtunnel.ts';
import type { Phase, Run } from '../../../src/harness/result/schema.ts';

/** Resolves when the only run in the folder `results` has saved a successful operation, in `phase` if that is given. */
export async function waitForSuccess(running: Running, results: string, phase?: Phase): Promise<void> {
  const hasSuccess = () => {
    const [path] = globSync(join(results, '*', 'run.json'));
    const [scenario] = path === undefined ? [] : (JSON.parse(readFileSync(path, 'utf8')) as Run).scenarios;
    return scenario?.statistics.some((row) => row.outcome === 'ok' && row.count > 0 && row.phase === (phase ?? row.phase));
  };
  await vi.waitUntil(() => running.child.exitCode !== null || hasSuccess(), { timeout: 240_000, interval: 200 });
  expect(hasSuccess(), running.out() + running.err()).toBe(true);
}
