import { expect, test } from 'vitest';
import { between, makeRequests } from '../../calls/testing/builders.ts';
import { makeEvidence, stepAt, stepsOf } from '../testing/evidence.ts';
import { serialCalls } from './serial-calls.ts';

const inRow = (lengths) => Object.entries(lengths).map(([name, ms], at) => stepAt('call', 100 * at, 100 * at + ms, { name }));
const detect = (steps, more) => serialCalls.detect(makeEvidence({ steps, ...more }));
const three = inRow({ a: 20, b: 20, c: 20 });

test('the three slowest calls are listed', () => {
  const steps = [...inRow({ d: 15, c: 20, b: 40, a: 30 }), ...stepsOf('call', [24, 23], { name: 'a' })];
  expect(detect([...steps, ...inRow({ e: 1 })], { spans: [...steps.slice(0, 4), ...inRow({ e: 50 })] })).toEqual([
    {
      service: 'api',
      subject: 'a',
      covers: ['d', 'c', 'b', 'a'],
      figure: '5 in a row',
      sentence: '`api` waits for 5 slow calls in a row, which take 135ms together',
      steps,
      evidence: [
        '`b` takes 40.0ms; `a` takes 30.0ms, 2 times; `c` takes 20.0ms.',
        'If they do not depend on each other, making them concurrently would take 40.0ms.',
      ],
    },
  ]);
});

const apart = three.map((step) => ({ ...step, span: { parentSpanId: step.name } }));
const atOnce = three.map((step) => ({ ...step, ...between(0, 20) }));
const sent = makeRequests(1);
test.for([
  ['a quick one', inRow({ a: 30, b: 30, c: 14 }), {}, 0],
  ['60% in one', three, { spans: [...three, ...inRow({ a: 60 })] }, 1],
  ['more in one', inRow({ a: 61, b: 20, c: 20 }), {}, 0],
  ['unsteady times', three, { spans: [...three, ...inRow({ a: 61, b: 61 })] }, 0],
  ['half of the time', three, { meanMs: 120 }, 1],
  ['less of the time', three, { meanMs: 121 }, 0],
  ['several parents', apart, {}, 1],
  ['several requests of a flow', apart, { sample: { noun: 'iteration' } }, 0],
  ['one request of a flow', three, { sample: { noun: 'iteration' } }, 1],
  ['as many in flight as requests', three, { sample: { links: { sent } } }, 1],
  ['more in flight', atOnce, { sample: { links: { sent } } }, 0],
  ['a known route', atOnce, { sample: { links: { sent, route: 'GET /a' } } }, 1],
])('three calls with %s', ([, steps, more, count]) => expect(detect(steps, more)).toHaveLength(count));
