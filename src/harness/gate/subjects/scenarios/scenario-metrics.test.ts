import { expect, test } from 'vitest';
import { HUGE } from '../../../compare/rounds/gate-rule.ts';
import { FIRST_LOOK } from '../../../compare/rounds/round-needs.ts';
import { MEDIAN, TAIL, TIME } from './figures/figure.ts';
import { expectedMedian } from './figures/request-figures.ts';
import { ScenarioMetrics } from './scenario-metrics.ts';
import { ASKED } from './testing/counted.ts';

const median = (count, more) => ({
  ...expectedMedian('web: GET /a', { load: 'web', name: 'GET /a' }),
  value: count > 0 ? 1 : undefined,
  samples: { count, needed: 5 },
  ...more,
});
const plain = (value, rule) => ({ name: 'x', rule: { ...TIME, ...rule }, value });
function play(rounds, base, head = base, metrics = new ScenarioMetrics('shop', [], [])) {
  for (let round = 0; round < rounds; round++) metrics.pair([base].flat(), [head].flat());
  return metrics;
}
const threshold = (count, more) => median(count, { name: 't', about: { topic: 'threshold', name: 't' }, ...more });
const NO_SAMPLE = 'no sample has this metric and these tags';
const few = (fewSamples) => ({ fewSamples, leap: { ...HUGE, change: Math.log(3) } });
const cpu = (value) => plain(value, { measure: 'cpu' });

test.for([
  [3, median(5), median(9), {}],
  [2, median(9), median(4), few('8 in 2 rounds')],
  [1, median(4, { rule: { ...TIME, leap: 'own' } }), median(4), { fewSamples: '4 in 1 round', leap: 'own' }],
  [2, median(0), median(0), few('0 in 2 rounds')],
  [3, median(0), median(0), { doubt: 'it never succeeded in either commit' }],
  [3, median(5), median(0), { doubt: 'it never succeeded in HEAD' }],
  [3, median(0), median(5), { notRequired: 'it works only in HEAD' }],
  [3, median(5), [], few('0 in 3 rounds')],
  [3, [], median(5), few('0 in 3 rounds')],
  [3, plain(), plain(), {}],
  [29, threshold(0), threshold(0), { fewSamples: NO_SAMPLE }],
  [30, threshold(0), threshold(0), { doubt: NO_SAMPLE }],
  [30, threshold(0, { mayBeEmpty: true }), threshold(1), few('0 in 30 rounds')],
  [FIRST_LOOK - 1, threshold(0, { mayBeEmpty: true }), [], { fewSamples: NO_SAMPLE }],
  [FIRST_LOOK, threshold(0, { mayBeEmpty: true }), [], { notRequired: `${NO_SAMPLE}, and k6 passes such a threshold` }],
  [5, cpu(1), cpu(1), { isSteady: true }],
  [4, cpu(1), cpu(), { isSteady: false }],
  [5, cpu(1), [], { isSteady: false }],
  [5, plain(1, { measure: 'tail' }), cpu(1), { isSteady: false }],
  [5, cpu(1), cpu(), { isSteady: true, doubt: 'it could not be read in HEAD, although BASE has values for it' }],
])('what a metric says of its samples after %i rounds (%#)', ([rounds, base, head, expected]) => {
  const [{ fewSamples, leap, doubt, notRequired, isSteady }] = play(rounds, base, head).metrics;
  expect({ fewSamples, leap, doubt, notRequired, isSteady }).toEqual(expected);
});

test('each kind of figure has its question', () => {
  const label = { experiment: 'shop', load: 'web', part: 'GET /a', figure: 'p50' };
  expect(new ScenarioMetrics('shop', [plain(), median(0), threshold(0)], []).metrics).toEqual([
    {
      id: 'shop x',
      label: { experiment: 'shop', figure: 'x', isTotal: true },
      question: { topic: 'scenario', name: 'shop', figure: 'x' },
      ...TIME,
    },
    { id: 'shop web: GET /a p50', label, question: { ...ASKED, figure: 'p50' }, ...MEDIAN },
    { id: 'shop t', label, question: { topic: 'threshold', name: 'shop t' }, ...MEDIAN },
  ]);
});

