// Pushes the metrics of a run's minute as fast as it can, with the code of a checkout, and prints the milliseconds of CPU time.
// They include reading the harness's metrics, because more series make that dearer too.

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseExposition } from '../../src/harness/observe/metrics/exposition.ts';
import type * as harnessModule from '../../src/harness/observe/metrics/harness-metrics.ts';
import type * as pushModule from '../../src/harness/observe/stack/metrics-push.ts';
import type * as receiverModule from '../../src/harness/observe/stack/metrics-receiver.ts';
import { pushedResult } from '../../src/harness/observe/stack/testing/pushed-result.ts';
import { NODE_METRICS } from '../../src/telemetry/catalogue.ts';
import { DistributedMetrics } from '../../src/telemetry/metrics.ts';

const SECONDS = 60;
const ROUTES = Array.from({ length: 8 }, (_, at) => `GET /route-${at}`);
const REQUESTS_PER_ROUTE = 25;

const [checkout = '', address = '', memberCount = ''] = process.argv.slice(2);
const load = (path: string): Promise<unknown> => import(pathToFileURL(join(checkout, 'src/harness/observe', path)).href);
const { HarnessMetrics } = (await load('metrics/harness-metrics.ts')) as typeof harnessModule;
const { MetricsPush } = (await load('stack/metrics-push.ts')) as typeof pushModule;
const { findMetricsReceiver } = (await load('stack/metrics-receiver.ts')) as typeof receiverModule;

const { text } = await new DistributedMetrics({ metrics: NODE_METRICS }).expose();
// Each scrape of a member brings new strings.
const scrapes = Array.from({ length: SECONDS }, () => Array.from({ length: Number(memberCount) }, () => parseExposition(text)));
const receiver = await findMetricsReceiver(address);
const sending: Promise<unknown>[] = [];
const send: typeof receiver.send = (snapshot) => {
  const sent = receiver.send(snapshot);
  sending.push(sent);
  return sent;
};

const before = process.cpuUsage();
const push = new MetricsPush({ shown: receiver.shown, send }, 'run');
const harness = new HarnessMetrics({
  loads: { users: ['function'] },
  faults: [],
  phaseAt: () => 'baseline',
  elapsedMs: () => 0,
  readLinks: undefined,
  generators: () => [],
});
const exchange = { waitMs: 0, firstByteMs: 3, bodyMs: 1, bytesSent: 100, bytesReceived: 1_000 };
for (const [second, members] of scrapes.entries()) {
  const atMs = 1_000 * (second + 1);
  for (const operation of ROUTES)
    for (let at = 0; at < REQUESTS_PER_ROUTE; at++) {
      const times = { scheduledMs: atMs - at, sentMs: atMs - at, atMs };
      harness.requestEnded({ load: 'users', operation, isRead: true, outcome: 'ok', code: undefined, exchange, ...times });
    }
  const own = { families: await harness.families(), tookMs: 1 };
  push.scraped('shop', { job: 'windtunnel-harness', instance: 'harness' }, { atMs, answer: own });
  for (const [at, families] of members.entries())
    push.scraped('shop', { job: 'nodes', instance: `n${at}` }, { atMs, answer: { families, tookMs: 1 } });
  // A push that is still under way would make the next scrapes replace each other.
  await Promise.all(sending.splice(0));
}
await push.scenarioEnded(pushedResult());
const { user, system } = process.cpuUsage(before);
harness.close();
if (push.problem !== undefined) throw new Error(push.problem);
process.stdout.write(String((user + system) / 1_000));
