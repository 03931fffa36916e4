import { expect, onTestFinished, test, vi } from 'vitest';
import { EXIT } from '../harness/report/exit.ts';
import { known } from '../runtime/assert.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { catchInterrupts } from './interrupt.ts';

test('a signal that arrives twice at once ends the work, and only a later one ends the process', () => {
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const [clock, onFirst] = [new VirtualClock(), vi.fn<() => void>()];
  const interruption = catchInterrupts(onFirst, clock);
  onTestFinished(() => {
    interruption.dispose();
    exit.mockRestore();
  });
  const onSignal = known(process.listeners('SIGINT').at(-1), 'it listens');
  onSignal('SIGINT');
  clock.advance(20);
  onSignal('SIGINT');
  expect(interruption.signal.aborted).toBe(true);
  expect(exit).not.toHaveBeenCalled();
  clock.advance(1_000);
  onSignal('SIGINT');
  expect(exit).toHaveBeenCalledExactlyOnceWith(EXIT.interrupted);
  expect(onFirst).toHaveBeenCalledOnce();
});
