import { expect, test } from 'vitest';
import { during, testModel } from './testing/model.ts';

/** Tests a restart that needs a run with counted connections. The orders stay down in the runs whose folders match. */
function restartWithRace(folders: RegExp) {
  let staysDown = false;
  return testModel(['api:db:restart'], {
    onPlay: async (folder) => void (staysDown = folders.test(folder)),
    respond({ load, fault, isDuring }) {
      if (load !== 'orders' || fault === undefined) return undefined;
      return isDuring ? { refused: 20 } : staysDown && { error: 'HTTP_503' };
    },
  });
}

test('an outage that lasts only in the side run gets a longer run, which can confirm it', async () => {
  const { rows } = await restartWithRace(/counted|run-2/);
  expect(rows[0]?.weaknesses.map(({ kind }) => kind)).toContain('no-recovery');
});

test('it gets a note if the longer run recovers', async () => {
  const { rows, notes } = await restartWithRace(/counted\/run-1/);
  expect(rows[0]?.weaknesses.map(({ kind }) => kind)).not.toContain('no-recovery');
  expect(notes.join()).toMatch(/no other run confirmed: `GET \/orders` does not recover/);
});

test('the second failure of a search for leaks does not turn a draining queue into a lasting outage', async () => {
  const { rows, notes, variants } = await testModel(['api:db:silent'], {
    open: (failures) => (failures === 0 ? 1 : 30),
    respond({ load, fault, isDuring, atMs, run }) {
      const isQueued = load === 'orders' && fault !== undefined && !isDuring && atMs >= fault.endMs + 5_000;
      return isQueued && run > 1 && { tookMs: 3_000, error: 'HTTP_503' };
    },
  });
  expect(variants.at(-1)?.faults).toHaveLength(2);
  expect(rows[0]?.outcome).toBe('passed');
  expect(notes.join()).not.toContain('does not recover');
});

test.for([
  { refused: 25, outcome: 'weak' },
  { refused: 3, outcome: 'passed' },
])('$refused attempts are judged although the readings of the traffic came late', async ({ refused, outcome }) => {
  const model = { ...during('orders', { refused }), missesReadings: true, comebackMs: 450 };
  const { rows } = await testModel(['api:db:restart'], model);
  expect(rows[0]?.outcome).toBe(outcome);
});

test.for([
  { failing: 'counted/run-1', row: { outcome: 'weak' } },
  { failing: 'counted', row: { outcome: 'untested', problem: 'the run that counts connections gave no result' } },
])('a row does not pass because $failing gave no result', async ({ failing, row }) => {
  const { rows } = await testModel(['api:db:restart'], {
    ...during('orders', { refused: 25 }),
    onPlay: async (folder) => folder.includes(failing) && { problem: 'db did not start' },
  });
  expect(rows[0]).toMatchObject(row);
});

test('attempts are counted during the cut, although it began only after the crash', async () => {
  let isCounting = false;
  const { rows } = await testModel(['api:db:restart'], {
    onPlay: async (folder) => void (isCounting = folder.includes('counted')),
    respond: ({ load, isDuring, atMs }) =>
      load === 'orders' && (!isCounting ? isDuring && { refused: 25 } : atMs >= 6_000 && atMs < 8_000 && { connections: 25 }),
    result: (_, fault) => isCounting && { faults: [fault, { ...fault, kind: 'partition', startMs: 6_000, endMs: 8_000 }] },
  });
  expect(rows[0]?.weaknesses).toMatchObject([{ kind: 'amplifies' }]);
});

test.for([
  [0.6, 'untested'],
  [0, 'passed'],
] as const)('few counted attempts of a caller that waits for a core for %d of the time: %s', async ([share, outcome]) => {
  const at = Array.from({ length: 30 }, (_, second) => second * 1_000);
  let isCounting = false;
  const { rows } = await testModel(['api:db:restart'], {
    onPlay: async (folder) => void (isCounting = folder.includes('counted')),
    respond: ({ load, isDuring }) => load === 'orders' && isDuring && { refused: isCounting ? 3 : 25 },
    everyResult: { memberResources: [{ member: 'api-1', at, figures: { cpuWait: at.map(() => share) } }] },
  });
  expect(rows[0]?.outcome).toBe(outcome);
});
