import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { waitUntilAccepted } from './accept-queue.ts';

/** Another port has a queue, and a connection to the port 8000 has unread bytes. */
const makeTable = (queued: number): string => `  sl  local_address rem_address   st tx_queue rx_queue
   0: 0100007F:1F40 00000000:0000 0A 00000000:0000000${queued} 00:00000000
   1: 0100007F:1F41 00000000:0000 0A 00000000:00000001 00:00000000
   2: 0100007F:1F40 0100007F:9C40 01 00000000:00000020 00:00000000
`;

test.for([
  ['accepts at once', 'tcp', 0, 0],
  ['loads its application first', 'tcp', 700, 700],
  ['does so on IPv6', 'tcp6', 700, 700],
  ['never accepts', 'tcp', Infinity, 1_000],
  ['has no readable table', 'none', Infinity, 0],
] as const)('the wait for a server that %s', async ([, table, acceptsAtMs, expectedMs], { signal }) => {
  const procFolder = makeTemporaryFolder('proc');
  onTestFinished(() => discardFolder(procFolder));
  mkdirSync(join(procFolder, 'net'));
  let nowMs = 0;
  const write = () => writeFileSync(join(procFolder, 'net', table), makeTable(nowMs < acceptsAtMs ? 1 : 0));
  // Time passes only in pauses, and not while the files are read.
  const schedule = (delayMs: number, wake: () => void) => {
    nowMs += delayMs;
    write();
    queueMicrotask(wake);
    return () => {};
  };
  write();
  await waitUntilAccepted({ port: 8_000, procFolder }, { now: () => nowMs, schedule }, { timeoutMs: 1_000, signal });
  expect(nowMs).toBe(expectedMs);
});
