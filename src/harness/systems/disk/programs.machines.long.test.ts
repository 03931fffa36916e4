// Programs that we did not write run on the disk, and survive what they promise to survive.
// @module-tag nightly

import { expect, test } from 'vitest';
import { canMount, inside } from './testing/inside.ts';
import type * as Trials from './testing/program-trials.ts';
import { POSTGRES } from './testing/program-trials.ts';

const trial = inside<typeof Trials>(new URL('./testing/program-trials.ts', import.meta.url), ['--net', '--ipc']);
const ROUNDS = Number(process.env['DISK_SEEDS'] ?? 2);

for (const [name, program] of [
  ['redis always', 'redis-server'],
  ['postgres', `${POSTGRES}/postgres`],
  ['etcd', 'etcd'],
] as const)
  test.runIf(canMount('ip', program))(`${name} loses no acknowledged write, though writes are torn`, async () => {
    const rounds = await trial('powerFailures', name, ROUNDS);
    expect(rounds.map(({ missing }) => missing)).toEqual(Array(ROUNDS).fill(0));
  });

test.runIf(canMount('python3'))('SQLite in WAL mode loses no commit, and stays whole', async () => {
  expect(await trial('sqlitePowerFailures', ROUNDS)).toEqual(
    Array.from({ length: ROUNDS }, () => ({ missing: 0, integrity: 'ok' })),
  );
});

for (const [name, program] of [
  ['redis no', 'redis-server'],
  ['nats', 'nats-server'],
] as const)
  test.runIf(canMount('ip', program))(`${name}, which does not sync, loses acknowledged writes and starts again`, async () => {
    const [round] = await trial('powerFailures', name, 1);
    expect(round?.missing).toBeGreaterThan(0);
    expect(round?.lostBytes).toBeGreaterThan(0);
  });
