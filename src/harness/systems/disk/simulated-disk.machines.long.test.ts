// @module-tag nightly

import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type * as Trials from './testing/disk-trials.ts';
import { canMount, inside, isRoot } from './testing/inside.ts';

const trial = inside<typeof Trials>(new URL('./testing/disk-trials.ts', import.meta.url));
const SEEDS = Number(process.env['DISK_SEEDS'] ?? 6);

describe.runIf(canMount('python3'))('a mounted disk', () => {
  test('passes its probe', async () => {
    expect(await trial('probe')).toBe('works');
  });

  test.each(['ext4', 'strict'] as const)(
    'with %s, answers random operations as a plain folder does, and keeps what was synced',
    async (model) => {
      expect(await trial('randomOperations', model, SEEDS)).toBeGreaterThan(0);
    },
  );

  test('has sockets, locks, links, holes, owners and odd names as a plain folder has', async () => {
    const plain = await trial('oddities', false);
    expect(plain).toMatchObject({ socket: ['hello', true], large: 3000, bytes: ['ffc30a'], lock: 'free\n0', program: 'runs\n0' });
    expect(await trial('oddities', true)).toEqual(plain);
  });

  test('is slow, full and failing when told, and counts that', async () => {
    const { slowMs, ...seen } = await trial('faults');
    expect(slowMs).toBeGreaterThanOrEqual(199);
    expect(seen).toEqual({
      full: ['ENOSPC', 0],
      failing: ['EIO', 'ok'],
      loss: { bytes: 4, files: [{ path: 'file', bytes: 4, torn: false }], names: [] },
      counts: { writes: 2, writtenBytes: 8, fsyncs: 3, delayedFsyncs: 1, failedFsyncs: 1, refusedWrites: 1 },
      left: 'kept\0\0\0\0',
      mounted: false,
    });
  });

  test.each([
    ['slow', 0],
    ['slow, then frozen', 3],
    ['frozen', 3],
  ] as const)('lets a program be killed in an fsync, which never returns (%s)', async (how, lostBytes) => {
    expect(await trial('killedInFsync', how)).toEqual({ said: '', lostBytes });
  });

  test.each([
    ['killed', 'its process ended with SIGKILL'],
    ['real disk full', 'ENOSPC: no space left on device, write'],
  ] as const)('reports its own failure once, and no loss (%s)', async (how, reason) => {
    const failures = [`the simulated disk at /disk failed: ${reason}`];
    expect(await trial('brokenDisk', how)).toEqual({ failures, later: 'DiskError', mounted: false });
  });

  test('settles mapped pages too', async () => {
    expect(await trial('settledMap')).toBe('new');
  });

  test('unmounts and ends when its owner is killed', async () => {
    expect(await trial('killedOwner')).toEqual({ said: '', mounted: false, left: ['file,unsynced'] });
  });
});

const hasLoopDevices = isRoot && existsSync('/dev/loop-control');
if (!hasLoopDevices) process.stderr.write('SKIPPED: the comparison with ext4, which needs root and loop devices\n');

describe.runIf(hasLoopDevices && canMount('python3', 'mkfs.ext4'))('beside a real ext4', () => {
  // Anybody's sync(2) may make ext4 keep more, so only what it keeps twice counts.
  const twice = async (kept: () => Promise<string[]>) => {
    const [first, second] = [await kept(), await kept()];
    return first.filter((path) => second.includes(path));
  };

  test('each way to write survives on both or on neither', async () => {
    const real = await twice(() => trial('waysToWrite', 'real ext4'));
    expect(real).toEqual(expect.arrayContaining(['fsync', 'O_DIRECT', 'msync', 'renamed over', 'emptied and closed']));
    // sync_file_range(2) promises nothing, and FUSE does not pass it on.
    expect(await trial('waysToWrite', 'ext4')).toEqual(real.filter((way) => way !== 'sync_file_range'));
  });

  test('of random operations, the model keeps all that ext4 keeps', async () => {
    const real = await twice(async () => (await trial('randomSurvivors', 'real ext4', 5 * SEEDS)).kept);
    const { all, kept } = await trial('randomSurvivors', 'ext4', 5 * SEEDS);
    expect(real.filter((path) => !kept.includes(path))).toEqual([]);
    expect(kept.length).toBeLessThan(all);
  });
});
