// Ends the process after its command. A scenario's module may have left connections or timers open,
// and Node would wait for them for ever.

import { systemClock } from '../runtime/clock.ts';

/** Time for connections that are closing. A process with nothing open does not wait for it. */
const GRACE_MS = 250;

/** Returns at once. The process ends when its readers have taken all output, however slow they are. */
export function endProcess(exitCode: number): void {
  process.exitCode = exitCode;
  // A forgotten client may throw now that its server is gone. The verdict stands.
  process.on('uncaughtException', () => {});
  systemClock.scheduleBackground(GRACE_MS, () => {
    void Promise.all([process.stdout, process.stderr].map(flush)).then(() => process.exit());
  });
}

/** Also resolves if the stream has failed. */
function flush(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => (stream.writableLength === 0 ? resolve() : stream.write('', () => resolve())));
}
