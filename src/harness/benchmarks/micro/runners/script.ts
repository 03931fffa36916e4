// Runs a benchmark file that is a script. It may call `process.exit`, or continue asynchronously after its last line.

import { sleep, systemClock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { importUserModule } from '../../../../runtime/user-modules.ts';
import { SCRIPT_RUNNERS } from '../file-kind.ts';
import { takeMitataOffers } from './mitata.ts';
import { offers } from './offers.ts';

/** A file that keeps the event loop alive counts as finished if it hands over no benchmark for this long. */
const SILENCE_MS = 10_000;

class Exit extends Error {}

/** Resolves with the module when the file has ended, and all its benchmarks were handed over for measuring. */
export async function runScript(file: string): Promise<{ readonly default?: unknown }> {
  const stopped = Promise.withResolvers<object>();
  const stop = (error: unknown) => stopped.reject(error);
  const { exit } = process as { exit: typeof process.exit };
  process.exit = (code = process.exitCode) => {
    if (Number(code ?? 0) === 0) stopped.resolve({});
    else stop(new Error(`the file called process.exit(${code}), which reports a failure. Run the file by itself to see why`));
    throw new Exit();
  };
  process.on('uncaughtException', stop);
  // A script may choose its benchmarks by its arguments, or run them only if it is the program.
  process.argv = [process.execPath, file];
  const load = async () => {
    const module = await importUserModule(file);
    if ([...offers.runners].some((name) => SCRIPT_RUNNERS.has(name))) await untilEnded();
    return module;
  };
  try {
    const module = await Promise.race([stopped.promise, load()]).catch((error: unknown) => {
      if (!offers.runners.has('mitata') || offers.count === 0 || !(error instanceof TypeError)) throw error;
      offers.notes.add(
        `mitata's run() returns no results here, and the file then stopped: ${errorMessage(error)}. Move the code that reads those results out of the benchmark file`,
      );
      return {};
    });
    // Hand over the benchmarks that the file declared but never ran, or ran with `runSync`, which cannot wait for a measurement.
    for (const offer of [...offers.declared, ...takeMitataOffers()]) await offers.make(offer);
    await offers.queue;
    return module;
  } finally {
    process.exit = exit;
    process.off('uncaughtException', stop);
    process.on('uncaughtException', rethrowUnlessExit);
  }
}

function rethrowUnlessExit(error: unknown): void {
  if (!(error instanceof Exit)) throw error;
}

/** Waits until the event loop is empty, as Node would before it exits. */
async function untilEnded(): Promise<void> {
  for (let seen = -1; seen !== offers.count;) {
    seen = offers.count;
    await offers.queue;
    // Node emits 'beforeExit' again only after another turn of its event loop.
    await sleep(systemClock, 1);
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = systemClock.scheduleBackground(SILENCE_MS, resolve);
    process.once('beforeExit', resolve);
    process.channel?.unref();
    await promise;
    process.channel?.ref();
    process.off('beforeExit', resolve);
    cancel();
  }
}
