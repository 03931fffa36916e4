import { expect, test } from 'vitest';
import type { Effect, LedgerEntry, LedgerResult } from '../../result/parts/ledger.ts';
import { exitCodeOf } from './questions.ts';
import { workerKill } from './failures/worker-stops.ts';
import { type Model, testModel } from './testing/model.ts';

const effect: Effect = {
  id: 'insert',
  from: 'api',
  to: 'db',
  name: 'INSERT INTO receipts',
  unit: 'rows',
  causes: [{ id: 'orders', load: 'orders', name: 'GET /orders', times: 1 }],
  delayMs: 50,
  maxBytes: 100,
  isCumulative: true,
};

function createLedger(counts: Partial<LedgerEntry>): LedgerResult {
  const balanced = { effect, expected: 40, done: 40, missing: 0, unsure: 0, twice: 0, surplus: 0, failed: 0, isActive: false };
  const entry = { ...balanced, firstMs: 50, lastMs: 20_000, timeline: { expected: [], done: [] }, ...counts };
  return { entries: [entry], unsteady: [], accepted: 40, at: [], waitedMs: 90_000 };
}

const withLedger = (ledger: LedgerResult): Model => ({ everyResult: { ledger: createLedger({}) }, result: () => ({ ledger }) });

test.for<[Partial<LedgerEntry>, string[], string]>([
  [{}, [], 'Each failure test counts this background work of `api`'],
  [{ missing: 5 }, ['api: 5 of 40 writes not done'], ''],
  [{ twice: 2 }, ['api: 2 of 40 writes done twice'], ''],
  [{ missing: 5, effect: { ...effect, isDistinct: false, isCumulative: false } }, [], 'one write may stand for all'],
])('a row with the counts %j', async ([counts, labels, note]) => {
  const { rows, notes, variants } = await testModel(['api:db:restart'], withLedger(createLedger(counts)));
  expect(rows[0]?.weaknesses.map(({ label }) => label)).toEqual(labels);
  expect(notes.join()).toContain(note);
  expect(variants.at(-1)?.backgroundWork).toEqual({ effects: [effect] });
});

test('writes that may be lost leave the row without an answer, unless `verify` gives it', async () => {
  const model = withLedger(createLedger({ done: 37, unsure: 3 }));
  const open = await testModel(['api:db:restart'], model);
  expect([exitCodeOf(open, false), open.rows[0]?.problem]).toEqual([96, expect.stringMatching(/^3 of 40 writes.*may be lost/)]);
  const everyResult = { ...model.everyResult, checks: [{ hook: 'verify', verdict: 'valid' }] };
  const verified = await testModel(['api:db:restart'], { ...model, everyResult });
  expect([exitCodeOf(verified, false), verified.notes.join()]).toEqual([0, expect.stringMatching(/may be lost.*`verify` holds/)]);
});

test('a row does not pass while the worker is still at its backlog', async () => {
  const matrix = await testModel(['api:db:restart'], withLedger(createLedger({ missing: 5, isActive: true })));
  expect(matrix.rows).toMatchObject([{ weaknesses: [], problem: expect.stringContaining('still working off its backlog') }]);
  expect(exitCodeOf(matrix, false)).toBe(96);
});

test.for([
  ['db', 99],
  ['mail', 0],
] as const)('with a `verify` that holds, a repeated write to %s gives %i', async ([to, code]) => {
  const model = withLedger(createLedger({ twice: 2, effect: { ...effect, to } }));
  const everyResult = { ...model.everyResult, checks: [{ hook: 'verify', verdict: 'valid' }] };
  expect(exitCodeOf(await testModel(['api:db:restart'], { ...model, everyResult }), false)).toBe(code);
});

test('a worker whose writes fail without any fault does not pass', async () => {
  const reasons = [{ kind: 'unfinished-work', exitCode: 99, entry: 0 }];
  const everyResult = { ledger: createLedger({ missing: 5, failed: 5 }), reasons };
  const matrix = await testModel(['api:db:restart'], { everyResult });
  expect([exitCodeOf(matrix, false), matrix.problem]).toEqual([96, expect.stringContaining('has not done 5 of 40 writes')]);
});

test("a worker's stop does not pass while one of its writes has no known route", async () => {
  const ledger = createLedger({});
  ledger.entries.push(...createLedger({ effect: { ...effect, id: 'other', isShared: true } }).entries);
  const { rows } = await testModel(['worker-stop'], { everyResult: { ledger } });
  expect(rows).toMatchObject([{ outcome: 'untested', problem: expect.stringContaining('which route causes') }]);
});

test('a job that waits for its lease is late, and no weakness', async () => {
  const { rows, notes } = await testModel(['worker-kill'], withLedger({ ...createLedger({}), drainMs: 55_000 }));
  expect(rows).toMatchObject([{ id: 'api-1:worker-kill', outcome: 'passed' }]);
  expect(notes.join()).toContain('the last of it only 55.0s after the load');
});

test('a system without background work has no rows for workers', async () => {
  await expect(testModel(['worker-kill'])).rejects.toThrow('no background write');
});

test('writes that a longer healthy run lacks too are not blamed on the failure', async () => {
  const everyResult = { ledger: createLedger({}) };
  const onPlay = async (folder: string) => void (everyResult.ledger = createLedger({ missing: folder === 'survey' ? 0 : 5 }));
  const { rows, notes } = await testModel(['api:db:restart'], { everyResult, onPlay });
  expect([rows[0]?.outcome, notes.join()]).toEqual(['passed', expect.stringContaining('without any fault too')]);
});

test('a worker that is slow to stop gets more time between its two stops', async () => {
  const { rows } = await testModel(['worker-stop'], { ...withLedger(createLedger({})), comebackMs: 10_000 });
  expect([rows[0]?.outcome, rows[0]?.runs.length]).toEqual(['passed', 2]);
});

