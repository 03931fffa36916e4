import { expect, test } from 'vitest';
import { histogramOf } from '../testing/scripted-sides.ts';
import { MEDIAN, TAIL } from './figure.ts';
import { listUncompared, thresholdFigures } from './threshold-figures.ts';

const p = (percentile) => ({ kind: 'percentile', percentile });
const limit = ({ aggregation = p(99), operator = '<', limit = 9 }) => ({
  metric: 'm',
  threshold: 'limit',
  expression: { aggregation, operator, limit },
});
const own = ({ name = 'request_time', phase, ...more } = {}) => ({
  name: 'shop',
  script: { isAlone: true },
  thresholds: [{ ...limit(more), selector: { name, tags: { phase } } }],
});
const ofScript = ({ contains = 'time', tags = [], isAlone, ...more }) => ({
  name: 'shop',
  thresholds: [],
  script: { isAlone, thresholds: [{ ...limit(more), series: { type: 'trend', contains, tags } }] },
});

test.for([
  [p(99), 'm p(99)', TAIL, 300],
  [p(50), 'm p(50)', MEDIAN, 1],
  [p(10), 'm p(10)', MEDIAN, 30],
  [{ kind: 'max' }, 'm max', TAIL, 1],
  [{ kind: 'avg' }, 'm avg', MEDIAN, 1],
])('the figure for %j', ([aggregation, name, rule, needed]) => {
  expect(thresholdFigures(own({ aggregation }), true, {})).toEqual([
    {
      name,
      label: { part: 'm', figure: name.slice(2), isTotal: true },
      about: { topic: 'threshold', name },
      rule: { ...rule, measure: 'time', floor: 0.1 },
      samples: { count: 0, needed },
    },
  ]);
});

test.for([true, undefined])("a script's trend may have a lower limit, and may be empty: %s", (isAlone) => {
  const [{ rule, mayBeEmpty }] = thresholdFigures(ofScript({ contains: 'default', operator: '>=', isAlone }), true);
  expect([rule, mayBeEmpty]).toEqual([{ ...TAIL, measure: 'time', unit: 'per operation', better: 'higher' }, isAlone]);
});

const NO_LIMIT = 'it sets no limit that a slowdown could cross';
const RESTART = 'it is about a part of the run that only --restart repeats';
test.for([
  [own({ operator: '<=' }), true],
  [own({ operator: '>' }), true, NO_LIMIT],
  [ofScript({ operator: '>' }), true, NO_LIMIT],
  [ofScript({ contains: 'default', operator: '>', limit: 0 }), true, NO_LIMIT],
  [ofScript({ contains: 'default', operator: '==' }), true, NO_LIMIT],
  [own({ phase: 'warmup' }), true, RESTART],
  [own({ phase: 'warmup' }), false],
  [
    ofScript({
      tags: [
        ['a', 'b'],
        ['group', '::setup'],
      ],
    }),
    true,
    RESTART,
  ],
  [
    ofScript({
      tags: [
        ['name', '::setup'],
        ['group', '::setups'],
        ['group', '::a::setup'],
      ],
    }),
    true,
  ],
  [own({ name: 'requests', aggregation: { kind: 'rate' } }), true, 'only `run` judges it'],
])('a threshold is either compared or listed (%#)', ([scenario, hasTurns, reason]) => {
  expect([thresholdFigures(scenario, hasTurns).length, listUncompared(scenario, hasTurns)]).toEqual(
    reason === undefined ? [1, []] : [0, [{ topic: 'threshold', name: 'shop m limit', answer: 'outside the scope', reason }]],
  );
});

test('a whole run gives the observed value, and a turn gives samples to pool', () => {
  const samples = { values: histogramOf(100, 200), per: 100 };
  const thresholds = [
    ['other', 'limit'],
    ['m', 'other'],
    ['m', 'limit'],
  ].map(([metric, threshold], at) => ({ metric, threshold, observed: 5 + at }));
  const [whole, turn] = [false, true].flatMap((hasTurns) =>
    thresholdFigures(own({ aggregation: { kind: 'max' } }), hasTurns, { result: { thresholds }, selectSamples: () => samples }),
  );
  expect([whole.value, turn.value, turn.samples.count, turn.samples.pooling.read()]).toEqual([7, 2, 2, samples]);
});
