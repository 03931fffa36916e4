import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { LocalCluster } from './launched-system.ts';

const unused = () => Promise.reject(new Error('not needed here'));

class Leaderless extends LocalCluster<never> {
  wipe = unused;
  waitForRejoin = unused;
  inject = unused;
}

test('when no leader is elected, the error names the nodes that ended', async () => {
  const cluster = new Leaderless(systemClock);
  await expect(cluster.waitForLeader(1)).rejects.toThrow("no leader was elected within 1 ms; the nodes' logs say why");
  cluster.events.push({ type: 'exited', node: 'n2', wallMs: 0, expected: false, how: 'out of memory' });
  await expect(cluster.waitForLeader(1)).rejects.toThrow('within 1 ms; node n2 ended by itself (out of memory)');
});