/** Returns the faults of a row, in a system whose service `idle` takes its jobs from `db`. */
async function planFaults(row: string, changes: Partial<Effect> = {}) {
  const ledger = createLedger({ effect: { ...effect, from: 'idle', to: 'mail', ...changes } });
  const { variants } = await testModel([row], { worker: () => 100, everyResult: { ledger } });
  return variants.find(({ faults = [] }) => faults.length > 0)?.faults ?? [];
}

test.for<[string, Partial<Effect>, string]>([
  ['worker-kill', {}, 'crash latency crash dead-connections crash'],
  ['worker-kill', { isCumulative: false }, 'crash latency crash'],
  ['worker-kill', { to: 'db' }, 'crash latency crash'],
  ['worker-stop', {}, 'restart latency restart'],
])(
  'only a kill loses acknowledgements, if there is a queue and a repeat does harm: %s with %j',
  async ([row, changes, kinds]) => {
    expect((await planFaults(row, changes)).map(({ kind }) => kind).join(' ')).toBe(kinds);
  },
);

test('the resets between a worker and its queue leave it time to take jobs again', async () => {
  expect(await planFaults('idle:db:reset')).toMatchObject([{ kind: 'latency' }, { kind: 'reset', every: '2s' }]);
  expect(await planFaults('api:db:reset')).toMatchObject([{ kind: 'reset', every: '250ms' }]);
});

test.for([
  [4, 'survey-2'],
  [40, 'survey'],
] as const)('a worker with %i writes of unknown ratio is learned from the run %s', async ([count, folder]) => {
  const unsteady = [{ from: 'idle', to: 'db', name: effect.name, count, isActive: false }];
  const ledger = { ...createLedger({}), entries: [], unsteady, accepted: count };
  expect((await testModel(['api:db:slow'], { everyResult: { ledger } })).survey).toBe(folder);
});

test('--drain-timeout holds for the survey, the row and the healthy run that confirms a loss', async () => {
  const { variants } = await testModel(['api:db:restart'], {
    ...withLedger(createLedger({ missing: 5 })),
    drainTimeoutMs: 15_000,
  });
  expect(variants.map(({ backgroundWork }) => backgroundWork?.drainTimeout)).toEqual(['15s', '15s', '15s']);
});

test.for([
  [0, 'weak'],
  [0.8, 'untested'],
] as const)('lasting failures after requests got %d ms slower in each ms before the fault: %s', async ([slope, outcome]) => {
  const { rows } = await testModel(['worker-stop'], {
    ...withLedger(createLedger({})),
    respond: ({ atMs, fault }) => (fault === undefined ? { tookMs: 5 + slope * Math.max(0, atMs - 500) } : { error: 'HTTP_503' }),
  });
  expect([rows[0]?.outcome, rows[0]?.problem?.includes('steadily slower') ?? false]).toEqual([outcome, slope > 0]);
});

test.for([
  { setting: 'lasting connections', blocked: ['dead-connections queue', 'dead-connections db'] },
  { setting: 'a connection for each job', shortLived: 'db', blocked: ['dead-connections queue', 'hold db'] },
  { setting: 'a connection for each poll', shortLived: 'queue', blocked: ['dead-connections db'] },
  { setting: 'faults on packets', isOnPackets: true, blocked: ['hold db'] },
])('with $setting, the last kill comes while the worker cannot store its results', ({ shortLived, isOnPackets, blocked }) => {
  const survey = {
    effects: [{ ...effect, from: 'worker', to: 'db' }],
    dependencies: [
      { from: 'api', to: 'queue' },
      { from: 'worker', to: 'queue' },
      { from: 'worker', to: 'db' },
    ].map((link) => ({ ...link, isShortLived: link.to === shortLived })),
    isOnPackets,
    fronts: ['api'],
    workStartMs: 0,
    hasTraffic: () => true,
  };
  const { faults, helpers } = workerKill.plan({ from: 'worker', to: 'worker' }, { survey, comebackMs: 1_000 });
  const blockedAt = ({ offsetMs: atMs }) =>
    helpers
      .filter(({ fault, offsetMs, durationMs }) => fault.kind !== 'latency' && offsetMs < atMs && atMs < offsetMs + durationMs)
      .map(({ fault }) => `${fault.kind} ${fault.between[1]}`);
  expect(faults.map(blockedAt)).toEqual([[], [], ...blocked.map((each) => [each])]);
});

test.for([
  { error: 'cut-off', tookMs: 3_000, outcome: 'untested', weaknesses: [] },
  { error: 'cut-off', tookMs: 10_000, outcome: 'weak', weaknesses: ['no-recovery'] },
  { error: 'HTTP_503', tookMs: 3_000, outcome: 'weak', weaknesses: ['no-recovery'] },
])('steps of a slow flow begin after the load, and end with $error after $tookMs ms: $outcome', async (step) => {
  const request = (startMs: number, tookMs: number, error?: string) =>
    ({ load: 'orders', operation: 'GET', kind: 'request', startMs, endMs: startMs + tookMs, tookMs, error }) as const;
  const { rows } = await testModel(['worker-stop'], {
    ...withLedger(createLedger({})),
    calls: ({ totalDurationMs, faults }) => [
      ...Array.from({ length: totalDurationMs / 100 }, (_, at) => request(100 * at, 5)),
      ...Array.from({ length: faults.length === 0 ? 0 : 100 }, (_, at) =>
        request(totalDurationMs + 1 + at, step.tookMs, step.error),
      ),
    ],
  });
  expect(rows).toMatchObject([{ outcome: step.outcome, weaknesses: step.weaknesses.map((kind) => ({ kind })) }]);
});
