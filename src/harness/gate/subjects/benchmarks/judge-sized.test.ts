import { expect, test } from 'vitest';
import type { SizedResult } from '../../../result/parts/sized-benchmarks.ts';
import { sampleSized } from '../../../result/testing/sample-sized.ts';
import type { Threshold } from '../../lists/thresholds.ts';
import { judgeSized, needsRound, type SizedRound } from './judge-sized.ts';

type Changes = Partial<SizedResult>;

/** Plays rounds as the gate does. Returns their number, and the rows that are not the same. */
function play(head: (round: number) => Changes, base: (round: number) => Changes = () => ({}), thresholds: Threshold[] = []) {
  const rounds: SizedRound[] = [];
  do rounds.push({ base: sampleSized(base(rounds.length)), head: sampleSized(head(rounds.length)) });
  while (needsRound('s/a', rounds, thresholds));
  const changed = judgeSized('s/a', rounds, thresholds).filter(({ verdict }) => verdict !== 'same');
  return [rounds.length, ...changed.map(({ id, verdict }) => `${id}: ${verdict}`)];
}

const slow = (small: number, limit: number): Changes => ({ cpuNanoseconds: [small, limit], growth: limit / small });

test.each<[string, Changes, unknown[]]>([
  ['nothing', {}, [1]],
  ['a fifth more CPU time', slow(1_200, 1_200), [1]],
  ['twice the CPU time at both sizes', slow(2_000, 2_000), [5, 's/a CPU time: slower']],
  ['a scan', slow(1_000, 6_000), [5, 's/a CPU time: slower', 's/a growth: slower']],
  ['a gain at the small size alone', slow(300, 1_000), [1]],
  ['a gain at both sizes', slow(300, 300), [5, 's/a CPU time: faster']],
  ['a leak', { leakBytes: 15 }, [5, 's/a leak: slower']],
  ['more bytes within the resolution', { leakBytes: 2 }, [1]],
  ['a coarser resolution', { leakBytes: 150, leakResolutionBytes: 1_600 }, [1]],
  ['twice the memory', { heldBytes: 8_000_000 }, [5, 's/a memory: slower']],
  ['a stall', { stallMs: 40 }, [5, 's/a stall: slower']],
  ['the pause of a garbage collection', { stallMs: 6 }, [1]],
])('%s in HEAD', (_, changes, expected) => {
  expect(play(() => changes)).toEqual(expected);
});

test('one undisturbed round of HEAD clears it', () => {
  expect(play((round) => (round === 3 ? {} : { stallMs: 40 }))).toEqual([4]);
});

test('one lucky round of BASE accuses nobody', () => {
  const base = (round: number): Changes => (round === 0 ? {} : slow(1_700, 1_700));
  expect(play(() => slow(1_700, 1_700), base)).toEqual([2]);
});

test.each(['s/a', 's/*', 's/a stall'])('an entry %s in thresholds.json allows more', (benchmark) => {
  const thresholds = [{ benchmark, change: '2000%' }];
  expect(play(() => ({ stallMs: 40 }), undefined, thresholds)).toEqual([1]);
});
