import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DamagedDataError, LostLogError, type NodeEvent, type NodeOptions } from './node.ts';
import { startLoneNode } from './testing/lone-node.ts';

const PATIENCE_MS = 60_000;

let dataFolder: string;
beforeEach(() => {
  dataFolder = mkdtempSync(join(tmpdir(), 'windtunnel-deprecated-'));
});
afterEach(() => rmSync(dataFolder, { recursive: true }));

async function expectEvent(expected: Partial<NodeEvent>, options: Partial<NodeOptions> = {}): Promise<void> {
  const events: NodeEvent[] = [];
  const node = await startLoneNode({ dataFolder, onEvent: (event) => events.push(event), ...options });
  try {
    await vi.waitFor(() => expect(events).toContainEqual(expect.objectContaining(expected)), PATIENCE_MS);
  } finally {
    await node.stop();
  }
}

test('a node with a log refuses lostDisk, and without the log throws a LostLogError', { timeout: PATIENCE_MS }, async () => {
  await expectEvent({ event: 'role', role: 'leader' });
  await expect(startLoneNode({ dataFolder, lostDisk: true })).rejects.toThrow('is started without --recovering');
  rmSync(join(dataFolder, 'log'), { recursive: true });
  const error = await startLoneNode({ dataFolder }).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(DamagedDataError);
  expect(error).toBeInstanceOf(LostLogError);
  expect(new LostLogError('made by a user')).toBeInstanceOf(LostLogError);
  expect(new Error('another')).not.toBeInstanceOf(LostLogError);
});

test('lostDisk makes a node recover without a word from its peers, and is remembered', { timeout: PATIENCE_MS }, async () => {
  await expectEvent({ event: 'recovered', recovers: true }, { lostDisk: true });
  await expectEvent({ event: 'recovered', recovers: true });
});
