// Failures of a rig's dependency.

import { sleep, systemClock } from '../../../src/runtime/clock.ts';
import type { Rig } from './rig.ts';

/** Lets a failure last. Nothing else in these tests waits for a fixed time. */
export const last = (seconds: number): Promise<void> => sleep(systemClock, seconds * 1_000);

export async function restart(rig: Rig, downSeconds: number): Promise<void> {
  await rig.stop(rig.dependency);
  await last(downSeconds);
  await rig.start(rig.dependency);
}

export async function silence(rig: Rig, seconds: number): Promise<void> {
  rig.proxy.setSilent(true);
  await last(seconds);
  rig.proxy.setSilent(false);
}

export async function startWithoutDependency(rig: Rig): Promise<void> {
  await rig.stop(rig.caller);
  await rig.stop(rig.dependency);
  await rig.start(rig.caller);
  await last(2);
  await rig.start(rig.dependency);
}

/** Makes the mock of the third party respond with this status and `Retry-After: 1` while `work` runs. */
export async function withErrorStatus(rig: Rig, status: number, work: () => Promise<unknown>): Promise<void> {
  await rig.send(`PUT /error-status/${status}`, 'provider');
  await work();
  await rig.send('PUT /error-status/0', 'provider');
}
