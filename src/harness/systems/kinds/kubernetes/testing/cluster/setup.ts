// Vitest's global setup of the tests in *.cluster.long.test.ts: they share one cluster.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { CLUSTER_VARIABLE, obstacleToCluster } from './layout.ts';

/** Starts a cluster, unless one runs or none can. Returns the function that stops it. */
export default async function setup(): Promise<(() => Promise<void>) | undefined> {
  if (process.env[CLUSTER_VARIABLE]) return undefined;
  const obstacle = obstacleToCluster();
  if (obstacle !== undefined) {
    process.stderr.write(`\n!!! SKIPPED: nothing was tested in a real Kubernetes, because ${obstacle}\n\n`);
    return undefined;
  }
  // In a process group of its own, it outlives a kill of ours, and cleans up.
  const main = spawn(process.execPath, [fileURLToPath(new URL('./main.ts', import.meta.url)), '--until-input-ends'], {
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true,
  });
  const ended = once(main, 'exit');
  for await (const line of createInterface(main.stdout)) {
    process.env[CLUSTER_VARIABLE] = /=(\S+)/.exec(line)?.[1];
    return async () => {
      main.stdin.end();
      await ended;
    };
  }
  throw new Error('the Kubernetes cluster for tests did not start');
}
