import { expect, test } from 'vitest';
import { packSamples } from '../../result/parts/samples.ts';
import { analyseCalls } from './call-analysis.ts';
import { CallSums } from './call-totals.ts';
import { summariseRoute } from './route-calls.ts';
import { between, callAt, HTTP_CALL, makeCalls, makeRequests, range, repeat, requestAt, TO_DB } from './testing/builders.ts';

const NAME = { ...TO_DB, protocol: 'postgresql', kind: 'statement' };
const ping = callAt(0, 1, { name: 'PING', role: 'control' });

test('a route has the range of each name, and its median request as an example', () => {
  const begin = callAt(102, 103, { name: 'BEGIN', role: 'control', rows: 9 });
  const query = callAt(105, 109, { rows: 5, affectedRows: 2, forwardedTo: ['replica'] });
  expect(
    summariseRoute([
      requestAt(100, 120, { responseBytes: 7, calls: [callAt(100, 101, { kind: 'connect', name: 'connect' }), begin, query] }),
      requestAt(0, 30, { calls: [query, callAt(0), callAt(0, 1, HTTP_CALL)] }),
      requestAt(0, 10, { doubtful: [...repeat(4, () => query), begin, begin, ping] }),
    ]),
  ).toStrictEqual({
    load: 'web',
    name: 'GET /a',
    requests: 3,
    responseBytes: range(7),
    calls: range(0, 1, 4),
    open: true,
    samples: { statements: packSamples([0, 1, 2]), calls: packSamples([0, 0, 1]), rows: packSamples([0, 5, 5]) },
    byName: [
      { ...NAME, name: 'BEGIN', role: 'control', calls: range(0, 0, 1), rows: range(0, 0, 9), responseBytes: range(0, 0, 20) },
      {
        ...NAME,
        name: 'SELECT a',
        forwardedTo: ['replica'],
        calls: range(0, 1, 4),
        rows: range(0, 5, 20),
        affectedRows: range(0, 2, 8),
        responseBytes: range(0, 20, 80),
      },
      { ...NAME, ...HTTP_CALL, calls: range(0, 0, 1), responseBytes: range(0, 0, 20) },
    ],
    example: {
      durationMs: 20,
      calls: [
        { index: 0, startMs: 2, durationMs: 1 },
        { index: 1, startMs: 5, durationMs: 4 },
      ],
    },
  });
});

test('a route keeps 100 names and 200 calls of its example', () => {
  const route = summariseRoute([
    requestAt(0, 9, { calls: repeat(303, (at) => callAt(0, 1, { name: `q${at % 101}` })), doubtful: [ping] }),
  ]);
  expect([route.byName.length, route.example.calls.length, route.example.omitted, route.open, route.responseBytes]).toEqual([
    100,
    200,
    103,
    undefined,
    undefined,
  ]);
});

test('a name that is only doubtful is listed', () => {
  expect(summariseRoute([requestAt(0, 9, { doubtful: makeCalls(1) })]).byName).toMatchObject([{ calls: range(0, 0, 1) }]);
});

test("the survey's routes are a result even without calls, and the load's are not", () => {
  const traffic = { requests: makeRequests(3), calls: [], complete: [between(0, 9_000)] };
  const analyse = (more) => analyseCalls({ sums: new CallSums(String), originWallMs: 0, ...more });
  expect(analyse({ load: traffic })).toMatchObject({ result: undefined, counted: { hasPass: false } });
  const analysis = analyse({ pass: traffic });
  expect(analysis).toMatchObject({ result: { routes: [{ requests: 3 }] }, counted: { hasPass: true } });
  expect([analysis.passSpans(), analysis.completeTrace([])]).toMatchObject([[{ name: 'GET /a' }], []]);
});
