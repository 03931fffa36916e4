import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findHighestRate } from './commands.ts';
import { ofGhz, ofH2load } from './grpc-peers.ts';
import { ofAutocannon, ofOha, ofVegeta, ofWrk } from './peers.ts';
import { estimateRatio, goalRows } from './ratios.ts';
import { type Contest, describeCounts, lowerMedianOf, peersSchema, type PeersResult, peersText, partRows } from './result.ts';
import { limitOf, withResult } from './speed-page.ts';
import { speedPlot } from './speed-plot.ts';
import { readTimeOutput } from './start.ts';

test('what wrk prints is read in milliseconds, whatever its units', () => {
  const output = `Running 1s test @ http://127.0.0.1:1/
  1 threads and 32 connections
  Thread Stats   Avg      Stdev     Max   +/- Stdev
    Latency   346.92us  224.59us   6.73ms   96.49%
    Req/Sec    95.91k     6.71k  104.46k    60.00%
  Latency Distribution
     50%  312.00us
     75%  358.00us
     90%  446.00us
     99%    1.06ms
  95432 requests in 1.00s, 11.83MB read
Requests/sec:  95418.14
Transfer/sec:     11.83MB
`;
  expect(ofWrk(output)).toEqual({ perSecond: 95_418.14, p50Ms: 0.312, p99Ms: 1.06 });
});

test('of what autocannon prints the warm-up does not count', () => {
  const line = (average: number) => JSON.stringify({ requests: { average }, latency: { p50: 0, p99: 2 } });
  expect(ofAutocannon(`${line(1)}\n${line(28_000)}\n`)).toEqual({ perSecond: 28_000, p50Ms: 0, p99Ms: 2 });
});

test('vegeta counts nanoseconds; failures make its numbers worthless', () => {
  const report = { latencies: { '50th': 85_434, '99th': 787_434 }, rate: 4_999.12, success: 1 };
  expect(ofVegeta(JSON.stringify(report))).toEqual({ perSecond: 4_999.12, p50Ms: 0.085434, p99Ms: 0.787434 });
  const half = { perSecond: 2_499.56, problem: 'only 50 % succeeded' };
  expect(ofVegeta(JSON.stringify({ ...report, success: 0.5 }))).toMatchObject(half);
});

test('h2load has a rate, which is worthless if calls failed', () => {
  const output = (failed: number) => `finished in 3.00s, 45085.50 req/s, 3.31MB/s
requests: 90171 total, 90203 started, 90171 done, 90171 succeeded, ${failed} failed, 0 errored, 0 timeout`;
  expect(ofH2load(output(0))).toEqual({ perSecond: 45_085.5 });
  expect(ofH2load(output(7))).toMatchObject({ problem: '7 requests failed' });
});

test('ghz counts nanoseconds, and calls that failed make its numbers worthless', () => {
  const latencyDistribution = [50, 99].map((percentage) => ({ percentage, latency: percentage * 1e4 }));
  const output = (OK: number) => JSON.stringify({ count: 10, rps: 5, latencyDistribution, statusCodeDistribution: { OK } });
  expect(ofGhz(output(10))).toEqual({ perSecond: 5, p50Ms: 0.5, p99Ms: 0.99 });
  expect(ofGhz(output(7))).toMatchObject({ problem: '3 calls failed' });
});

test("a start's CPU time is that of the user and of the system", () => {
  expect(readTimeOutput('2.00 0.25 0.50 1024\n')).toEqual({ perSecond: 0.5, processorUs: 750_000, memoryBytes: 2 ** 20 });
});

test('the cost of a part is what it adds to the part before it', () => {
  const rounds = (allocatedBytes: number, ...times: number[]) =>
    times.map((processorUs) => ({ perSecond: 1, processorUs, allocatedBytes }));
  const peers = [
    { peer: 'bare loop', rounds: rounds(100, 30, 12) },
    { peer: 'parsing', rounds: rounds(250, 14.5, 19) },
  ];
  expect(partRows({ loop: 'parts', n: 1, peers }).at(-1)).toEqual(['parsing', '2.5us', '14.5us', '150', '250']);
});

test('people read medians and spreads, and whose numbers must not be used', () => {
  const result: PeersResult = {
    schema: 'windtunnel-peers',
    schemaVersion: 1,
    startedAt: '2026-12-17T17:00:00.000Z',
    machine: { cpuModel: 'x', cores: 2, platform: 'linux', nodeVersion: 'v26.10.0' },
    seconds: 6,
    versions: { undici: '8' },
    contests: [
      {
        loop: 'closed',
        operation: 'read',
        n: 64,
        peers: ['windtunnel', 'etcd'].map((peer) => ({ peer, rounds: [{ perSecond: 3_350, p50Ms: 19, processorUs: 512.4 }] })),
      },
      {
        loop: 'closed',
        n: 32,
        peers: [
          { peer: 'windtunnel', rounds: [30_000, 10_000, 20_000].map((perSecond) => ({ perSecond, p50Ms: 0.5 })) },
          { peer: 'wrk', rounds: [{ perSecond: 35_000, problem: 'late' }] },
        ],
      },
    ],
  };
  expect(peersSchema.parse(result)).toEqual(result);
  expect(lowerMedianOf([3, 1, 2, 9])).toBe(2);
  const text = peersText(result);
  expect(text).toContain('Medians of 3 rounds of 6 s');
  expect(text).toMatch(/windtunnel +20,000 \(10,000 – 30,000\) +– +500us/);
  expect(text).toMatch(/wrk +35,000 .*INVALID in 1/);
  expect(text).toMatch(/reads, 64 clients +windtunnel +3,350 +19.0ms +– +512us +–\n +etcd +3,350/);
  expect(text).toMatch(/64 +– +– +– +3,350 \/ 3,350 +x1.0 +19.0ms \/ 19.0ms/);
});

