// What it costs to watch five members, in CPU time of the harness. Each member is a Node
// process. Run `node bench/members/main.ts [SECONDS]`.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ProtobufMetricsSerializer } from '@opentelemetry/otlp-transformer';
import { MetricsRecorder } from '../../src/harness/observe/metrics/record.ts';
import { ResourceWatch } from '../../src/harness/observe/resources/resource-watch.ts';
import { MemberSignals } from '../../src/harness/observe/otlp/member-signals.ts';
import { startTraceReceiver } from '../../src/harness/observe/traces/receiver.ts';
import { every, sleep, systemClock as clock } from '../../src/runtime/clock.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { resourceOf } from '../../src/telemetry/readable-span.ts';

const SECONDS = Number(process.argv[2] ?? 60);
const MEMBERS = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id, service: id, hasRoles: false }));

/** As much as Node's auto-instrumentation sends: 60 gauges, and 8 histograms of 15 buckets. */
function request(member: string): Uint8Array {
  const points = (count: number, value: unknown) =>
    Array.from({ length: count }, (_, at) => ({
      startTime: [1, 0],
      endTime: [2, 0],
      attributes: { kind: `k${at}`, route: '/items' },
      value,
    }));
  const metric = (name: string, dataPointType: number, dataPoints: unknown) => ({
    descriptor: { name, unit: 's', valueType: 1 },
    aggregationTemporality: 1,
    dataPointType,
    dataPoints,
  });
  const buckets = { boundaries: Array.from({ length: 14 }, (_, at) => 2 ** at), counts: Array.from({ length: 15 }, () => 1) };
  const metrics = [
    ...Array.from({ length: 12 }, (_, at) => metric(`level.${at}`, 2, points(5, 0.5))),
    ...Array.from({ length: 4 }, (_, at) => metric(`time.${at}`, 0, points(2, { count: 15, sum: 9, buckets }))),
  ];
  const all = { resource: resourceOf({ 'windtunnel.member': member }), scopeMetrics: [{ scope: { name: 'bench' }, metrics }] };
  return ProtobufMetricsSerializer.serializeRequest(all as never) ?? new Uint8Array();
}

/** Sends its request for each line of input, and ends with that input. */
const PROGRAM = `const [url, file] = process.argv.slice(1);
const options = { method: 'POST', headers: { 'content-type': 'application/x-protobuf' }, body: require('node:fs').readFileSync(file) };
const send = () => fetch(url, options).then((answer) => answer.text());
process.stdin.on('data', send).on('end', () => process.exit());
send().then(() => console.log('ready'));`;

async function report(what: string): Promise<void> {
  await sleep(clock, 3_000);
  const [before, beganMs] = [process.cpuUsage(), clock.now()];
  await sleep(clock, SECONDS * 1_000);
  const { user, system } = process.cpuUsage(before);
  process.stdout.write(`${what}: ${((user + system) / 10 / (clock.now() - beganMs)).toFixed(2)} % of a core\n`);
}

const folder = makeTemporaryFolder('bench');
const record = new MetricsRecorder(join(folder, 'metrics.jsonl'));
const places = new Map(
  [...MEMBERS.map(({ id }) => id), 'harness'].map((id) => [id, record.addTarget({ job: id, instance: id })]),
);
const signals = new MemberSignals({
  members: MEMBERS,
  folder,
  clock,
  onMetrics: (member, { atMs, answer }) => record.scraped(places.get(member) ?? 0, atMs, answer),
  onNote: () => {},
});
const receiver = await startTraceReceiver({ onSpans: () => 0, onSignal: (...all) => signals.receive(...all) });
const children = MEMBERS.map(({ id }) => {
  writeFileSync(join(folder, id), request(id));
  const url = receiver.url.replace(/traces$/, 'metrics');
  return { id, child: spawn(process.execPath, ['-e', PROGRAM, url, join(folder, id)], { stdio: ['pipe', 'pipe', 'inherit'] }) };
});
await Promise.all(children.map(({ child }) => once(child.stdout, 'data')));
const members = children.map(({ id, child }) => ({ id, logFile: '', family: { root: child.pid }, usage: undefined }));
const watch = new ResourceWatch({ members, serviceOf: (member) => member, clock });
watch.start();
const stop = every(clock, 1_000, () =>
  record.scraped(MEMBERS.length, clock.wallTime(), { families: watch.families(), tookMs: 0 }),
);
await report('resources');
const stopSending = every(clock, 1_000, () => children.forEach(({ child }) => child.stdin.write('\n')));
await report('resources, and metrics by OTLP');
stop();
stopSending();
watch.stop();
await Promise.all(children.map(({ child }) => (child.stdin.end(), once(child, 'exit'))));
await Promise.all([receiver.close(), record.close()]);
rmSync(folder, { recursive: true });
