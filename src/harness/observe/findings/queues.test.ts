import { expect, test } from 'vitest';
import { between, repeat, ticks } from '../calls/testing/builders.ts';
import { groupsOf } from './detector.ts';
import { hiddenQueueOf, holderOf, holderWords, turnMs } from './queues.ts';
import { makeEvidence, stepAt, stepsOf, STRAINED } from './testing/evidence.ts';

const together = (ends) => ends.map((toMs) => between(0, toMs));

test.for([
  ['nine regular ends', together(ticks(9, 20, 10)), 10],
  ['one of them too early', together(ticks(9, 19, 10))],
  ['one of them too late', together(ticks(9, 21, 10))],
  ['turns of 2 ms', together(ticks(9, 20, 2)), 2],
  ['turns of 1 ms', together(ticks(9, 20, 1))],
  ['two half turns', together([20, 25, ...ticks(7, 30, 10)]), 10],
  ['two shorter turns', together([22, 26, ...ticks(7, 30, 10)])],
  ...[[4, 10], [3]].map(([count, ms]) => [
    `${count} closer starts`,
    repeat(9, (at) => between(9 * Math.max(0, at - count), 20 + 10 * at)),
    ms,
  ]),
])('the turn with %s', ([, all, ms]) => expect(turnMs(all, [between(20, 100)])).toBe(ms));

test('the holder is the work with the most time during the waits', () => {
  const { activity } = makeEvidence({
    spans: [stepAt('statement', 0, 10), ...stepsOf('call', [50, 900]), stepAt('internal', 0, 90), stepAt('pool', 0, 100)],
  });
  const holder = holderOf(activity, { service: 'api' }, [between(0, 100)], 'internal');
  expect([holder, holderWords(holder, 2)]).toEqual([{ kind: 'call', name: 'GET /rates', atOnce: 0.5, medianMs: 50 }, []]);
});

const worst = stepAt('own', 0, 100);
const behindStatement = (besideMs, aloneMs) => [worst, ...stepsOf('own', [besideMs, aloneMs]), stepAt('statement', 0, 100)];
const inTurns = (aloneMs) => [...ticks(9, 20, 10).map((ms) => stepAt('own', 0, ms)), stepAt('own', 900, 900 + aloneMs)];
test.for([
  ['two waiting', { spans: behindStatement(100, 25) }, 1],
  ['fewer waiting', { spans: behindStatement(99, 25) }],
  ['slow work', { spans: behindStatement(100, 26) }],
  [
    'unrelated steps',
    { spans: behindStatement(100, 25), steps: [worst, stepAt('own', 200, 224), stepAt('own', 300, 399, { process: 'second' })] },
    1,
  ],
  ['a wait beside a free slot', { spans: behindStatement(100, 25), steps: [worst, stepAt('own', 200, 225)] }],
  ['a forgotten time', { spans: inTurns(10), wholeSinceMs: 1 }],
  ['no CPU left', { spans: inTurns(10), api: STRAINED }],
  ['1.6 turns alone', { spans: inTurns(16) }, 1],
  ['1.7 turns alone', { spans: inTurns(17) }],
  ['a quarter turn alone', { spans: inTurns(2.5) }, 1],
  ['less alone', { spans: inTurns(2) }],
])('the limit of a hidden queue with %s', ([, more, limit]) => {
  const evidence = makeEvidence({ steps: [worst], ...more });
  expect(hiddenQueueOf(groupsOf(evidence.steps, ['own'])[0], evidence)?.limit).toBe(limit);
});