test('a round without times needs no samples, and its doubt stays', () => {
  const metrics = play(1, median(5));
  metrics.pair([], [], 'HEAD failed');
  expect(play(1, median(5), median(5), metrics).metrics[0].doubt).toBe('HEAD failed');
});

test('a login is not required while each user of each session has sent it at most once', () => {
  const metrics = new ScenarioMetrics('shop', [], []);
  metrics.expectOnce({ load: 'web', name: 'GET /a' }, 2);
  metrics.beginSession();
  expect([4, 1].map((count) => play(1, median(count), median(count), metrics).listTimedRoutes(['web']).length)).toEqual([0, 1]);
});

test('the timed routes have their share of the most frequent one', () => {
  const other = (load, count) =>
    median(count, { name: `${load} p50`, about: { topic: 'route', name: load, route: { load, name: 'b' } } });
  const metrics = play(1, [
    median(5),
    other('admin', 20),
    other('idle', 0),
    threshold(99),
    median(99, { name: 'p95', rule: TAIL }),
    { ...cpu(), name: 'cpu' },
  ]);
  expect([metrics.listTimedRoutes(['web', 'idle']), metrics.measures]).toEqual([
    [{ name: ASKED.name, route: ASKED.route, share: 0.25 }],
    ['time', 'tail'],
  ]);
});

const memory = plain(1, { measure: 'resident', leastChange: Math.log(1.5), minChangeBytes: 9 });
const fixed = median(1, {
  name: 'web: GET p50',
  about: { topic: 'route', name: 'web: GET', route: { load: 'web', name: 'GET /a' }, figure: 'p50' },
});
test.for([
  [median(1), 'shop', '5%', 1.05],
  [median(1), 'GET /a p50', '5%', 1.05],
  [fixed, 'GET p50', '50%', 1.5],
  [fixed, 'GET /a p50', '50%', 1.5],
  [plain(1, { measure: 'failures', leastChange: Math.LN2 }), 'shop', '900%', 2],
  [memory, '*', '5%', 1.5, 9],
  [memory, 'shop', '100%', 2, 9],
  [memory, 'shop x', '5%', 1.05, 0],
  [memory, 'shop x', '50%', 1.5, 9],
])('an entry of thresholds.json sets the smallest change (%#)', ([figure, benchmark, change, ratio, bytes]) => {
  const [{ leastChange, minChangeBytes }] = new ScenarioMetrics('shop', [figure], [{ benchmark, change }]).metrics;
  expect([Math.exp(leastChange), minChangeBytes]).toEqual([expect.closeTo(ratio), bytes]);
});

test.for([
  [[1, 1, 3, 3, 9], 3],
  [[0.01], 1.1],
])('the ignored shares %j of the first four rounds allow a ratio of %d', ([shares, ratio]) => {
  const metrics = new ScenarioMetrics('shop', [], []);
  for (const ignoredShare of shares) metrics.pair([median(5, { ignoredShare })], []);
  expect(Math.exp(metrics.metrics[0].leastChange)).toBeCloseTo(ratio);
});

test.for([
  [2, 6, {}, 0, true],
  [2, 3, {}, 0, false],
  [6, 2, { better: 'higher' }, 0, true],
  [2, 6, { floor: 4 }, 0, false],
  [0, 6, { floor: 1 }, 0, true],
  [-1, 6, { floor: 1 }, 0, false],
  [2, 6, { leastChange: 2 }, 0, false],
  [2, 6, {}, 2, false],
])('%d to %d with %j and a smallest change of %d is a clear slowdown: %s', ([base, head, rule, minChange, expected]) => {
  expect(play(4, [plain(base, rule), median(5)], plain(head, rule)).hasClearSlowdown(minChange)).toBe(expected);
});

test.for([
  [false, { base: 1, head: 1 }],
  [true, undefined],
])('samples wait for a pair, except across sessions (%#)', ([isNewSession, pair]) => {
  const figure = median(1, { samples: { count: 1, needed: 1, pooling: { minCount: 1 } } });
  const metrics = play(1, figure, []);
  if (isNewSession) metrics.beginSession();
  expect(metrics.pair([], [figure])).toEqual([pair]);
});
