import { expect, test } from 'vitest';
import type { CallTotals } from '../../links/call-report.ts';
import { CallSums, MAX_NAMES } from './call-totals.ts';
import { makeReport, repeat, TO_DB } from './testing/builders.ts';

function totalsOf(name: string, ms: number, more: Partial<CallTotals> = {}): CallTotals {
  const figures = { calls: 1, errors: 0, totalMs: ms, minMs: ms, maxMs: ms, requestBytes: 0, responseBytes: 0 };
  return { from: 'api', to: 'db', protocol: 'postgresql', kind: 'statement', name, ...figures, ...more };
}

test('the slowest statement keeps its name, however late it comes', () => {
  const sums = new CallSums((member) => member);
  for (let report = 0; report < 2 * MAX_NAMES + 200; report++) sums.add({ totals: [totalsOf(`TABLE t${report}`, 1)], edges: [] });
  const busy = totalsOf('TABLE busy', 2, { calls: 5_000, totalMs: 10_000 });
  sums.add({ totals: [totalsOf('TABLE quick', 1), totalsOf('TABLE slow', 90), busy], edges: [] });
  const names = sums.byName().map(({ name }) => name);
  expect(names.slice(0, 3)).toEqual(['TABLE busy', '(other)', 'TABLE slow']);
  expect(names).toHaveLength(2 * MAX_NAMES + 3);
  expect(sums.dependencies()).toMatchObject([{ calls: 2 * MAX_NAMES + 200 + 5_002 }]);
});

test('a batch adds its time, but no call', () => {
  const sums = new CallSums((member) => member);
  const batches = Array.from({ length: 100 }, (_, at) => totalsOf(`(batch) a; t${at}`, 1, { role: 'control' }));
  sums.add({ totals: [...batches, totalsOf('a', 0, { calls: 200, affectedRows: 7 })], edges: [] });
  expect(sums.dependencies()).toMatchObject([{ calls: 200, meanMs: 0.5 }]);
  expect(sums.byName()[0]).toMatchObject({ name: '(batch)', totalMs: 50 });
  expect(sums.byName().at(-1)).toMatchObject({ affectedRows: 7 });
});

const edgeOf = (more) => ({ ...TO_DB, connectionsOpened: 0, unread: [], ...more });
function addUp(...reports) {
  const sums = new CallSums(String);
  for (const report of reports) sums.add(makeReport(report));
  return sums;
}

test('reports add up by name and by pair of services, and a wait has no part in the mean', () => {
  const waits = [{}, { from: 'worker' }, { to: 'queue' }].map((more) => totalsOf('LISTEN', 900, { role: 'wait', ...more }));
  const common = {
    edges: [edgeOf({ connectionsOpened: 2 }), edgeOf({ to: 'unused' })],
    unreadTraffic: [{ ...TO_DB, roundTrips: 1, bytes: 10 }],
  };
  const counts = { errors: 1, rows: 5, affectedRows: 6, requestBytes: 7, responseBytes: 8 };
  const sums = addUp(
    { ...common, totals: [...waits, totalsOf('a', 0.125, counts), totalsOf('a', 0.375)] },
    { ...common, totals: [totalsOf('a', 0.25), totalsOf('none', 0, { calls: 0 })] },
  );
  const waiting = { ...TO_DB, protocols: ['postgresql'], calls: 1, errors: 0, connectionsOpened: 0 };
  expect(sums.byName()).toStrictEqual([totalsOf('a', 0.75, { ...counts, calls: 3, minMs: 0.125, maxMs: 0.375 }), ...waits]);
  expect(sums.dependencies()).toStrictEqual([
    { ...waiting, calls: 4, errors: 1, meanMs: 0.25, connectionsOpened: 4, unreadTraffic: { roundTrips: 2, bytes: 20 } },
    { ...waiting, from: 'worker' },
    { ...waiting, to: 'queue' },
  ]);
});

test.for([
  [[true, false], undefined],
  [[true, true, false], true],
])('a dependency refuses if most reports say so: %j', ([refusals, refused]) => {
  expect(
    addUp(...refusals.map((isRefused) => ({ edges: repeat(2, () => edgeOf({ isRefused })) }))).dependencies()[0].refused,
  ).toBe(refused);
});

test('an unread link has a note for each reason', () => {
  const sums = addUp({
    edges: [edgeOf({ unread: [{ reason: 'tls', remedy: 'Turn it off.' }, { reason: 'unknown-protocol' }] })],
  });
  expect(sums.dependencies()[0].unread).toEqual(['tls', 'unknown-protocol']);
  expect(sums.notes()).toEqual(
    ['they use TLS. Turn it off.', 'Windtunnel cannot read their protocol. To see them, instrument api with OpenTelemetry.'].map(
      (text) => `calls from api to db were not seen, because ${text}`,
    ),
  );
});

test('beyond the limit, only known names, batches and the slowest call keep their names', () => {
  const later = [
    totalsOf('LISTEN', 90, { role: 'wait' }),
    totalsOf('(other)', 80),
    totalsOf('slow', 9),
    totalsOf('as slow', 9),
    totalsOf('t0', 2),
    totalsOf('(batch) a; b', 2),
  ];
  const names = addUp({ totals: repeat(MAX_NAMES, (at) => totalsOf(`t${at}`, 1)) }, { totals: later }).byName();
  expect(names.slice(0, 4).map(({ name, totalMs }) => [name, totalMs])).toEqual([
    ['(other)', 179],
    ['slow', 9],
    ['t0', 3],
    ['(batch) a; b', 2],
  ]);
});
