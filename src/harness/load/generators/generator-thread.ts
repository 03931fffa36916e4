import { Worker } from 'node:worker_threads';
import { systemClock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { exitWithoutThreads } from '../../../runtime/exit-at-once.ts';
import { sourceUrl } from '../../../runtime/package-files.ts';
import { shareLoadSecrets } from '../../../runtime/secrets.ts';
import type { GeneratorWire } from './generator.ts';
import type { FromGenerator, GeneratorData } from './protocol.ts';

/** Time to wait for a thread's exit before abandoning it. A thread that is blocked in a system call cannot be terminated. */
const EXIT_WITHIN_MS = 2_000;

export function generatorThread(data: GeneratorData): GeneratorWire {
  shareLoadSecrets();
  const worker = new Worker(sourceUrl('harness/load/generators/generator-worker.ts'), {
    workerData: data,
    // Flags of this process, such as --input-type and --inspect, must not be passed on to its threads.
    execArgv: [],
  });
  const exited = Promise.withResolvers<void>();
  let isEnding = false;
  return {
    listen({ message, ended }) {
      worker.on('message', (each: FromGenerator) => message(each));
      worker.on('error', (error) => ended(`crashed: ${errorMessage(error)}`, error));
      worker.on('exit', (code) => {
        ended(`ended by itself, with code ${code}`);
        exited.resolve();
      });
    },
    tell: (message) => worker.postMessage(message, []),
    async terminate() {
      // Call `terminate` only once, because each call makes the process wait for the thread again.
      if (isEnding) return exited.promise;
      isEnding = true;
      void worker.terminate();
      const cancel = systemClock.schedule(EXIT_WITHIN_MS, () => {
        worker.unref();
        exitWithoutThreads();
        exited.resolve();
      });
      await exited.promise;
      cancel();
    },
  };
}
