import { expect, test } from 'vitest';
import { costs } from '../../result/parts/costs.ts';
import { NODE_RATIOS } from '../../systems/members/node-ratios.ts';
import { makeAccounts } from './accounts.ts';
import { listMissingFigures } from './blind-spots.ts';
import { findEntry } from './cluster.ts';
import { computeRatios } from './counter-ratios.ts';
import { findLeaderAt, nameFault } from './fault-names.ts';
import { makeCounterNamer } from './own-counters.ts';
import { RecordedWork } from './recorded-work.ts';
import { addUpTraffic } from './traffic.ts';
import { joinPeriods, subtractIdle } from './work.ts';

const OPTIONS = { serviceOf: (member) => member.split('-')[0], blindTo: [] };
const mapOf = (object) => object && new Map(Object.entries(object));
const workOf = (members, { durationMs = 1_000, counters, requestBytes = {} } = {}) => ({
  durationMs,
  members: mapOf(members),
  counters: mapOf(counters),
  requestBytes: mapOf(requestBytes),
});
const writes = (work, operations = 10) => ({ kind: 'operation', name: 'each write', work, operations });

test('an operation costs what all members did, less their heartbeats', () => {
  const idle = workOf({ 'db-1': { bytes: 400, memoryBytes: 900 }, 'db-2': { bytes: 200 } }, { counters: { beats_total: 20 } });
  const batch = workOf(
    { 'db-1': { bytes: 10_800, memoryBytes: 50 }, 'db-2': { bytes: 1_400 } },
    { durationMs: 2_000, counters: { beats_total: 40, syncs_total: 30 } },
  );
  const accounts = makeAccounts([writes(subtractIdle(batch, idle)), { kind: 'idle', name: 'idle second', work: idle }], OPTIONS);
  expect(costs.parse({ isCluster: true, accounts, notSeen: [] }).accounts).toMatchObject([
    { figures: { bytes: { value: 1_100 }, memoryBytes: { value: 5 } }, operations: 10 },
    { figures: { bytes: { value: 600 } } },
  ]);
  expect(accounts[0].counters).toEqual({ syncs_total: { value: 3, samples: [3] } });
});

test('a figure that was not seen is absent, and is named', () => {
  const accounts = makeAccounts([writes(workOf({ db: { cpuMs: 20, diskBytes: 0 } }))], { ...OPTIONS, blindTo: ['diskBytes'] });
  expect(accounts).toEqual([
    { kind: 'operation', name: 'each write', operations: 10, figures: { cpuMs: { value: 2, samples: [2] } } },
  ]);
  expect(listMissingFigures(accounts, { hasOthers: true, hasNetwork: false, diskObstacle: 'of tmpfs' })).toEqual([
    { what: 'bytes between members, messages between members, new connections', reason: expect.stringContaining('readCalls') },
    { what: 'bytes to disk', reason: 'of tmpfs' },
    { what: 'memory that stays', reason: expect.stringContaining('could not be read') },
  ]);
});

test('several services are listed apart, and their members are added up', () => {
  const [account] = makeAccounts([writes(workOf({ 'db-1': { cpuMs: 10 }, 'db-2': { cpuMs: 30 }, api: { cpuMs: 5 } }))], OPTIONS);
  expect(account).toMatchObject({
    figures: { cpuMs: { value: 4.5 } },
    services: { db: { cpuMs: { value: 4 } }, api: { cpuMs: { value: 0.5 } } },
  });
});

test("the load's traffic is no cost, and a connection counts once", () => {
  const direction = (from, to, bytes, chunksIn) => ({
    from,
    to,
    bytesIn: bytes,
    bytesForwarded: bytes,
    chunksIn,
    connectionsTotal: 1,
  });
  const counters = [
    direction('client', 'a', 7, 1),
    direction('a', 'client', 9, 1),
    direction('a', 'b', 100, 4),
    direction('b', 'a', 10, 2),
  ];
  expect(Object.fromEntries(addUpTraffic(counters, ['a', 'b']))).toEqual({
    a: { sentBytes: 100, sentMessages: 4, connections: 0.5, receivedBytes: 10, requestBytes: 7 },
    b: { sentBytes: 10, sentMessages: 2, connections: 0.5, receivedBytes: 100, requestBytes: 0 },
  });
});

test.each([
  [{ a: 100 }, 'a', [], 'leader'],
  [{ a: 100 }, 'b', [], 'follower'],
  [{ a: 100 }, 'b', ['a'], 'target'],
  [{ a: 30, b: 30, c: 40 }, 'b', [], 'any'],
  [{ c: 100 }, undefined, [], 'leader'],
  [{}, 'a', [], undefined],
])('the requests %j, with the leader %s and the targets %j, went through %s', (requestBytes, leader, targets, through) => {
  const work = workOf({ a: { bytes: 10 }, b: { bytes: 10 }, c: { bytes: 90 } }, { requestBytes });
  const replicas = ['a', 'b', 'c'].map((id) => ({ id, service: 'db', hasRoles: false }));
  expect(findEntry(work, replicas, leader, targets)).toBe(through);
});

