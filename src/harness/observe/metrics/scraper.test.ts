import { createServer, type Server } from 'node:http';
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { parseExposition } from './exposition.ts';
import { readMetrics } from './read-metrics.ts';
import { MetricsRecorder, readMetricsRecord, type ScrapeLine } from './record.ts';
import { Scraper, type ScrapeTarget } from './scraper.ts';

let folder: string;
let clock: VirtualClock;
let record: MetricsRecorder;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-scraper-'));
  clock = new VirtualClock(1_000_000);
  record = new MetricsRecorder(join(folder, 'metrics.jsonl'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const target = (instance: string, read: (signal: AbortSignal) => Promise<string>): ScrapeTarget => ({
  job: 'j',
  instance,
  read: async (signal) => parseExposition(await read(signal)),
});

/** Lets promises settle while time passes. */
async function passTime(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 50) {
    for (let turns = 0; turns < 10; turns++) await Promise.resolve();
    clock.advance(50);
  }
  for (let turns = 0; turns < 10; turns++) await Promise.resolve();
}

async function scrapes(): Promise<readonly ScrapeLine[]> {
  await record.close();
  return (await readMetricsRecord(join(folder, 'metrics.jsonl'))).scrapes;
}

test('every target is scraped once a second, whether or not the others answer', async () => {
  let [asked, down] = [0, false];
  const good = target('good', async () => `g ${asked++}\n`);
  const flaky = target('flaky', async () => {
    if (down) throw new Error('ECONNREFUSED');
    return 'g 1\n';
  });
  // Like a paused process: it accepts the connection and never answers.
  const paused = target(
    'paused',
    (signal) => new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error))),
  );
  const scraper = new Scraper({ targets: [good, flaky, paused], record, clock });
  scraper.start();
  await passTime(2_500);
  down = true;
  await passTime(2_000);
  down = false;
  await passTime(1_000);
  const stopped = scraper.stop();
  // The paused target delays the scrape under way, and then the last one.
  await passTime(4_000);
  await stopped;
  const found = await scrapes();
  const upOf = (of: number) =>
    found.filter((scrape) => scrape.of === of).map(({ at, took }) => [at - 1_000_000, took !== undefined]);
  expect(upOf(0)).toEqual([0, 1_000, 2_000, 3_000, 4_000, 5_000, 5_500].map((at) => [at, true]));
  expect(upOf(1)).toEqual([0, 1_000, 2_000, 3_000, 4_000, 5_000, 5_500].map((at) => [at, at !== 3_000 && at !== 4_000]));
  expect(upOf(2).every(([, isUp]) => isUp === false)).toBe(true);
  expect(upOf(2).length).toBe(7);
  expect(clock.pendingTimers).toBe(0);
});

test('a failed scrape is recorded with its reason, and the target is asked again', async () => {
  let asked = 0;
  const once = target('once', async () => (++asked === 2 ? '<html></html>' : 'g 1\n'));
  const never = target('never', () => Promise.reject(new Error('/metrics responded with HTTP 404')));
  const scraper = new Scraper({ targets: [once, never], record, clock });
  scraper.start();
  await passTime(2_500);
  const stopped = scraper.stop();
  await passTime(1_000);
  await stopped;
  const problems = (await scrapes()).filter(({ of }) => of === 0).map(({ problem }) => problem);
  expect(problems).toEqual([undefined, 'a line is not in the Prometheus text format: "<html></html>"', undefined, undefined]);
  expect(scraper.silent).toEqual([{ job: 'j', instance: 'never', problem: '/metrics responded with HTTP 404' }]);
});

test('the scrape from before the start comes first, and a refused last scrape is repeated', async () => {
  let asked = 0;
  const limited = target('limited', async () => (++asked === 2 ? Promise.reject(new Error('HTTP 429')) : `g ${asked}\n`));
  const first = { atMs: 999_990, answer: { families: parseExposition('g 0\n'), tookMs: 1 } };
  const scraper = new Scraper({ targets: [{ ...limited, first }], record, clock });
  scraper.start();
  await passTime(500);
  const stopped = scraper.stop();
  await passTime(500);
  await stopped;
  expect((await scrapes()).map(({ changed }) => changed?.[0]?.[1])).toEqual([0, 1, 3]);
});

test('a scrape out of turn waits for the one that is under way', async () => {
  const order: string[] = [];
  let asked = 0;
  const slow = target('slow', async () => {
    const at = ++asked;
    order.push(`begin ${at}`);
    await new Promise<void>((resolve) => clock.schedule(300, resolve));
    order.push(`end ${at}`);
    return `g ${at}\n`;
  });
  const scraper = new Scraper({ targets: [slow], record, clock });
  scraper.start();
  await passTime(100);
  scraper.scrapeNow();
  scraper.scrapeNow();
  await passTime(700);
  expect(order).toEqual(['begin 1', 'end 1', 'begin 2', 'end 2']);
  const stopped = scraper.stop();
  await passTime(500);
  await stopped;
  expect((await scrapes()).map(({ changed }) => changed?.[0]?.[1])).toEqual([1, 2, 3]);
});

test('in a long run the interval grows, so that the record does not grow with it', async () => {
  let asked = 0;
  const scraper = new Scraper({ targets: [target('t', async () => `g ${asked++}\n`)], record, clock });
  scraper.start();
  await passTime(1_800_000);
  expect(asked).toBeGreaterThan(1_790);
  expect(asked).toBeLessThanOrEqual(1_801);
  const before = asked;
  await passTime(1_800_000);
  // ln 2 of 1,800, because the interval grows.
  expect(asked - before).toBeGreaterThan(1_150);
  expect(asked - before).toBeLessThan(1_350);
  await scraper.stop();
});

describe('over HTTP', () => {
  let server: Server;
  let endpoint: string;
  let answer: { status: number; text: string; isPacked?: boolean };
  let accept: string | undefined;
  beforeEach(async () => {
    server = createServer((request, response) => {
      accept = request.headers.accept;
      if (answer.isPacked) response.setHeader('content-encoding', 'gzip');
      response
        .writeHead(request.url === '/metrics' ? answer.status : 418)
        .end(answer.isPacked ? gzipSync(answer.text) : answer.text);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterEach(() => {
    server.closeAllConnections();
    server.close();
  });

  const read = () => readMetrics(endpoint, new AbortController().signal);

  test('OpenMetrics is asked for', async () => {
    answer = { status: 200, text: 'up 1\n' };
    expect(await read()).toEqual(parseExposition(answer.text));
    expect(accept).toBe('application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5');
  });

  test('a status is the reason', async () => {
    answer = { status: 429, text: 'up 1\n' };
    await expect(read()).rejects.toThrow('/metrics responded with HTTP 429');
  });

  test('an answer may be compressed, and have a byte order mark, CRLF and no last newline', async () => {
    answer = { status: 200, text: '\uFEFF# TYPE a gauge\r\n\r\na{b="ü"} 1\r\n\nc 2', isPacked: true };
    expect(await read()).toEqual(parseExposition('# TYPE a gauge\na{b="ü"} 1\nc 2\n'));
  });

  test.each([false, true])('an answer without end is not read to its end (compressed: %s)', async (isPacked) => {
    answer = { status: 200, text: 'x'.repeat(9 << 20), isPacked };
    await expect(read()).rejects.toThrow('/metrics is larger than 8 MiB');
  });
});
