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

async function runUntil(expected: Partial<NodeEvent>, options: Partial<NodeOptions> = {}): Promise<NodeEvent> {
  const events: NodeEvent[] = [];
  const node = await startLoneNode({ dataFolder, onEvent: (event) => events.push(event), ...options });
  try {
    return await vi.waitUntil(
      () => events.find((event) => expect.objectContaining(expected).asymmetricMatch(event)),
      PATIENCE_MS,
    );
  } finally {
    await node.stop();
  }
}

test('a node with a log refuses lostDisk, and without the log throws a LostLogError', { timeout: PATIENCE_MS }, async () => {
  await runUntil({ event: 'role', term: 1 });
  await expect(startLoneNode({ dataFolder, lostDisk: true })).rejects.toThrow('start it without --recovering');
  rmSync(join(dataFolder, 'log'), { recursive: true });
  const error = await startLoneNode({ dataFolder }).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(DamagedDataError);
  expect(error).toBeInstanceOf(LostLogError);
  expect(new LostLogError('made by a user')).toBeInstanceOf(LostLogError);
  expect(new Error('another')).not.toBeInstanceOf(LostLogError);
});

test('lostDisk makes a node recover without a word from its peers, and is remembered', { timeout: PATIENCE_MS }, async () => {
  expect(await runUntil({ event: 'recovered' }, { lostDisk: true })).toMatchObject({ recovers: true });
  expect(await runUntil({ event: 'recovered' })).toMatchObject({ recovers: true });
});