test.each([
  [['api', 'postgres'], [], undefined],
  [['api', 'postgres'], ['postgres'], undefined],
  [['api', 'postgres', 'redis'], [], undefined],
  [['etcd1', 'etcd2', 'etcd3'], [], 'follower'],
  [['east', 'west', 'north'], ['east', 'west', 'north'], 'follower'],
])('requests to the first of the services %j, of which %j have roles, went through %s', (ids, withRoles, through) => {
  const [entry, busiest] = ids;
  const work = workOf({ [entry]: { bytes: 10 }, [busiest]: { bytes: 90 } }, { requestBytes: { [entry]: 100 } });
  const replicas = ids.map((id) => ({ id, service: id, hasRoles: withRoles.includes(id) }));
  expect(findEntry(work, replicas)).toBe(through);
});

test('a fault on a named member is named by its role, and by a number if its options differ', () => {
  const replicas = ['n1', 'n2'];
  const plan = (target, atMs, durationMs) => ({ by: 'scenario', fault: { kind: 'crash', target, atMs, durationMs } });
  const planned = [plan('n1', 1_000, 500), plan('n2', 5_000, 500), plan('n2', 9_000, 2_000)];
  const roles = [
    { atMs: -5, node: 'n1', role: 'leader' },
    { atMs: 1_010, node: 'n1', role: 'down' },
    { atMs: 1_400, node: 'n2', role: 'leader' },
    { atMs: 5_010, node: 'n2', role: 'down' },
    { atMs: 5_300, node: 'n1', role: 'leader' },
  ];
  const names = planned.map(({ fault: { kind, target, atMs } }) =>
    nameFault({ kind, target, nodes: [target], startMs: atMs }, planned, replicas, findLeaderAt(roles, replicas, atMs)),
  );
  expect(names).toEqual(['crash of leader', 'crash of leader', 'crash 2 of follower']);
});

/** The values are those of scrapes before the load, and after one and two seconds. */
function node(entries, appends, problem) {
  const series = Object.entries({ sum: entries, count: appends }).map(([suffix, values]) => ({
    name: `distributed_raft_append_batch_entries_${suffix}`,
    labels: '',
    isCounter: true,
    moments: [0, 1, 2],
    values,
    recreated: new Set(),
  }));
  return { member: 'n', job: 'node', scrapes: [-2, 1_000, 2_000].map((atMs) => ({ atMs, problem })), series, downtimes: [] };
}

function ratiosOf(memberSeries, toMs) {
  const nameCounters = makeCounterNamer({ thresholds: [], system: { kind: 'reference', nodes: 3, links: true } });
  const recorded = new RecordedWork({ traffic: [], resources: [], memberSeries, nameCounters });
  return computeRatios(NODE_RATIOS, recorded.during({ fromMs: 0, toMs }));
}

const busy = node([900, 1_200, 9_000], [100, 200, 210]);

test('a ratio covers all nodes, from the start of the load to the first fault', () => {
  expect(ratiosOf([busy, node([0, 200, 200], [0, 100, 100])], 1_000)).toEqual([
    { name: 'entries per append', unit: 'count', better: 'higher', value: 2.5 },
  ]);
});

test('there is no ratio with few events, with a silent node, or without nodes', () => {
  for (const members of [[node([0, 5, 9], [0, 2, 3])], [busy, node([], [], 'refused')], []])
    expect(ratiosOf(members, 2_000)).toEqual([]);
});

test('a period gets its share of each recorded interval, and nothing of a member that was down', () => {
  const figures = { cpu: [0.5, 1, null], diskWrittenBytes: [1_000, 3_000, null], memoryBytes: [100, 300, null] };
  const resources = [{ member: 'db', at: [1_000, 2_000, 3_000], figures }];
  const recorded = new RecordedWork({ traffic: [], resources, memberSeries: [], nameCounters: () => [] });
  expect(recorded.during({ fromMs: 500, toMs: 1_500 }).members.get('db')).toEqual({
    cpuMs: 750,
    diskBytes: 2_000,
    memoryBytes: 100,
  });
  expect(recorded.during({ fromMs: 2_000, toMs: 3_000 })).toMatchObject({ members: new Map([['db', {}]]), counters: undefined });
});

test('an account names the samples that were cut off', () => {
  const crash = (catchUpMs, cutOff) => ({
    kind: 'fault',
    name: 'crash',
    work: workOf({}),
    operations: 1,
    totals: { catchUpMs, elections: 1 },
    cutOff,
  });
  const [{ figures }] = makeAccounts([crash(900, []), crash(2_500, ['catchUpMs'])], OPTIONS);
  expect([figures.catchUpMs.cutOff, figures.elections.cutOff]).toEqual([[2_500], undefined]);
});

test('a periodic task counts by its mean, and its range is the error of the other accounts', () => {
  const periods = [0, 6_000, 0].map((bytes) => workOf({ db: { bytes } }));
  const load = subtractIdle(workOf({ db: { bytes: 3_000 } }), joinPeriods(periods));
  const [{ figures }] = makeAccounts(
    [writes(load), ...periods.map((work) => ({ kind: 'idle', name: 'idle second', work }))],
    OPTIONS,
  );
  expect(figures.bytes).toEqual({ value: 100, samples: [100], idleError: 600 });
});
