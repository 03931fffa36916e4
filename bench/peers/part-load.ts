// Measures one row of parts.ts: `part-load.ts PART URL USERS WARM_UP_REQUESTS REQUESTS`. Prints a Measurement as JSON. Requests are
// counted instead of seconds, so that V8 has compiled the same code on a machine of any speed.

import { getHeapStatistics } from 'node:v8';
import { setPretenuring } from '../../src/harness/load/generators/pretenuring.ts';
import { known } from '../../src/runtime/assert.ts';
import { sleep, systemClock } from '../../src/runtime/clock.ts';
import { PARTS } from './parts.ts';
import type { Measurement } from './result.ts';

const [name = '', url = '', ...numbers] = process.argv.slice(2);
const [users = 0, warmUpRequests = 0, requests = 0] = numbers.map(Number);

let responses = 0;

/** Waits for so many responses in all, and returns what the thread has used until then. */
async function readUsageAfter(count: number): Promise<Record<'responses' | 'atMs' | 'cpuUs' | 'bytes', number>> {
  for (let seen = responses; seen < count; seen = responses) await sleep(systemClock, 20);
  const { user, system } = process.threadCpuUsage();
  return { responses, atMs: systemClock.now(), cpuUs: user + system, bytes: getHeapStatistics().total_allocated_bytes };
}

setPretenuring(false);
void known(PARTS[name], `there is a part '${name}'`)({ url: new URL(url), users, onResponse: () => void responses++ });
const before = await readUsageAfter(warmUpRequests);
const after = await readUsageAfter(before.responses + requests);
const perRequest = (figure: keyof typeof before): number =>
  (after[figure] - before[figure]) / (after.responses - before.responses);
const measurement: Measurement = {
  perSecond: 1_000 / perRequest('atMs'),
  processorUs: perRequest('cpuUs'),
  allocatedBytes: perRequest('bytes'),
};
process.stdout.write(JSON.stringify(measurement), () => process.exit());
