// Memory shared by a thread that sets alarms and the thread that sleeps until they are due.

export interface AlarmMemory {
  /** Two counters: alarms requested so far, at index ASKED, and alarms fired, at index FIRED. */
  readonly counts: Int32Array<SharedArrayBuffer>;
  /** When the next alarm is due, in milliseconds on the clock that all threads share. Infinity if no alarm is set. */
  readonly due: Float64Array<SharedArrayBuffer>;
}

export const ASKED = 0;
export const FIRED = 1;

export function alarmMemory(): AlarmMemory {
  const due = new Float64Array(new SharedArrayBuffer(8));
  due[0] = Infinity;
  return { counts: new Int32Array(new SharedArrayBuffer(8)), due };
}
