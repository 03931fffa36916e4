// Reads how long a process of links has had work. The kernel counts that anyway, so it costs the traffic nothing.

import { readFileSync } from 'node:fs';
import { attempt } from '../../runtime/attempt.ts';
import { readCpuMs } from './recorder/tap/call-observer.ts';

/** Totals of the thread that carries the traffic. */
export interface LinkTimes {
  readonly cpuMs: number;
  /** Time spent waiting for a core. Only Linux tells it, so it is 0 elsewhere. */
  readonly waitMs: number;
}

export function readLinkTimes(): LinkTimes {
  const waitNs = attempt(() => readFileSync('/proc/self/schedstat', 'latin1'))?.split(' ')[1];
  return { cpuMs: readCpuMs(), waitMs: Number(waitNs ?? 0) / 1e6 };
}
