// Systems under test inside the generator's thread. Each export connects like `connectDrivers`.

import { workerData } from 'node:worker_threads';
import { type Clock, sleep } from '../../../../runtime/clock.ts';
import type { Answer } from '../../../workloads/operation.ts';
import type { Invoke } from '../../../workloads/driver.ts';
import type { ConnectOptions, Drivers } from '../connect.ts';
import type { GeneratorData } from '../protocol.ts';
import { WARM_UP_NAMESPACE } from '../warm-up.ts';

export const DELAY_MS = 50;
export const FROZEN_FROM_MS = 4_000;
export const FROZEN_TO_MS = 6_000;

/** The value of the answer is the real delay in microseconds, which depends on timers. */
async function answerAfter(clock: Clock, delayMs: number): Promise<Answer> {
  const startMs = clock.now();
  await sleep(clock, delayMs);
  return { outcome: 'ok', value: Math.round((clock.now() - startMs) * 1_000) };
}

function driversOf(invoke: Invoke): Promise<Drivers> {
  return Promise.resolve({ invoke, close: () => Promise.resolve() });
}

export function constantDelay({ clock }: ConnectOptions): Promise<Drivers> {
  return driversOf(() => answerAfter(clock, DELAY_MS));
}

/** Holds requests of the fifth and sixth second after the first one until that time is over. */
export function freezing({ clock }: ConnectOptions): Promise<Drivers> {
  let firstMs: number | undefined;
  return driversOf(() => {
    const atMs = clock.now() - (firstMs ??= clock.now());
    const frozen = atMs >= FROZEN_FROM_MS && atMs < FROZEN_TO_MS;
    return answerAfter(clock, 5 + (frozen ? FROZEN_TO_MS - atMs : 0));
  });
}

/** Works for a second, then does something to its thread, or to the first of several. */
function workingUntil(then: () => void) {
  return ({ clock }: ConnectOptions): Promise<Drivers> => {
    const isFirst = (workerData as GeneratorData).share.index === 0;
    let firstMs: number | undefined;
    let done = false;
    return driversOf(() => {
      if (isFirst && !done && clock.now() - (firstMs ??= clock.now()) > 1_000) {
        done = true;
        then();
      }
      return answerAfter(clock, 5);
    });
  };
}

export const crashing = workingUntil(() => {
  setImmediate(() => {
    throw new Error('a bug of the driver');
  });
});

export const exiting = workingUntil(() => process.exit(3));

export const blocked = workingUntil(() => {
  for (;;);
});

let warmUps = 0;

/** The value of a read is the number of warm-up operations so far, which use other table names. */
export function sayingWhereAndHowOften({ namespace }: ConnectOptions): Promise<Drivers> {
  return driversOf(() => {
    if (namespace === WARM_UP_NAMESPACE) warmUps++;
    return Promise.resolve({ outcome: 'ok', value: warmUps });
  });
}

export function silentAtTheEnd({ clock }: ConnectOptions): Promise<Drivers> {
  return driversOf(async (_, __, timeoutMs) => {
    if (timeoutMs === undefined) return answerAfter(clock, 5);
    await sleep(clock, timeoutMs);
    return { outcome: 'fail', code: 'deadline-exceeded' };
  });
}

export function refusing(): Promise<Drivers> {
  return Promise.reject(new Error('nobody is there'));
}

export async function neverConnecting({ clock }: ConnectOptions): Promise<Drivers> {
  await sleep(clock, 3_600_000);
  return refusing();
}
