import { expect, test } from 'vitest';
import { toRaftTiming } from '../../reference/node/timing.ts';
import { every, sleep } from '../../runtime/clock.ts';
import { Random } from '../../runtime/random.ts';
import { CountedCluster, type CountedClusterOptions } from './counted-cluster.ts';
import { runInVirtualTime, timeWork } from './virtual-time.ts';

function writeAfter(fault: (cluster: CountedCluster) => void, options: CountedClusterOptions = {}) {
  return runInVirtualTime((clock) => {
    const cluster = new CountedCluster(clock, new Random(1), options);
    return cluster.run(async () => {
      const before = cluster.totals;
      fault(cluster);
      const virtualMs = await timeWork(clock, () => cluster.write());
      await cluster.write();
      return { virtualMs, before, after: cluster.totals };
    });
  });
}

const killLeader = (cluster: CountedCluster): void => cluster.kill(cluster.leader);

test('a write takes two round trips, and two frames of the client', async () => {
  const { virtualMs, before, after } = await writeAfter(() => {});
  expect(virtualMs).toBeGreaterThan(4);
  expect(after).toMatchObject({ 'client frames': before['client frames'] + 4, retries: before.retries });
  expect(after.syncs - before.syncs).toBeGreaterThanOrEqual(4);
});

test('a failover repeats exactly, and shows a longer election timeout', async () => {
  const usual = await writeAfter(killLeader);
  expect(await writeAfter(killLeader)).toEqual(usual);
  expect(usual.after.retries).toBeGreaterThan(usual.before.retries);
  const slow = await writeAfter(killLeader, { settings: { electionTimeoutMs: { min: 1_500, max: 2_000 } } });
  expect(slow.virtualMs).toBeGreaterThan(2 * usual.virtualMs);
});

test("an isolated leader is replaced, and the client finds out by its attempt's timeout", async () => {
  const { virtualMs, before, after } = await writeAfter(({ network, leader }) => network.isolate(leader.id, 60_000));
  expect(virtualMs).toBeGreaterThan(1_000);
  expect(after.elections).toBeGreaterThan(before.elections);
});

test('nodes that are 160 ms apart serve with a longer election timeout, and not with the default', async () => {
  const countWrites = (options: CountedClusterOptions): Promise<number> =>
    runInVirtualTime((clock) => {
      const cluster = new CountedCluster(clock, new Random(1), options);
      return cluster.run(async () => {
        cluster.network.peerDelayMs = 160;
        await sleep(clock, 2_000);
        let writes = 0;
        for (let at = 0; at < 5; at++)
          void cluster.write().then(
            () => writes++,
            () => {},
          );
        await sleep(clock, 5_000);
        return writes;
      });
    });
  expect(await countWrites({})).toBe(0);
  expect(await countWrites({ settings: toRaftTiming({ electionTimeoutMs: 1_500, heartbeatMs: 300 }) })).toBe(5);
});

test('a node that fails gives an error, and no counts', async () => {
  await expect(writeAfter(({ leader }) => leader.failNextSync())).rejects.toThrow('EIO');
});

test.each([true, false])('work that never ends gives an error (timers: %s)', async (hasTimers) => {
  const work = runInVirtualTime((clock) => new Promise(() => hasTimers && every(clock, 10_000, () => {})));
  await expect(work).rejects.toThrow('Look for a promise that never settles');
});
