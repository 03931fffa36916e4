// Synthetic agents in a process of their own. Prints their ports, and its utilization when asked.

import { performance } from 'node:perf_hooks';
import { startSyntheticAgent } from './synthetic-agent.ts';
import { systemClock } from '../../src/runtime/clock.ts';

const [version = '', count = '1'] = process.argv.slice(2);
const agents = await Promise.all(Array.from({ length: Number(count) }, () => startSyntheticAgent(version, systemClock)));
process.stdout.write(`${JSON.stringify(agents.map(({ port }) => port))}\n`);
// Each line asks for the event loop utilization since the previous line.
let since = performance.eventLoopUtilization();
process.stdin.on('data', () => {
  const now = performance.eventLoopUtilization();
  process.stdout.write(`${performance.eventLoopUtilization(now, since).utilization}\n`);
  since = now;
});
process.stdin.on('end', () => process.exit());
