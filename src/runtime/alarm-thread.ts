// The thread that sleeps for `Alarms` and wakes the thread that set them.

import { parentPort, workerData } from 'node:worker_threads';
import { type AlarmMemory, ASKED, FIRED } from './alarm-memory.ts';
import { known } from './assert.ts';
import { sharedTimeOffsetMs, systemClock } from './clock.ts';

const { counts, due } = workerData as AlarmMemory;
const offsetMs = sharedTimeOffsetMs();
known(parentPort, 'alarm-thread.ts runs in a worker thread').postMessage('ready', []);
for (;;) {
  const asked = Atomics.load(counts, ASKED);
  const leftMs = (due[0] ?? Infinity) - systemClock.now() - offsetMs;
  // `wait` returns at once if another alarm was set since `asked` was read.
  if (leftMs > 0) Atomics.wait(counts, ASKED, asked, leftMs);
  else {
    // This may erase the time of an alarm that was set just now. The woken thread then sets it again.
    due[0] = Infinity;
    Atomics.add(counts, FIRED, 1);
    Atomics.notify(counts, FIRED);
  }
}
