// Wakes a thread on time. Node's timers are about 0.5 ms late, several times what a fast server takes to respond, and spinning on
// the event loop costs a core. So a second thread sleeps instead. At 5,000 alarms a second, alarms are 0.06 ms late at p50 and
// 0.17 ms at p99, and both threads together use a tenth of a core.

import { Worker } from 'node:worker_threads';
import { type AlarmMemory, alarmMemory, ASKED, FIRED } from './alarm-memory.ts';
import { type Cancel, type Clock, sharedTimeOffsetMs, systemClock } from './clock.ts';
import { sourceUrl } from './package-files.ts';

/** Sets an alarm that calls `callback` once, at `dueMs` or soon after. The callback never runs synchronously. */
export type SetAlarm = (dueMs: number, callback: () => void) => Cancel;

/** Longest delay that is passed to a timer, because Node's timers overflow at 2^31 ms. */
const LONGEST_TIMER_MS = 2 ** 30;

/** Implements alarms with the clock's ordinary timers. An alarm that is due in more than 12 days (2^30 ms) fires early. */
export function timersOf(clock: Clock): SetAlarm {
  return (dueMs, callback) => {
    const delayMs = dueMs - clock.now();
    return delayMs <= 0 ? clock.scheduleImmediate(callback) : clock.schedule(Math.min(delayMs, LONGEST_TIMER_MS), callback);
  };
}

interface Alarm {
  readonly dueMs: number;
  readonly callback: () => void;
}

export class Alarms {
  readonly #worker: Worker;
  readonly #memory: AlarmMemory;
  readonly #shortestWaitMs: number;
  readonly #offsetMs = sharedTimeOffsetMs();
  /** There is one alarm for each load. A Set would leave garbage in the old generation, for the reason that InFlight gives. */
  #alarms: Alarm[] = [];
  #isWaiting = false;

  private constructor(worker: Worker, memory: AlarmMemory, shortestWaitMs: number) {
    this.#worker = worker;
    this.#shortestWaitMs = shortestWaitMs;
    this.#memory = memory;
  }

  /**
   * Starts the thread that sleeps until alarms are due, which takes about 30 ms. The thread keeps the process alive until
   * `close`.
   * @param shortestWaitMs alarms that are due closer together than this fire together, which saves CPU time
   */
  static async start(shortestWaitMs = 0): Promise<Alarms> {
    const memory = alarmMemory();
    const worker = new Worker(sourceUrl('runtime/alarm-thread.ts'), {
      workerData: memory,
      execArgv: [],
    });
    await new Promise<void>((resolve, reject) => {
      worker.once('message', () => resolve());
      worker.once('error', reject);
    });
    return new Alarms(worker, memory, shortestWaitMs);
  }

  /** Sets an alarm. `dueMs` is a time on `systemClock`. */
  readonly set: SetAlarm = (dueMs, callback) => {
    const alarm = { dueMs, callback };
    this.#alarms.push(alarm);
    this.#ask();
    return () => void (this.#alarms = this.#alarms.filter((each) => each !== alarm));
  };

  async close(): Promise<void> {
    this.#alarms = [];
    await this.#worker.terminate();
  }

  #ask(): void {
    let nextMs = Infinity;
    for (const { dueMs } of this.#alarms) if (dueMs < nextMs) nextMs = dueMs;
    const { counts, due } = this.#memory;
    const fired = Atomics.load(counts, FIRED);
    due[0] = Math.max(nextMs, systemClock.now() + this.#shortestWaitMs) + this.#offsetMs;
    Atomics.add(counts, ASKED, 1);
    Atomics.notify(counts, ASKED);
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    const waiting = Atomics.waitAsync(counts, FIRED, fired);
    if (waiting.async) void waiting.value.then(this.#wake);
    else systemClock.scheduleImmediate(this.#wake);
  }

  readonly #wake = (): void => {
    this.#isWaiting = false;
    const nowMs = systemClock.now();
    const due = this.#alarms.filter(({ dueMs }) => dueMs <= nowMs);
    this.#alarms = this.#alarms.filter(({ dueMs }) => dueMs > nowMs);
    for (const { callback } of due) callback();
    if (this.#alarms.length > 0 && !this.#isWaiting) this.#ask();
  };
}
