import { expect, test } from 'vitest';
import type { SystemEvent } from '../../systems/running-system.ts';
import { SystemWatch } from '../../systems/watch.ts';
import { findMemberFailures } from './member-failures.ts';
import { memberFailure } from '../../result/parts/faults.ts';

const power = { kind: 'power-failure', nodes: ['db'], startMs: 3_000, endMs: 4_000, restarts: true };
const exit = (atMs: number, more: object = {}): SystemEvent => ({
  type: 'exited',
  member: 'db',
  wallMs: 100_000 + atMs,
  expected: false,
  how: 'exit code 1',
  outputTail: 'reading the log\nbad checksum',
  ...more,
});
const judge = (events: SystemEvent[], faults: Parameters<typeof findMemberFailures>[1] = [power]) =>
  findMemberFailures(events, faults, 100_000);

test.for([
  [exit(3_900, { failedStart: 'ended' }), 'db did not start again after the power-failure at 3.0s: it ended with exit code 1'],
  [
    exit(3_900, { failedStart: 'late', expected: true }),
    'db did not start again after the power-failure at 3.0s: it was not ready in time (readyWithin)',
  ],
  [exit(3_500), 'db ended by itself (exit code 1) during the power-failure at 3.0s'],
  [exit(6_000), 'db ended by itself (exit code 1) 2.0s after the end of the power-failure at 3.0s'],
  [exit(3_500, { member: 'api' }), 'api ended by itself (exit code 1) during the power-failure at 3.0s'],
  [exit(2_000), 'db ended by itself (exit code 1) 2.0s after the start, before any fault'],
  [exit(-20), 'db ended by itself (exit code 1) before the load began'],
] as const)('a casualty has its reason and its last lines: %#', ([event, reason]) => {
  expect(judge([event])).toMatchObject({
    casualties: [{ reason, lastLines: ['reading the log', 'bad checksum'], excused: false }],
    others: [],
  });
});

test.for<[string, SystemEvent[]]>([
  ['the fault killed it', [exit(3_001, { expected: true })]],
  ['our own links ended', [exit(4_900, { member: 'links', isOurs: true }), exit(5_000)]],
  ['its port was taken', [exit(3_900, { failedStart: 'ended', outputTail: 'bind: Address already in use' })]],
  ['our own disk failed', [exit(5_000), { type: 'disk-failed', member: 'db', wallMs: 105_001, reason: 'a bug' }]],
])('nobody is accused if %s', ([, events]) => {
  expect(judge(events)).toEqual({ casualties: [], others: events });
});

test('a member that is late while another fault lasts may have waited for its peers', () => {
  const partition = { kind: 'partition', nodes: ['api'], startMs: 1_000, endMs: 3_500 };
  const late = exit(3_900, { failedStart: 'late', expected: true });
  expect(judge([late], [partition, power]).casualties).toEqual([]);
  expect(new SystemWatch([late]).surprises).toEqual(['db was not ready in time; its log may say why']);
  expect(judge([late], [{ ...partition, endMs: 2_000 }, power]).casualties).toHaveLength(1);
});

test('a member that is still not ready long after another fault has ended is accused', () => {
  const other = { kind: 'crash', nodes: ['api'], startMs: 3_200, endMs: 8_000 };
  const late = exit(34_000, { failedStart: 'late', expected: true });
  expect(judge([late], [power, other]).casualties).toMatchObject([{ what: 'not-started' }]);
  expect(judge([late], [power, { ...other, endMs: 20_000 }]).casualties).toEqual([]);
});

test('the last fault that has excuses says what is excused', () => {
  const crash = { kind: 'crash', nodes: ['db'], startMs: 4_500, endMs: 4_900, restarts: true };
  const full = { kind: 'full-disk', nodes: ['db'], startMs: 4_200, endMs: 4_400, excuses: ['ended' as const] };
  const { casualties } = judge([exit(4_300), exit(5_000, { failedStart: 'ended' })], [full, power, crash]);
  expect(casualties.map(({ what, excused }) => [what, excused])).toEqual([
    ['ended', true],
    ['not-started', false],
  ]);
});

test('an excuse ends when the data is deleted', () => {
  const damage = { ...power, kind: 'corrupt-file', excuses: ['not-started' as const] };
  const failed = exit(6_000, { failedStart: 'ended' });
  const wiped: SystemEvent = { type: 'wiped', member: 'db', wallMs: 105_000 };
  expect(judge([failed], [damage]).casualties).toMatchObject([{ excused: true }]);
  expect(judge([wiped, failed], [damage]).casualties).toMatchObject([{ excused: false }]);
});

test('a failed start names the fault that killed the member, and not a later one', () => {
  const partition = { kind: 'partition', nodes: ['db'], startMs: 3_500, endMs: 5_000 };
  const [casualty] = judge([exit(3_900, { failedStart: 'ended' })], [power, partition]).casualties;
  expect(casualty?.reason).toContain('after the power-failure at 3.0s');
});

test('a member that may have done its work is accused only if it ends after a fault', () => {
  const done = { expected: true, mayBeDone: true, how: 'exit code 0' };
  expect(judge([exit(2_000, done), exit(3_500, done)]).casualties).toMatchObject([{ what: 'ended', atMs: 3_500 }]);
});

test.for([
  [8_500, 'during the partition at 8.0s'],
  [9_500, '500ms after the end of the partition at 8.0s'],
  [3_600, 'during the power-failure at 3.0s'],
] as const)('a member that ends at %i ms is tied to the fault that was in force, or ended last', ([atMs, words]) => {
  const partition = { kind: 'partition', nodes: ['api'], startMs: 8_000, endMs: 9_000 };
  const pause = { kind: 'pause', nodes: ['cache'], startMs: 3_500, endMs: 3_700 };
  expect(judge([exit(atMs)], [power, pause, partition]).casualties[0]?.reason).toBe(`db ended by itself (exit code 1) ${words}`);
});

test('an exit before the load can be stored', () => {
  expect(memberFailure.parse(judge([exit(-20)]).casualties[0]).atMs).toBe(0);
});
