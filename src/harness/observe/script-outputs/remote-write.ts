// Sends a script's metrics by Prometheus's remote write, under the names that k6 documents. Every push has the totals so far.

import { Agent, request } from 'undici';
import { type Clock, every } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { RemoteWriteSettings } from '../../k6/push-settings.ts';
import type { ValidScript } from '../../k6/valid-script.ts';
import type { PointOutput } from '../../load/statistics/files/point-output.ts';
import { PUSH_TIMEOUT_MS, PushTally, readTlsOptions } from './pushed-output.ts';
import { encodeWriteRequest, type WrittenSeries } from './remote-write-request.ts';
import { ScriptSeries } from './script-series.ts';

const HEADERS = {
  'content-type': 'application/x-protobuf',
  'content-encoding': 'snappy',
  'x-prometheus-remote-write-version': '0.1.0',
  'user-agent': 'windtunnel',
};

/** @throws ExpectedError if a file for TLS cannot be read */
export function openRemoteWrite(settings: RemoteWriteSettings, { metrics }: ValidScript, clock: Clock): PointOutput {
  const tally = new PushTally(settings.url);
  const series = new ScriptSeries(metrics, settings, (metric) => tally.noteOverflow(metric));
  const dispatcher = new Agent({ connect: readTlsOptions(settings) });
  let lastMs = 0;
  const push = async (all: readonly WrittenSeries[]): Promise<void> => {
    if (all.length === 0) return;
    // A series can have only one value in each millisecond.
    lastMs = Math.max(lastMs + 1, Math.floor(clock.wallTime()));
    tally.count(await send(encodeWriteRequest(all, lastMs), settings, dispatcher));
  };
  // Prometheus accepts the pushes only in order, so a slow server gets fewer.
  let sending: Promise<void> | undefined;
  const cancel = every(clock, settings.intervalMs, () => {
    sending ??= push(series.list()).then(() => (sending = undefined));
  });
  const finish = async (): Promise<void> => {
    cancel();
    await sending;
    const last = series.list();
    await push(last);
    if (settings.marksStale) await push(last.map(({ labels }) => ({ labels, value: 'stale' })));
    await dispatcher.destroy();
  };
  let closing: Promise<void> | undefined;
  return { add: (points) => series.add(points), close: () => (closing ??= finish()), notes: () => tally.notes };
}

/** Resolves with the reason if the server did not accept the push. Never rejects. */
async function send(body: Buffer, { url, headers }: RemoteWriteSettings, dispatcher: Agent): Promise<string | undefined> {
  try {
    const signal = AbortSignal.timeout(PUSH_TIMEOUT_MS);
    const response = await request(url, { method: 'POST', headers: { ...HEADERS, ...headers }, body, dispatcher, signal });
    const [said = ''] = (await response.body.text()).trim().split('\n');
    if (said.startsWith('<')) return `HTTP ${response.statusCode} with a web page. Prometheus has the path /api/v1/write`;
    return response.statusCode < 300 ? undefined : `HTTP ${response.statusCode}${said === '' ? '' : ` (${said})`}`;
  } catch (error) {
    return errorMessage(error) || 'no connection';
  }
}
