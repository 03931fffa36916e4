import { expect, test } from 'vitest';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import type { Role } from '../raft/protocol.ts';
import { RpcError } from '../rpc/errors.ts';
import { ReadTimeoutError } from '../store/reader.ts';
import type { Weight } from '../store/scales.ts';
import { type LogPlace, PlaceTakenError } from './raft-host.ts';
import { WriteAdmission } from './write-admission.ts';

/** A leader that applies its log when the test says so. The SQL of a write states its weight. */
class FakeLeader {
  readonly clock = new VirtualClock();
  readonly rehearsed: string[] = [];
  /** SQL of the writes that entered the log, with the index that they were bound to. */
  readonly log: string[] = [];
  role: Role = 'leader';
  term = 3;
  lastIndex = 10;
  appliedIndex = 10;
  rehearse = async (sql: string) => void this.rehearsed.push(sql);
  #settling: (() => void)[] = [];
  readonly admission: WriteAdmission;

  constructor() {
    const status = () => ({ role: this.role, term: this.term, lastIndex: this.lastIndex, appliedIndex: this.appliedIndex });
    this.admission = new WriteAdmission({
      clock: this.clock,
      host: {
        get status() {
          return status() as never;
        },
        settled: () =>
          new Promise((resolve) => {
            this.#settling.push(resolve);
            if (this.appliedIndex === this.lastIndex) this.apply();
          }),
      },
      store: {
        scales: { weigh: (sql: string) => sql.split(' ')[0] as Weight, forget: () => {} },
        rehearse: (sql) => this.rehearse(sql),
      },
    });
  }

  apply(): void {
    this.appliedIndex = this.lastIndex;
    for (const resolve of this.#settling.splice(0)) resolve();
  }

  write(sql: string, timeoutMs = 1_000): Promise<string> {
    const pending = { sql, params: [], deadlineMs: this.clock.now() + timeoutMs, signal: new AbortController().signal };
    return this.admission.enter({ ...pending, inTime: (event) => event }, async (place?: LogPlace) => {
      // The host handles its mailbox later.
      await Promise.resolve();
      if (this.role !== 'leader') throw new RpcError('not-leader', 'another node leads');
      if (place !== undefined && place.after !== this.lastIndex) throw new PlaceTakenError('taken');
      this.lastIndex++;
      this.log.push(place === undefined ? sql : `${sql} after ${place.after}`);
      return sql;
    });
  }
}

const turns = async () => {
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
};

test('light writes enter together, once everything of earlier leaders is applied', async () => {
  const leader = new FakeLeader();
  leader.appliedIndex = 8;
  const writes = [leader.write('light 1'), leader.write('light 2')];
  await turns();
  expect(leader.log).toEqual([]);
  leader.apply();
  await Promise.all(writes);
  expect(leader.admission.mayEnter('light 3')).toBe(true);
  await leader.write('light 3');
  expect(leader.log).toEqual(['light 1', 'light 2', 'light 3']);
  expect(leader.rehearsed).toEqual([]);
});

test('a heavy write is tried out on what is applied, and others wait until it is applied too', async () => {
  const leader = new FakeLeader();
  await leader.write('light 1');
  const heavy = leader.write('heavy');
  const light = leader.write('light 2');
  await turns();
  expect([leader.log, leader.rehearsed]).toEqual([['light 1'], []]);
  leader.apply();
  await turns();
  expect([leader.log, leader.rehearsed]).toEqual([['light 1', 'heavy after 11'], ['heavy']]);
  leader.apply();
  await Promise.all([heavy, light]);
  expect(leader.log.at(-1)).toBe('light 2');
});

test('a change of the schema is alone as well, but not tried out', async () => {
  const leader = new FakeLeader();
  const change = leader.write('schema');
  await turns();
  leader.apply();
  await change;
  expect([leader.log, leader.rehearsed]).toEqual([['schema after 10'], []]);
});

test('a write that takes too long is refused and named, and the next one goes on', async () => {
  const leader = new FakeLeader();
  leader.rehearse = () => Promise.reject(new ReadTimeoutError('stopped'));
  await expect(leader.write('heavy')).rejects.toMatchObject({
    code: 'too-much-work',
    maybeApplied: false,
    message: expect.stringContaining('more than 500 ms') as string,
  });
  await leader.write('light');
  expect(leader.log).toEqual(['light']);
});

test('a write whose place was taken meanwhile is tried out again', async () => {
  const leader = new FakeLeader();
  leader.rehearse = async (sql) => {
    // As if this node had led, followed and led again.
    if (leader.rehearsed.push(sql) > 1) return;
    leader.lastIndex++;
    leader.appliedIndex++;
  };
  const heavy = leader.write('heavy');
  await turns();
  leader.apply();
  await heavy;
  expect([leader.log, leader.rehearsed]).toEqual([['heavy after 11'], ['heavy', 'heavy']]);
});

test('a write is not tried out before what entered meanwhile is applied', async () => {
  const leader = new FakeLeader();
  await leader.write('light 1');
  const heavy = leader.write('heavy');
  leader.apply();
  // This write was in the mailbox when everything before it was applied.
  leader.lastIndex++;
  await turns();
  expect(leader.rehearsed).toEqual([]);
  leader.apply();
  await turns();
  expect([leader.log, leader.rehearsed]).toEqual([['light 1', 'heavy after 12'], ['heavy']]);
  leader.apply();
  await heavy;
});

test('who does not lead holds nothing back: the host refuses the write and names the leader', async () => {
  const leader = new FakeLeader();
  leader.role = 'follower';
  leader.appliedIndex = 5;
  await expect(leader.write('heavy')).rejects.toMatchObject({ code: 'not-leader' });
  await expect(leader.write('light')).rejects.toMatchObject({ code: 'not-leader' });
  expect(leader.rehearsed).toEqual([]);
});

test('a write that came before this node led is tried out when it leads', async () => {
  const leader = new FakeLeader();
  leader.role = 'follower';
  const heavy = leader.write('heavy');
  leader.role = 'leader';
  await turns();
  leader.apply();
  await heavy;
  expect([leader.log, leader.rehearsed]).toEqual([['heavy after 10'], ['heavy']]);
});