test.each(['generators', 'clients', 'stores'])(
  'the part on %s in docs/performance.md is made from the result that it names',
  (subject) => {
    const read = (path: string) => readFileSync(join(import.meta.dirname, '../..', path), 'utf8');
    const page = read('docs/performance.md');
    const partOf = (text: string) => text.split(new RegExp(`<!-- /?${subject} -->\n`))[1] ?? '';
    const part = partOf(page);
    const [file = 'no result'] = /bench\/peers\/results\/\w+\.json/.exec(part) ?? [];
    const result = peersSchema.parse(JSON.parse(read(file)));
    // A result may have further subjects, whose parts come from newer results.
    expect(partOf(withResult(page.replace(part, ''), result, file))).toBe(part);
    expect(part + read('docs/performance.svg')).not.toMatch(/NaN|undefined/);
    if (subject === 'stores') expect(read('docs/performance.svg')).toBe(speedPlot(result));
  },
);

test.each([
  [1.2, 12, /^x1.20 \(1.1\d – 1.2\d\) at least 0.95 reached$/],
  [0.7, 12, /^x0.70 .* missed$/],
  [0.95, 12, /undecided$/],
  [0.95, 5, /^x0.9\d at least 0.95 undecided$/],
])('a ratio of %d in %i rounds is judged although the machine drifts by a factor of two', (ratio, rounds, expected) => {
  const speeds = Array.from({ length: rounds }, (_, round) => 50_000 * (1 + round / 11));
  const peers = [
    { peer: 'windtunnel', rounds: speeds.map((speed, round) => ({ perSecond: speed * ratio * (1 + ((round % 3) - 1) / 25) })) },
    { peer: 'wrk', rounds: speeds.map((perSecond) => ({ perSecond })) },
  ];
  expect(
    goalRows([{ server: 'nginx', loop: 'closed', n: 32, peers }])[1]
      ?.slice(1)
      .join(' '),
  ).toMatch(expected);
});

test('the limit is the resource that is used most, if it is nearly used up', () => {
  const cores = { nodes: 1.4, generator: 0.5, nodeThread: 0.6, generatorThread: 0.4 };
  expect(limitOf(cores, 2)).toBe("the machine's cores");
  expect(limitOf(cores, 8)).toBe('no core or thread');
  expect(limitOf({ ...cores, nodeThread: 0.9 }, 8)).toBe("a node's main thread");
});

test('a ratio leaves out the rounds in which a value is missing or not positive', () => {
  expect(estimateRatio([6, -1, -8, 5, 7], [3, 2, -1, 0])).toEqual({ estimate: expect.closeTo(2), interval: undefined });
  expect(estimateRatio([-1], [2])).toBeUndefined();
});

test('the bytes to disk of each store are printed, and written into the page', () => {
  const peers = [
    { peer: 'windtunnel', rounds: [{ perSecond: 900, diskBytes: 12 << 10 }] },
    { peer: 'etcd', rounds: [{ perSecond: 800, diskBytes: 20 << 10 }] },
  ];
  const result: PeersResult = {
    schema: 'windtunnel-peers',
    schemaVersion: 1,
    startedAt: '2027-01-01T00:00:00Z',
    machine: { cpuModel: 'any', cores: 2, platform: 'linux', nodeVersion: '26' },
    seconds: 1,
    versions: {},
    contests: [{ loop: 'closed', operation: 'write', n: 1, peers }],
  };
  expect(peersText(result)).toMatch(/bytes to disk.*\n.*windtunnel.* 12(\.0)? ?KiB\s*\n.*etcd.* 20(\.0)? ?KiB/);
  const page = withResult('<!-- stores -->\n<!-- /stores -->', result, 'result.json');
  expect(page).toMatch(/\| writes, 1 client \| 12(\.0)? ?KiB \| 20(\.0)? ?KiB \|/);
});

test('oha counts seconds, and only its successes make its rate', () => {
  const output = {
    summary: { total: 2, successRate: 1, requestsPerSec: 525 },
    latencyPercentiles: { p50: 0.000_25, p99: 0.002 },
    statusCodeDistribution: { 200: 1_000 },
  };
  expect(ofOha(JSON.stringify(output))).toEqual({ perSecond: 500, p50Ms: 0.25, p99Ms: 2 });
});

test('the highest rate is one that was held: without a drop, and on time', async () => {
  expect(await findHighestRate(100, async (rate) => ({ perSecond: Math.min(rate, 83) }))).toBe(80);
  expect(await findHighestRate(100, async (rate) => ({ perSecond: rate, dropped: rate > 55 ? 1 : 0 }))).toBe(50);
  expect(await findHighestRate(100, async () => ({ perSecond: 1 }))).toBe(0);
});

test("a count that differs from the server's is named", () => {
  const peers = [
    { peer: 'windtunnel', rounds: [800, 799].map((served) => ({ perSecond: 100, requests: 800, served, connections: 7 })) },
    { peer: 'oha', rounds: [{ perSecond: 100, served: 800 }] },
  ];
  const contests: Contest[] = [{ server: 'nginx', loop: 'constant', n: 100, peers }];
  expect(describeCounts(contests)).toBe(
    'nginx counted as many requests as Windtunnel in 1 of 2 measurements. In a whole run at 100/s, windtunnel, Windtunnel counted 800 and nginx 799.',
  );
});
