// The helper thread of `Alarms`. It sleeps until an alarm is due, and then wakes the thread that set the alarm.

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
    // This may erase the time of an alarm that was set just now. The woken thread then stores that time again.
    due[0] = Infinity;
    Atomics.add(counts, FIRED, 1);
    Atomics.notify(counts, FIRED);
  }
}
