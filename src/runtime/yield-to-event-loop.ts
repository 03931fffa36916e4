import { setImmediate } from 'node:timers';

/** Yields to the event loop during long work. Throws the signal's reason if it is aborted. */
export async function yieldToEventLoop(signal: AbortSignal | undefined): Promise<void> {
  await new Promise((resolve) => {
    setImmediate(resolve);
  });
  signal?.throwIfAborted();
}
