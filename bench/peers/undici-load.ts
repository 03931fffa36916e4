// What undici's `dispatch` can do on its own: `undici-load.ts URL closed|open N WARM_UP_MS MS`. N
// is the number of connections, or of requests per second. Prints a Measurement as JSON.

import { Client, type Dispatcher, Pool } from 'undici';
import { Alarms } from '../../src/runtime/alarms.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { LatencyHistogram } from '../../src/harness/result/statistics/histogram.ts';
import { OPEN_CONNECTIONS } from './peers.ts';
import type { Measurement } from './result.ts';

const [url = '', loop, ...numbers] = process.argv.slice(2);
const [n = 0, warmUpMs = 0, durationMs = 0] = numbers.map(Number);
const request = { path: '/', method: 'GET' } as const;
const startMs = systemClock.now();
const endMs = startMs + warmUpMs + durationMs;
const times = new LatencyHistogram();

function send(dispatcher: Dispatcher, onAnswer: () => void): void {
  const sentMs = systemClock.now();
  dispatcher.dispatch(request, {
    onRequestStart() {},
    onResponseStart() {},
    onResponseData() {},
    onResponseEnd() {
      const nowMs = systemClock.now();
      if (nowMs >= startMs + warmUpMs && nowMs < endMs) times.record((nowMs - sentMs) * 1_000);
      onAnswer();
    },
    onResponseError(_, error) {
      throw error;
    },
  });
}

async function closedLoop(): Promise<void> {
  await Promise.all(
    Array.from({ length: n }, () => {
      const client = new Client(url);
      return new Promise<void>((resolve) => {
        const next = () => (systemClock.now() < endMs ? send(client, next) : resolve());
        next();
      });
    }),
  );
}

async function openLoop(): Promise<void> {
  const alarms = await Alarms.start();
  const pool = new Pool(url, { connections: OPEN_CONNECTIONS });
  const all = Math.round(((warmUpMs + durationMs) * n) / 1_000);
  const dueMs = (at: number) => startMs + (at * 1_000) / n;
  let [sent, answered] = [0, 0];
  await new Promise<void>((resolve) => {
    const sendDue = () => {
      for (; sent < all && dueMs(sent) <= systemClock.now(); sent++)
        send(pool, () => {
          answered++;
          if (answered === all) resolve();
        });
      if (sent < all) alarms.set(dueMs(sent), sendDue);
    };
    sendDue();
  });
}

await (loop === 'open' ? openLoop() : closedLoop());
const measurement: Measurement = {
  perSecond: (times.count * 1_000) / durationMs,
  p50Ms: (times.percentile(50) ?? times.max) / 1_000,
  p99Ms: (times.percentile(99) ?? times.max) / 1_000,
};
process.stdout.write(JSON.stringify(measurement), () => process.exit());
