import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { HistoryWriteError, HistoryWriter } from '../../history/writer.ts';
import { HistorySink } from './history-sink.ts';
import { arrivals, scenarioOf } from './testing/fake-server.ts';

test('a history that cannot be written gets nothing more, and fails only when it is closed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-sink-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const sink = await HistorySink.open(folder, scenarioOf({ a: arrivals(1, '1s') }), 1, new VirtualClock());
  using append = vi.spyOn(HistoryWriter.prototype, 'append').mockImplementationOnce(() => {
    throw new HistoryWriteError('the disk is full');
  });
  const operation = { load: 'a', kind: 'call', workload: 'registers', operation: 'write', key: 1, value: 2 } as const;
  for (const process of [0, 1]) sink.record({ type: 'invoke', process, atMs: 1, scheduledMs: 1, operation });
  expect(append).toHaveBeenCalledOnce();
  await expect(sink.close()).rejects.toThrow('the disk is full');
});
