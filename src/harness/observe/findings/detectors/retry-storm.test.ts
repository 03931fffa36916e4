import { expect, test } from 'vitest';
import { repeat, ticks } from '../../calls/testing/builders.ts';
import { asQuery, makeEvidence, readAloud, spanAt, stepAt } from '../testing/evidence.ts';
import { retryStorm } from './retry-storm.ts';

/** A pattern has a letter for each attempt of a request: x for a failure, and o for a success. An attempt takes 10 ms. */
function detect(patterns, { sampled = 'xxo', pauseMs = 10, firstMs = 0, spans } = {}) {
  const attempts = (pattern) => pattern.split('').map((letter, at) => [firstMs + at * (10 + pauseMs), letter === 'x']);
  const logged = patterns.flatMap((pattern, trace) =>
    attempts(pattern)
      .toReversed()
      .flatMap(([ms, hasFailed]) => ['statement', 'own'].map((kind) => stepAt(kind, ms, ms + 10, { trace, hasFailed }))),
  );
  const own = attempts(sampled).map(([ms, hasFailed]) =>
    spanAt(ms, ms + 10, { ...asQuery(), error: hasFailed ? 'deadlock' : undefined }),
  );
  const steps = [
    ...ticks(8, 0, 10).map((ms) => stepAt('own', ms, ms + 10)),
    stepAt('own', -5, 5),
    stepAt('own', 0, 10, { traceId: 'other' }),
  ];
  const requests = [
    { kept: { traceId: 't' }, trace: { spans: spans ?? [...own, spanAt(70, 80)] } },
    { kept: { traceId: 'other' }, trace: { spans: [spanAt(0, 10, asQuery())] } },
  ];
  return retryStorm.detect(makeEvidence({ spans: logged, steps, sample: { requests } }));
}
const storm = repeat(5, () => 'xxo');

test('a storm has its factor and its pause', () => {
  expect(readAloud(detect(storm))).toEqual([
    '`api` retries `SELECT a` with up to 3 attempts, which multiplies those calls by 3.0',
    '67% of 15 calls failed.',
    'The median pause before a retry is 10.0ms.',
  ]);
});

test.for([
  ['xxo', [0, 10, 20, 30]],
  ['oxx', [20, 30, 40]],
  ['ox', []],
])('the attempts %s waste the steps at %j', ([sampled, starts]) => {
  expect(detect(storm, { sampled })[0].steps.map(({ fromMs }) => fromMs)).toEqual(starts);
});

const served = (ms, more) =>
  spanAt(ms, ms + 1, {
    kind: 'server',
    parentSpanId: 'caller',
    error: 'failed',
    attributes: { 'http.request.method': 'GET', 'http.route': '/a' },
    ...more,
  });
const caller = spanAt(0, 9, { spanId: 'caller', service: 'proxy' });
test.for([
  ['nine retries', [...storm.slice(1), 'xo'], {}, 0],
  ['two attempts', repeat(10, () => 'xo'), {}, 0],
  ['33 first calls', [...storm, ...repeat(28, () => 'o')], {}, 1],
  ['34 first calls', [...storm, ...repeat(29, () => 'o')], {}, 0],
  ['an overlap of 1 ms', storm, { pauseMs: -1 }, 1],
  ['concurrent calls', storm, { pauseMs: -2 }, 0],
  ['an earlier phase', storm, { firstMs: -10 }, 0],
  ['no sampled failure', storm, { sampled: 'o' }, 0],
  ['a loop', [...storm, 'xoo'], {}, 0],
  ['loops of different lengths', [...storm, 'oo'], {}, 1],
  ['attempts below one span', storm, { spans: [caller, served(1), served(2)] }, 1],
  ['an unknown caller', storm, { spans: [served(1), served(2)] }, 0],
  [
    'one attempt below each span',
    storm,
    { spans: [caller, served(1), served(2, { parentSpanId: 'other' }), served(3, { kind: 'internal' })] },
    0,
  ],
])('retries with %s', ([, patterns, options, count]) => expect(detect(patterns, options)).toHaveLength(count));
