import { expect, test } from 'vitest';
import { CleanupStack } from './node-22.ts';

interface Stack extends Pick<AsyncDisposableStack, 'adopt' | 'defer' | 'use' | 'disposeAsync'> {
  move(): Stack;
}

/** Disposes of a stack whose deferred calls `failing` throw, and returns what happened. */
async function eventsOf(stack: Stack, failing: readonly number[]): Promise<unknown[]> {
  const events: unknown[] = [];
  for (const at of [0, 1, 2])
    stack.defer(async () => {
      await Promise.resolve();
      events.push(at);
      if (failing.includes(at)) throw new Error(`end ${at}`);
    });
  const resource = { [Symbol.asyncDispose]: async () => void events.push('resource') };
  events.push(stack.use(resource) === resource);
  events.push(stack.adopt('adopted', (value) => void events.push(`end of ${value}`)));
  stack.use({ [Symbol.dispose]: () => void events.push('plain') });
  const reasonOf = (error: unknown): unknown =>
    error instanceof Error && 'suppressed' in error
      ? [error.name, reasonOf((error as SuppressedError).error), reasonOf(error.suppressed)]
      : String(error);
  await stack
    .move()
    .disposeAsync()
    .catch((error: unknown) => events.push(reasonOf(error)));
  await stack.disposeAsync();
  return events;
}

test.each([[[]], [[1]], [[0, 2]], [[0, 1, 2]]])('behaves like an AsyncDisposableStack when the ends %j fail', async (failing) => {
  expect(await eventsOf(new CleanupStack(), failing)).toEqual(await eventsOf(new AsyncDisposableStack(), failing));
});
