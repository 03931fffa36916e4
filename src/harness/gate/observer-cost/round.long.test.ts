import { expect, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { isRunning } from '../../../runtime/process-identity.ts';
import { childrenOf, membersOfFamily } from '../../systems/members/process-family.ts';
import { isStopped } from '../../systems/members/process-pause.ts';
import { runRound } from './round.ts';

const WAYS = [undefined, { sample: 0, destination: undefined, resource: { 'service.name': 'test' } }];

/** Resolves when the variants take turns. */
async function startRound(measuredMs: number) {
  const abort = new AbortController();
  const others = childrenOf(process.pid);
  const runs = runRound(WAYS, { seed: 1, warmUpMs: 500, measuredMs, clock: systemClock, signal: abort.signal });
  const roots = childrenOf(process.pid).filter((pid) => !others.includes(pid));
  await vi.waitUntil(() => roots.some(isStopped), 60_000);
  const all = roots.flatMap((root) => membersOfFamily({ root }));
  const nothingLeft = () => vi.waitFor(() => expect(all.filter((pid) => isRunning(pid, 0))).toEqual([]), 60_000);
  return { runs, abort, roots, nothingLeft };
}

test('variants take turns, and only one of them has traces', async () => {
  const { runs, nothingLeft } = await startRound(1_500);
  const [off, kept] = await runs;
  expect([off?.result.verdicts.correct, kept?.result.verdicts.correct]).toEqual(['valid', 'valid']);
  expect([off?.result.traces, kept?.result.traces?.incomplete]).toEqual([undefined, 0]);
  expect(off?.turns.length).toBe(kept?.turns.length);
  await nothingLeft();
});

test('an aborted round has no runs and leaves no process', { tags: 'nightly' }, async () => {
  const { runs, abort, nothingLeft } = await startRound(60_000);
  abort.abort();
  expect(await runs).toEqual([]);
  await nothingLeft();
});

test('a killed variant ends the round with an error', { tags: 'nightly' }, async () => {
  const { runs, roots, nothingLeft } = await startRound(60_000);
  process.kill(roots[0] as number, 'SIGKILL');
  await expect(runs).rejects.toThrow('observer cost: the run left no result (SIGKILL)');
  await nothingLeft();
});
