// `run --ui` as users see it: an address on standard error, and a page during the run only.

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { LiveEvent } from '../../../src/harness/report/page/client/chart-data.ts';
import { type Running, start, windtunnel } from '../../../src/cli/testing/windtunnel.ts';
import { writeSuite } from '../testing/small-suite.ts';

const PATIENCE = { timeout: 60_000, interval: 50 };

let folder: string;
let results: string;
const running: Running[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-live-'));
  results = join(folder, 'results');
});
afterEach(async () => {
  for (const { child, ended } of running.splice(0)) {
    child.kill('SIGKILL');
    await ended;
  }
  rmSync(folder, { recursive: true, force: true });
});

/** Writes a scenario with a single node. */
function scenarioFile(duration: string, faultAt = '2s'): string {
  const path = join(folder, 'live.ts');
  writeFileSync(
    path,
    `export default {
      name: 'seen', description: 'a short one', system: { kind: 'reference', nodes: 1 }, warmup: '500ms', warmupLimit: '1s', operationTimeout: '1m',
      loads: { elements: { executor: 'constant-arrival-rate', rate: 20, duration: '${duration}', preAllocatedVUs: 20, maxVUs: 200, gracefulStop: '1m', workload: { kind: 'set' } } },
      faults: [{ kind: 'pause', target: 'n1', at: '${faultAt}', duration: '1s' }],
    };`,
  );
  return path;
}

const begin = (duration: string, faultAt?: string) => show('run', scenarioFile(duration, faultAt));

async function show(...args: string[]): Promise<{ run: Running; address: string }> {
  const run = start([...args, '--ui', '--results', results], { cwd: folder });
  running.push(run);
  await run.printed(/live page: http:\S+\n/);
  return { run, address: /live page: (\S+)\n/.exec(run.err())?.[1] ?? '' };
}

/** Collects the events that an open page receives. */
function follow(address: string): LiveEvent[] {
  const events: LiveEvent[] = [];
  get(new URL('events', address), (response) => {
    let text = '';
    response.setEncoding('utf8');
    response.on('data', (part: string) => {
      const pieces = `${text}${part}`.split('\n\n');
      text = pieces.pop() ?? '';
      for (const piece of pieces) events.push(JSON.parse(piece.replace(/^data: /, '')) as LiveEvent);
    });
    response.on('error', () => {});
  }).on('error', () => {});
  return events;
}

/** Waits for the last event. The end of the process may be seen before its socket has been read. */
const waitUntilOver = (events: readonly LiveEvent[]) => vi.waitFor(() => expect(events.at(-1)?.isOver).toBe(true), PATIENCE);

test('the page shows the load, second by second, then the verdicts, and the process ends', async () => {
  const { run, address } = await begin('9s', '6s');
  expect(address).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/);
  const page = await (await fetch(address)).text();
  expect(page).toContain('"isLive":true');
  const events = follow(address);
  await vi.waitFor(
    () => expect(events.map(({ body }) => body).join()).toMatch(/<span role="status">seen, phase baseline<\/span>/),
    PATIENCE,
  );
  const lengths = () => events.map(({ data }) => data.charts.find(({ title }) => title === 'Response time')?.at.length ?? 0);
  await vi.waitFor(() => expect(Math.max(...lengths())).toBeGreaterThanOrEqual(3), PATIENCE);
  // The data grew step by step.
  expect(new Set(lengths()).size).toBeGreaterThan(1);
  expect(events.find(({ data }) => data.heatMaps.length > 0)?.isOver).toBe(false);
  // The page shows what is known of a fault, but no early verdict.
  await vi.waitFor(() => expect(events.at(-1)?.data.groups[0]?.faults).toMatchObject([{ label: 'pause of n1' }]), PATIENCE);
  for (const { body, isOver } of events) if (!isOver) expect(body).not.toMatch(/not proven|exit code/i);
  expect((await run.ended).code, run.out() + run.err()).toBe(0);
  await waitUntilOver(events);
  const last = events.at(-1);
  expect(last?.body).toMatch(/The run is over[^]*report\.html/);
  expect(last?.body).toContain('no threshold is about times or rates');
  await expect(fetch(address)).rejects.toThrow(/fetch failed/);
}, 120_000);

test(
  'the page shows each microbenchmark as it ends, and the next one as it begins',
  { tags: 'nightly', timeout: 120_000 },
  async () => {
    writeSuite(folder, 6);
    const { run, address } = await show('micro', '--time', '500ms');
    const events = follow(address);
    expect((await run.ended).code, run.out() + run.err()).toBe(0);
    await waitUntilOver(events);
    const counts = events.map(({ body }) => body.match(/>text\/[\w-]+<\/th>/g)?.length ?? 0);
    expect(counts.at(-1)).toBeGreaterThan(3);
    // They came one by one.
    expect(new Set(counts).size).toBeGreaterThan(2);
    expect(counts).toEqual(counts.toSorted((a, b) => a - b));
    const naming = /<span role="status">microbenchmark text\/[\w-]+ \(/;
    const running = events.filter(({ isOver }) => !isOver);
    const first = running.findIndex(({ body }) => naming.test(body));
    expect(first).toBeGreaterThanOrEqual(0);
    for (const { body } of running.slice(first)) expect(body).toMatch(naming);
  },
);

test('Ctrl-C ends the run as without a page, and who looks on sees that', { tags: 'nightly' }, async () => {
  const { run, address } = await begin('10m', '9m');
  const events = follow(address);
  await vi.waitFor(() => expect(events.at(-1)?.body).toContain('phase baseline'), PATIENCE);
  run.child.kill('SIGINT');
  expect(await run.ended).toMatchObject({ code: 105 });
  await waitUntilOver(events);
  expect(events.at(-1)?.body).toContain('interrupted');
});

describe('before anything is run', () => {
  test.each([['65536'], ['80a'], ['-1']])('the port %s is refused', async (port) => {
    const { code, err } = await windtunnel('run', scenarioFile('5s'), `--ui=${port}`, '--results', results);
    expect(err).toContain(`--ui takes a whole number from 0 to 65535, not '${port}'`);
    expect(code).toBe(1);
    expect(existsSync(results)).toBe(false);
  });

  test('a port that is taken is named', async () => {
    const holder = createServer();
    await new Promise<void>((listening) => holder.listen(0, '127.0.0.1', listening));
    try {
      const { port } = holder.address() as AddressInfo;
      for (const args of [['run', scenarioFile('5s')], ['bench']]) {
        const { code, err } = await windtunnel(...args, '--ui', String(port), '--results', results);
        expect(err).toContain(`the page cannot be served at 127.0.0.1:${port}: another program listens there`);
        expect(code).toBe(1);
      }
      expect(existsSync(results)).toBe(false);
    } finally {
      holder.close();
    }
  });
});
