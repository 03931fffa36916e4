import { expect, test } from 'vitest';
import { accept } from '../../lists/accepted.ts';
import { BUSY, simulateGate } from './testing/simulated-service.ts';

test('unchanged code passes, with one start of each side', async () => {
  const { exit, subjects, starts, running, summary } = await simulateGate({ seed: 1 });
  expect([exit.code, starts, running]).toEqual([0, ['base', 'head'], 0]);
  expect(subjects.map(({ id }) => id)).toEqual([
    'shop p50',
    'shop p99',
    ...Array.from({ length: 10 }, (_, route) => `shop web: r${route} p50`),
  ]);
  expect(summary).toEqual({
    name: 'shop',
    turnMs: 1_600,
    measures: ['time', 'tail', 'failures', 'cpu', 'resident', 'leak', 'calls'],
  });
});

test('one route of ten that is 20 % slower is named, and confirmed on new systems', async () => {
  const { exit, worse, starts, running } = await simulateGate({ seed: 2, head: { slowdown: 1.2 } });
  expect([exit.code, worse, starts, running]).toEqual([94, ['shop web: r0 p50'], ['base', 'head', 'head', 'base'], 0]);
});

test('a process that is slow by chance raises no alarm', async () => {
  const { exit, subjects } = await simulateGate({ seed: 3, head: (start) => ({ slowdown: start === 0 ? 1.2 : 1 }) });
  expect(exit.code).toBe(0);
  expect(subjects.find(({ id }) => id === 'shop web: r0 p50')?.reason).toContain('a second measurement did not confirm');
});

test.for([
  ['a new N+1', { statements: 13 }, ['shop api: GET /r0 statements']],
  ['a leak', { leakBytes: 20_000 }, ['shop api: memory growth per request']],
  ['more CPU time', { cpuFactor: 1.3 }, ['shop api: CPU time per request']],
  ['a route that always fails', { failing: 1 }, ['shop failures', 'shop web: r0 failures']],
  ['a route that fails at times', { failing: 0.1 }, ['shop failures', 'shop web: r0 failures']],
] as const)('%s is a regression', async ([, head, ids]) => {
  const { exit, worse } = await simulateGate({ seed: 4, head });
  expect([exit.code, worse]).toEqual([94, ids]);
});

test('one more statement in the spans is listed, and passes', async () => {
  const { exit, subjects } = await simulateGate({ seed: 4, head: { statements: 4 } });
  expect(exit.code).toBe(0);
  expect(subjects.find(({ measure }) => measure === 'calls')).toMatchObject({ verdict: 'same', base: 3, head: 4 });
});

test('a route that is five times slower ends a busy gate early, without new systems', async () => {
  const { worse, starts, subjects } = await simulateGate({ seed: 2, head: { slowdown: 5, heapBytes: 200e6 }, noise: BUSY });
  expect(subjects.find(({ measure }) => measure === 'resident')?.verdict).toBe('undecided');
  expect(worse).toContain('shop web: r0 p50');
  expect(starts).toEqual(['base', 'head']);
  expect(subjects.find(({ id }) => id === 'shop web: r0 p50')?.first.rounds.length).toBeLessThanOrEqual(10);
  expect(subjects.map(({ reason }) => reason).join()).toMatch(
    /stopped after \d+ rounds, because another figure is clearly worse/,
  );
});

test.for([{ minChange: 9 }, { acceptances: [{ benchmark: 'shop web: r0 p50', ratio: 9, reason: 'x', commit: '0123456' }] }])(
  'a large slowdown that may pass because of %j does not hide a leak',
  async (limits) => {
    const { worse } = await simulateGate({ seed: 4, head: { slowdown: 5, leakBytes: 20_000 }, ...limits });
    expect(worse).toContain('shop api: memory growth per request');
  },
);

test('many failures on both sides are no regression, and no pass', async () => {
  const { exit, worse } = await simulateGate({ seed: 5, base: { failing: 1 }, head: { failing: 1 } });
  expect([exit.code, worse]).toEqual([96, []]);
  expect(exit.reasons[0]).toMatch(/^shop p50 is undecided: HEAD: operations_failed rate<0.01 did not hold/);
});

test.for(['shop', 'shop web: r0 *'])('the entry %s of thresholds.json allows a slower route', async (benchmark) => {
  const { exit } = await simulateGate({ seed: 7, head: { slowdown: 1.2 }, thresholds: [{ benchmark, change: '40%' }] });
  expect(exit.code).toBe(0);
});

test('an accepted slowdown of the whole scenario covers its routes up to its ratio, and not their statements', async () => {
  const { subjects } = await simulateGate({ seed: 8, head: { slowdown: 2, statements: 9 } });
  const leftBy = (benchmark: string, ratio: number) =>
    subjects
      .map((each) => accept(each, [{ benchmark, ratio, reason: 'checks the tax', commit: '0123456' }]))
      .flatMap(({ id, verdict }) => (verdict === 'slower' && id.includes('r0') ? id : []));
  expect(leftBy('shop p50', 2.2)).toEqual(['shop api: GET /r0 statements']);
  expect(leftBy('shop throughput', 0.45)).toEqual(['shop api: GET /r0 statements']);
  expect(leftBy('shop p50', 1.5)).toContain('shop web: r0 p50');
  expect(leftBy('sho p50', 2.2)).toContain('shop web: r0 p50');
});

test.for([
  [10, 30, 0, 'same'],
  [30, 5, 0, undefined],
  [10, 60, 94, 'slower'],
  [60, 10, 0, 'faster'],
] as const)('memory that goes from %i MB to %i MB gives exit code %i and the row %s', async ([from, to, code, verdict]) => {
  const { exit, subjects } = await simulateGate({ seed: 1, base: { heapBytes: from * 1e6 }, head: { heapBytes: to * 1e6 } });
  expect([exit.code, subjects.find(({ measure }) => measure === 'resident')?.verdict]).toEqual([code, verdict]);
});

test('a stricter entry of thresholds.json also holds for a small service', async () => {
  const thresholds = [{ benchmark: 'shop api: memory', change: '20%' }];
  const { worse } = await simulateGate({ seed: 1, base: { heapBytes: 10e6 }, head: { heapBytes: 30e6 }, thresholds });
  expect(worse).toEqual(['shop api: memory']);
});

test('a restart names the change that it is to confirm', async () => {
  const notes: string[] = [];
  await simulateGate({ seed: 2, head: { slowdown: 1.2 }, onNote: (note) => notes.push(note) });
  expect(notes).toEqual(['Restarting BASE and HEAD to confirm on fresh systems that r0 p50 got worse.']);
});

test.for([
  [{ slowdown: 1.5 }, undefined, 94],
  [{ slowdown: 1.5, cpuFactor: 1.5 }, 5, 0],
  [{ slowdown: 3 }, 5, 94],
  [{ statements: 20 }, 5, 94],
] as const)('a route of 5 ms with %o and a --min-change of %s ms ends with %d', async ([head, minChangeMs, code]) => {
  expect((await simulateGate({ seed: 1, head, minChangeMs })).exit.code).toBe(code);
});
