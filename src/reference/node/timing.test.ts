import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { discardFolder } from '../../runtime/clean-up.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { startLoneNode } from './testing/lone-node.ts';
import { findTimingProblem } from './timing.ts';

function makeFolder(): string {
  const folder = makeTemporaryFolder('timing');
  onTestFinished(() => discardFolder(folder));
  return join(folder, 'n1');
}

test.each([
  [{}, undefined],
  [{ electionTimeoutMs: 60 }, undefined],
  [{ electionTimeoutMs: 50 }, 'the heartbeat of 50 ms must be at least 10 ms shorter than the election timeout of 50 ms'],
  [{ heartbeatMs: 141 }, 'the heartbeat of 141 ms must be'],
  [{ heartbeatMs: 0 }, 'the heartbeat must be above 0, not 0'],
  [{ electionTimeoutMs: NaN }, 'the election timeout must be above 0, not NaN'],
])('the problem of %o is %s', (timing, problem) => {
  expect(findTimingProblem(timing)?.slice(0, problem?.length)).toBe(problem);
});

test('startNode refuses impossible times before it makes its folder', async () => {
  const dataFolder = makeFolder();
  await expect(startLoneNode({ dataFolder, heartbeatMs: 500 })).rejects.toThrow(/heartbeat of 500 ms/);
  expect(existsSync(dataFolder)).toBe(false);
});

test('a node waits for its election timeout before it stands for election', async () => {
  const clock = new VirtualClock();
  const events: string[] = [];
  const onEvent = ({ event }: { readonly event: string }): void => void events.push(event);
  const node = await startLoneNode({ dataFolder: makeFolder(), clock, electionTimeoutMs: 2_000, heartbeatMs: 500, onEvent });
  onTestFinished(() => node.stop());
  const readTerm = async (): Promise<string | undefined> =>
    /^distributed_raft_term(?:{.*})? (\d+)$/m.exec(await (await fetch(`http://127.0.0.1:${node.httpPort}/metrics`)).text())?.[1];
  await vi.waitFor(() => expect(events).toContain('recovered'), { timeout: 30_000 });
  await clock.advanceAsync(1_990);
  expect(await readTerm()).toBe('0');
  await clock.advanceAsync(2_020);
  expect(await readTerm()).toBe('1');
});
