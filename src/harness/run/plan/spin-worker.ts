// A thread that computes for a while, and reports the share of a core that it got.

import { parentPort } from 'node:worker_threads';
import { systemClock } from '../../../runtime/clock.ts';

/** Several periods of a container's CPU limit, which last 100 ms. */
const SPIN_MS = 500;

parentPort?.once('message', () => {
  const before = process.threadCpuUsage();
  const startMs = systemClock.now();
  let elapsedMs = 0;
  while (elapsedMs < SPIN_MS) elapsedMs = systemClock.now() - startMs;
  const { user, system } = process.threadCpuUsage(before);
  parentPort?.postMessage((user + system) / 1_000 / elapsedMs, []);
});
parentPort?.postMessage('ready', []);
