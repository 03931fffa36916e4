// Ends the process after its command. A scenario's module may have left connections or timers open,
// and Node would wait for them for ever.

import { systemClock } from '../runtime/clock.ts';

/** Grace period for connections to close. A process with nothing open exits without waiting. */
const GRACE_MS = 250;

/** Schedules the exit and returns at once. The process exits only after its output is flushed, however slow the reader. */
export function endProcess(exitCode: number): void {
  process.exitCode = exitCode;
  // A client that the scenario left open may throw now that its server is gone. That must not change the exit code.
  process.on('uncaughtException', () => {});
  systemClock.scheduleBackground(GRACE_MS, () => {
    void Promise.all([process.stdout, process.stderr].map(flush)).then(() => process.exit());
  });
}

/** Resolves when the stream's buffer is flushed, or when the stream has failed. */
function flush(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => (stream.writableLength === 0 ? resolve() : stream.write('', () => resolve())));
}
