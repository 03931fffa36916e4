import { getHeapSpaceStatistics } from 'node:v8';
import { exposeGc } from '../../../../runtime/garbage-collector.ts';
import { sum } from '../../../../runtime/sum.ts';
import { yieldToEventLoop } from '../../../../runtime/yield-to-event-loop.ts';
import { emptySink } from '../batch.ts';

/** Matches the spaces of machine code and bytecode, which grow while V8 compiles. */
const CODE_SPACE = /code|trusted/;

let collectGarbage: ReturnType<typeof exposeGc> | undefined;

/** Returns the bytes of this thread's objects and buffers that are still in use. */
export async function measureLiveBytes(): Promise<number> {
  collectGarbage ??= exposeGc();
  emptySink();
  // Weak references hold their targets until the end of a turn.
  await yieldToEventLoop(undefined);
  collectGarbage();
  // Buffers are freed in the background, and the next collection waits for that. A minor one takes next to no time.
  collectGarbage({ type: 'minor' });
  const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !CODE_SPACE.test(space_name));
  return sum(spaces, ({ space_used_size }) => space_used_size) + process.memoryUsage().external;
}
