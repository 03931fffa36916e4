// Sends a script's metrics by Prometheus's remote write, under the names that k6 documents. Every push has the totals so far.

import { Agent } from 'undici';
import { type Clock, every } from '../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import type { RemoteWriteSettings } from '../../k6/push-settings.ts';
import type { ValidScript } from '../../k6/valid-script.ts';
import type { PointOutput } from '../../load/statistics/files/point-output.ts';
import { PushTally, readTlsOptions } from './pushed-output.ts';
import { encodeWriteRequest, type WrittenSeries } from './remote-write-request.ts';
import { isReservedHeader, sendWriteRequest, type WriteFailure } from './remote-write-sender.ts';
import { ScriptSeries } from './script-series.ts';

/** @throws ExpectedError if a file for TLS cannot be read */
export function openRemoteWrite(
  settings: RemoteWriteSettings,
  { metrics }: Pick<ValidScript, 'metrics'>,
  clock: Clock,
): PointOutput {
  const { url, headers } = settings;
  const tally = new PushTally(url);
  const series = new ScriptSeries(metrics, settings, (metric) => tally.noteOverflow(metric));
  const dispatcher = new Agent({ connect: readTlsOptions(settings) });
  const destination = { url, headers, dispatcher, clock, random: new Random(freshSeed()) };
  let lastMs = 0;
  const push = async (all: readonly WrittenSeries[], signal?: AbortSignal): Promise<WriteFailure | undefined> => {
    if (all.length === 0) return undefined;
    // A series can have only one value in each millisecond.
    lastMs = Math.max(lastMs + 1, Math.floor(clock.wallTime()));
    const failure = await sendWriteRequest(encodeWriteRequest(all, lastMs), destination, signal);
    tally.count(failure?.reason);
    return failure;
  };
  // Prometheus accepts the pushes only in order, so a slow server gets fewer.
  let sending: Promise<void> | undefined;
  const ending = new AbortController();
  const cancel = every(clock, settings.intervalMs, () => {
    sending ??= push(series.list(), ending.signal).then(() => (sending = undefined));
  });
  const finish = async (): Promise<void> => {
    cancel();
    // The last push replaces an earlier one that still waits for its retry.
    ending.abort();
    await sending;
    const last = series.list();
    const isServerDown = (await push(last))?.isTransient === true;
    if (settings.marksStale && !isServerDown) await push(last.map(({ labels }) => ({ labels, value: 'stale' })));
    await dispatcher.destroy();
  };
  const headerNotes = Object.keys(headers)
    .filter(isReservedHeader)
    .map(
      (name) => `--out: remote write reserves the header ${name}, so your value was not sent. Remove it from K6_PROMETHEUS_RW_*`,
    );
  let closing: Promise<void> | undefined;
  return {
    add: (points) => series.add(points),
    close: () => (closing ??= finish()),
    notes: () => [...headerNotes, ...tally.notes],
  };
}
