import { expect, test } from 'vitest';
import { repeat, ticks } from '../calls/testing/builders.ts';
import { balanceEffects } from './balance.ts';
import { summariseLedger } from './ledger-result.ts';
import { INSERT } from './testing/jobs.ts';
import { causeOf, effectOf, makeLedger, writesAt } from './testing/timed-ledger.ts';

function summarise(calls, effects, more) {
  const ledger = makeLedger({ 'POST /a': ticks(5, 1_000, 100), 'GET /b': [1_000] }, calls);
  return summariseLedger(ledger, balanceEffects(effects, ledger), {
    startMs: 1_000,
    endMs: 1_500,
    closedMs: 6_000,
    hasFaults: false,
    ...more,
  });
}
const slow = (count, more) => writesAt(ticks(count, 2_000, 1_000), more);

test('a drained backlog has its course, relative to the start of the load', () => {
  const at = ticks(101, 0, 50);
  const effect = effectOf({}, { causes: [causeOf('POST /a', 2), causeOf('POST /never')] });
  expect(summarise(slow(5, { affectedRows: 2 }), [effect])).toStrictEqual({
    accepted: 6,
    at,
    waitedMs: 4_500,
    drainMs: 4_500,
    unsteady: [],
    entries: [
      {
        effect,
        expected: 10,
        done: 10,
        missing: 0,
        unsure: 0,
        twice: 0,
        surplus: 0,
        failed: 0,
        isActive: false,
        firstMs: 1_000,
        lastMs: 5_000,
        backlog: { acceptedRate: 10, doneRate: 1, waiting: 5 },
        timeline: {
          expected: at.map((ms) => 2 * Math.min(5, 1 + Math.floor(ms / 100))),
          done: at.map((ms) => 2 * Math.floor(ms / 1_000)),
        },
      },
    ],
  });
});

test.for([
  [4, {}, true, true],
  [4, { closedMs: 7_000 }, false, false],
  [5, { hasFaults: true }, false, false],
])('%i of 5 writes with %j are active (%s) and a backlog (%s)', ([count, more, ...expected]) => {
  const {
    entries: [entry, absent],
    drainMs,
  } = summarise(slow(count), [effectOf(), effectOf({ to: 'archive' })], more);
  expect([entry.isActive, 'backlog' in entry, absent.firstMs, drainMs]).toEqual([...expected, undefined, undefined]);
});

test('rare writes, writes of the API and effects without requests give no result', () => {
  expect(
    summarise(
      [...slow(2, { to: 'archive' }), ...slow(3, { from: 'api' }), ...slow(3)],
      [effectOf({}, { causes: [] }), effectOf({ to: 'other' }, { causes: [] })],
    ),
  ).toBeUndefined();
});

test('the 20 most frequent writes without a ratio are listed', () => {
  const { unsteady, drainMs } = summarise(
    [...slow(1), ...slow(2, { transaction: 1, fate: 'undone' }), ...slow(4, { to: 'archive' })],
    [],
  );
  const write = { from: 'worker', name: INSERT.name };
  expect([unsteady, drainMs]).toEqual([
    [
      { ...write, to: 'archive', count: 4, isActive: true },
      { ...write, to: 'db', count: 1, isActive: false, undone: 2, failed: 2 },
    ],
    undefined,
  ]);
  expect(summarise(repeat(21, (at) => slow(3, { to: `db${at}` })).flat(), []).unsteady).toHaveLength(20);
});
