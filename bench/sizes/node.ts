// The write-ahead log when it is long, torn or cannot be written, and the transfer of a large snapshot.

import { appendFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { SizedBenchmark, SizedState } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { openLogFolder } from '../../src/reference/node/log-files.ts';
import type { LogRecord } from '../../src/reference/node/log-format.ts';
import { type LogFolderOptions, openLog, type RaftLog } from '../../src/reference/node/log.ts';
import { recordFilesOf } from '../../src/reference/node/membership-record.ts';
import { SnapshotFetch } from '../../src/reference/node/snapshot-fetch.ts';
import { SnapshotSource } from '../../src/reference/node/snapshot-source.ts';
import type { Entry } from '../../src/reference/raft/protocol.ts';
import { assert, known } from '../../src/runtime/assert.ts';
import { Random } from '../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { VirtualClock } from '../../src/runtime/virtual-clock.ts';
import { repeat, sized } from './sized-benchmark.ts';

const DATA = new Uint8Array(256).fill(7);

/** The limit is about the 8 MiB that a node keeps. */
const ENTRIES = [100, 30_000] as const;

/** Small segments give a long log as many files as one of 256 MiB has. */
const SEGMENT_BYTES = 256 << 10;

function makeRecord(afterIndex: number, size: number, data = DATA): LogRecord {
  const entries = repeat(size, (at): Entry => ({ index: afterIndex + at + 1, term: 1, kind: 'command', data }));
  return { hardState: { term: 1, votedFor: undefined }, entries };
}

function inFolder(
  name: string,
  sizes: SizedBenchmark['sizes'],
  start: (options: LogFolderOptions, size: number) => Promise<SizedState>,
): SizedBenchmark {
  return sized(name, sizes, async (size) => {
    const folder = makeTemporaryFolder('bench-node');
    const state = await start({ folder, segmentBytes: SEGMENT_BYTES }, size);
    const close = async (): Promise<void> => {
      await state.close?.();
      rmSync(folder, { recursive: true });
    };
    return { ...state, close };
  });
}

async function openFilledLog(options: LogFolderOptions, entries: number): Promise<RaftLog> {
  const log = await openLog(options);
  for (let index = 0; index < entries; index += 1_000) await log.append([makeRecord(index, Math.min(1_000, entries - index))]);
  return log;
}

/** Appends batches at once, and forgets as many entries. */
function appending(log: RaftLog, kept: number, batches: number, size: number, data = DATA): SizedState {
  let lastIndex = kept;
  const operation = async (): Promise<number> => {
    await Promise.all(repeat(batches, (at) => log.append([makeRecord(lastIndex + at * size, size, data)])));
    lastIndex += batches * size;
    log.compact(lastIndex - kept);
    return lastIndex;
  };
  return { operationsPerCall: batches * size, operation, close: () => log.close() };
}

function reopening(name: string, damage: (folder: string) => void): SizedBenchmark {
  return inFolder(name, ENTRIES, async (options, entries) => {
    await (await openFilledLog(options, entries)).close();
    const operation = async (): Promise<number> => {
      damage(options.folder);
      const log = await openLog(options);
      await log.close();
      assert(log.entries.length === entries, 'the log has lost entries');
      return entries;
    };
    return { operationsPerCall: entries, operation };
  });
}

function tearTail(folder: string): void {
  const last = readdirSync(folder)
    .sort()
    .findLast((name) => /\d/.test(name));
  appendFileSync(join(folder, known(last, 'a log has a segment')), DATA);
}

/** One node copies its real database, and another fetches the copy in chunks and checks it. */
async function transferSnapshots(mebibytes: number): Promise<SizedState> {
  // Importing the store here spares the timed benchmarks of this suite its load time.
  const { openFilledStore } = await import('./database.ts');
  const { store, folder, write, close } = await openFilledStore(16 * mebibytes, 64 << 10);
  const makeFiles = async (name: string) => ({
    folder: await openLogFolder(join(folder, name)),
    copyTo: (copy: string) => store.copyTo(join(folder, name, copy)),
    replaceBy: () => Promise.resolve(),
  });
  const clock = new VirtualClock();
  let received = Promise.withResolvers<unknown>();
  const source = new SnapshotSource({
    files: await makeFiles('sent'),
    configurationAt: () => ({ voters: ['a', 'b'] }),
    status: () => ({ term: 1, appliedIndex: store.appliedIndex }),
    send: (_, message) => void fetch.hear('a', message).catch(received.reject),
    chunkBytes: 128 << 10,
    clock,
  });
  const fetch: SnapshotFetch = new SnapshotFetch({
    files: await makeFiles('received'),
    record: recordFilesOf(folder),
    send: (_, message) => message.type === 'request' && void source.answer('b', message).catch(received.reject),
    onReceived: (snapshot) => received.resolve(snapshot),
    onProgress: (progress) => progress.type === 'broken' && received.reject(new Error(progress.problem)),
    random: new Random(1),
    clock,
  });
  const operation = async (): Promise<unknown> => {
    received = Promise.withResolvers();
    fetch.need('a', 1);
    const snapshot = await received.promise;
    await Promise.all([fetch.discard(), source.release()]);
    return snapshot;
  };
  return { operationsPerCall: mebibytes, operation, probe: write, close };
}

export const NODE_SIZES: readonly SizedBenchmark[] = [
  inFolder('long-log-append', ENTRIES, async (options, kept) => appending(await openFilledLog(options, kept), kept, 1, 16)),
  inFolder('long-log-overwrite', ENTRIES, async (options, entries) => {
    const log = await openFilledLog(options, entries);
    return { operation: () => log.append([makeRecord(entries - 16, 16)]), close: () => log.close() };
  }),
  inFolder('many-waiting-appends', [10, 5_000], async (options, appends) => appending(await openLog(options), 0, appends, 1)),
  inFolder('large-entry', [16, 2_048], async (options, kibibytes) => ({
    ...appending(await openLog(options), 0, 1, 1, new Uint8Array(kibibytes << 10)),
    operationsPerCall: kibibytes,
  })),
  reopening('long-log-replay', () => {}),
  reopening('torn-log-replay', tearTail),
  sized('snapshot-transfer', [1, 24], transferSnapshots),
];
