// A node fetches a copy of another node's database over a network that loses, repeats and damages
// messages.

import { beforeEach, describe, expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import type { Snapshot } from '../raft/protocol.ts';
import type { SnapshotMessage } from '../rpc/snapshot-wire.ts';
import type { RecordFiles } from './membership-record.ts';
import { SimulatedLogFolder } from '../../simulate/simulated-log-folder.ts';
import { type FetchProgress, SnapshotFetch } from './snapshot-fetch.ts';
import type { SnapshotFiles } from './snapshot-files.ts';
import { SnapshotSource } from './snapshot-source.ts';

const configuration = { voters: ['a', 'b', 'c'] };

let clock: VirtualClock;
let database: Buffer;
let appliedIndex: number;
/** Decides what happens to each message. Default: it arrives. */
let carry: (message: SnapshotMessage, arrive: (message: SnapshotMessage) => void) => void;
let messages: SnapshotMessage[];

beforeEach(() => {
  clock = new VirtualClock();
  database = Buffer.from(Array.from({ length: 10_050 }, (_, at) => at % 251));
  appliedIndex = 70;
  carry = (message, arrive) => arrive(message);
  messages = [];
});

function source() {
  const folder = new SimulatedLogFolder();
  const files: SnapshotFiles = {
    folder,
    async copyTo(name) {
      folder.setContent(name, database);
      return { index: appliedIndex, term: 3, checksum: 0 };
    },
    replaceBy: () => Promise.reject(new Error('nobody replaces the database of the source')),
  };
  const status = () => ({ term: 5, appliedIndex });
  const send = (_to: string, message: SnapshotMessage) => {
    messages.push(message);
    carry(message, (arriving) => clock.schedule(1, () => void ends.fetch.hear('a', arriving)));
  };
  return {
    folder,
    source: new SnapshotSource({ files, configurationAt: () => configuration, status, send, chunkBytes: 1_000, clock }),
  };
}

function fetch(folder = new SimulatedLogFolder(), records = new Map<string, string>()) {
  const received: Snapshot[] = [];
  const progress: FetchProgress[] = [];
  const record: RecordFiles = {
    path: 'b',
    read: async (name) => records.get(name),
    write: async (name, text) => void records.set(name, text),
  };
  const installed: Buffer[] = [];
  const files: SnapshotFiles = {
    folder,
    copyTo: () => Promise.reject(new Error('nobody reads the database of the one that lacks it')),
    async replaceBy(name) {
      installed.push(folder.contentOf(name));
      await folder.remove(name);
    },
  };
  const send = (_to: string, message: SnapshotMessage) => {
    messages.push(message);
    carry(message, (arriving) =>
      clock.schedule(1, () => {
        if (arriving.type === 'request') void ends.source.answer('b', arriving);
      }),
    );
  };
  return {
    folder,
    records,
    received,
    progress,
    installed,
    fetch: new SnapshotFetch({
      files,
      record,
      send,
      onReceived: (snapshot) => received.push(snapshot),
      onProgress: (each) => progress.push(each),
      random: new Random(1),
      clock,
    }),
  };
}

/** Both ends of the transfer. */
const ends = {} as { source: SnapshotSource; fetch: SnapshotFetch };

function pair() {
  const [giver, taker] = [source(), fetch()];
  Object.assign(ends, { source: giver.source, fetch: taker.fetch });
  return { giver, taker };
}

const chunksOf = (sent: readonly SnapshotMessage[]) => sent.filter(({ type }) => type === 'chunk').length;

test.each(['', '{"base":{"ind', '{}', '{"name":"received-1-1","term":5,"base":{"index":70,"term":3}}'])(
  'the damaged record %j is named with the remedy',
  async (text) => {
    const taker = fetch(undefined, new Map([['snapshot.json', text]]));
    await expect(taker.fetch.start()).rejects.toThrow(
      'b/snapshot.json is damaged, or was not written by windtunnel. Delete that file',
    );
  },
);

describe('a snapshot', () => {
  test('arrives piece by piece, a few at a time, and waits to be installed', async () => {
    const { giver, taker } = pair();
    let underWay = 0;
    let most = 0;
    carry = (message, arrive) => {
      underWay += message.type === 'request' ? 1 : message.type === 'chunk' ? -1 : 0;
      most = Math.max(most, underWay);
      arrive(message);
    };
    taker.fetch.need('a', 60);
    taker.fetch.need('a', 60);
    await clock.advanceAsync(600);
    expect(taker.received).toMatchObject([{ base: { index: 70, term: 3, configuration }, term: 5 }]);
    expect(taker.progress).toMatchObject([{ type: 'received', peer: 'a', index: 70, bytes: database.byteLength }]);
    expect(chunksOf(messages)).toBe(11);
    expect(most).toBeGreaterThan(4);
    expect(most).toBeLessThanOrEqual(9);
    expect(taker.fetch.isBusy).toBe(true);
    taker.fetch.need('a', 999);
    await taker.fetch.install();
    expect(taker.installed).toEqual([database]);
    expect(taker.fetch.isBusy).toBe(false);
    expect(await taker.folder.list()).toEqual([]);
    // The log keeps the entries after the copy for a while.
    expect(giver.source.neededIndex).toBe(70);
    await clock.advanceAsync(12_000);
    expect(giver.source.neededIndex).toBe(Infinity);
    expect(await giver.folder.list()).toEqual([]);
  });

  test.each([1, 2, 3, 4, 5])('arrives although messages are lost and repeated (seed %d)', async (seed) => {
    const { taker } = pair();
    const random = new Random(seed);
    carry = (message, arrive) => {
      for (let copies = random.pick([0, 1, 1, 1, 2]); copies > 0; copies--) arrive(message);
    };
    for (let ms = 0; ms < 60_000 && taker.received.length === 0; ms += 50) {
      taker.fetch.need('a', 60);
      await clock.advanceAsync(50);
    }
    await taker.fetch.install();
    expect(taker.installed).toEqual([database]);
  });

  test('that was damaged on the way is thrown away, and fetched again', async () => {
    const { taker } = pair();
    let damages = 1;
    carry = (message, arrive) => {
      if (message.type !== 'chunk' || damages-- <= 0) arrive(message);
      else arrive({ ...message, data: message.data.map((byte) => byte ^ 1) });
    };
    taker.fetch.need('a', 60);
    await clock.advanceAsync(600);
    expect(taker.progress).toEqual([{ type: 'broken', peer: 'a', problem: 'the received snapshot has the wrong checksum' }]);
    expect(await taker.folder.list()).toEqual([]);
    taker.fetch.need('a', 60);
    await clock.advanceAsync(600);
    expect(taker.received).toHaveLength(1);
  });

  test('of which the source makes another copy meanwhile begins anew', async () => {
    const { giver, taker } = pair();
    taker.fetch.need('a', 60);
    await clock.advanceAsync(3);
    expect(chunksOf(messages)).toBeGreaterThan(0);
    appliedIndex = 80;
    database = Buffer.from(database.map((byte) => byte + 1));
    await giver.source.release();
    for (let ms = 0; ms < 2_000; ms += 50) {
      taker.fetch.need('a', 60);
      await clock.advanceAsync(50);
    }
    expect(taker.progress.map(({ type }) => type)).toEqual(['broken', 'received']);
    await taker.fetch.install();
    expect(taker.installed).toEqual([database]);
  });

  test('is refused by a node that has not applied so much', async () => {
    const { taker } = pair();
    taker.fetch.need('a', 71);
    await clock.advanceAsync(100);
    expect(taker.progress).toEqual([
      { type: 'broken', peer: 'a', problem: 'the sending node does not have the requested snapshot' },
    ]);
    expect(taker.fetch.isBusy).toBe(false);
  });

  test('of a node that falls silent is given up when another node may have one, and in any case after a while', async () => {
    const { taker } = pair();
    carry = () => {};
    taker.fetch.need('a', 60);
    await clock.advanceAsync(400);
    taker.fetch.need('c', 60);
    expect(taker.progress).toEqual([]);
    await clock.advanceAsync(1_000);
    taker.fetch.need('c', 60);
    expect(taker.progress).toMatchObject([{ type: 'broken', peer: 'a' }]);
    await clock.advanceAsync(11_000);
    expect(taker.progress).toMatchObject([{ peer: 'a' }, { type: 'broken', peer: 'c', problem: 'the sender does not respond' }]);
    expect(taker.fetch.isBusy).toBe(false);
  });

  test('that was received is found again after a restart, and what is left of others is deleted', async () => {
    const { taker } = pair();
    taker.fetch.need('a', 60);
    await clock.advanceAsync(600);
    taker.folder.setContent('received-1', Buffer.from('half'));
    taker.folder.setContent('copy-1', Buffer.from('old'));
    const again = fetch(taker.folder, taker.records);
    await again.fetch.start();
    expect(again.received).toMatchObject([{ base: { index: 70 }, term: 5 }]);
    await again.fetch.install();
    expect(again.installed).toEqual([database]);
    expect(await taker.folder.list()).toEqual([]);
    const later = fetch(taker.folder, taker.records);
    await later.fetch.start();
    expect(later.received).toEqual([]);
  });

  test('that consensus has no use for is deleted', async () => {
    const { taker } = pair();
    taker.fetch.need('a', 60);
    await clock.advanceAsync(600);
    await taker.fetch.discard();
    expect([await taker.folder.list(), taker.fetch.isBusy]).toEqual([[], false]);
  });

  test('survives a loss of power as a whole, or not at all', async () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = new Random(seed);
      const { taker } = pair();
      taker.fetch.need('a', 60);
      await clock.advanceAsync(random.integer(1, 12));
      const again = fetch(taker.folder.crash(random), new Map(taker.records));
      await again.fetch.start();
      expect(again.received.length).toBe(taker.received.length);
      if (again.received.length > 0) {
        await again.fetch.install();
        expect(again.installed).toEqual([database]);
      }
    }
  });
});

test('a transfer that cannot be written leaves no file behind', async () => {
  const { taker } = pair();
  const create = taker.folder.create.bind(taker.folder);
  taker.folder.create = async (name) => Object.assign(await create(name), { write: () => Promise.reject(new Error('no space')) });
  taker.fetch.need('a', 60);
  await clock.advanceAsync(600);
  expect(taker.progress).toMatchObject([{ type: 'broken', problem: 'no space' }]);
  expect(await taker.folder.list()).toEqual([]);
});
