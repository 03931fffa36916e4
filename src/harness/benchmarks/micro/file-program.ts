// Child process that lists or measures one file written for another runner. Each such file needs its own process.
//
// Started in the project's folder with an IPC channel. Handles one `FileJob`, and then exits.

import { systemClock } from '../../../runtime/clock.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import type { ListedBenchmark } from './names.ts';
import { type BenchmarkFile, listFile, type Listing, runFile } from './load.ts';
import { failed } from './doubts.ts';
import { OwnTime } from './own-time.ts';
import { runSuites } from './runner.ts';
import { MachineSpeed } from './yardstick.ts';

export type FileJob = BenchmarkFile &
  (
    | { readonly do: 'list'; readonly filter: string }
    | {
        readonly do: 'measure';
        readonly suite: string;
        readonly benchmarks: readonly ListedBenchmark[];
        readonly timeBudgetMs: number;
      }
  );

export type FileNews =
  | { readonly is: 'listed'; readonly listing: Listing }
  | { readonly is: 'begun'; readonly id: string }
  | { readonly is: 'measured'; readonly result: Microbenchmark }
  | { readonly is: 'failed'; readonly error: string }
  | { readonly is: 'ended' };

// The benchmark file, or its runner, may replace `process.send` and `process.exit`.
const send = process.send?.bind(process);
const exit = process.exit.bind(process);
const tell = (news: FileNews) => new Promise((resolve) => send?.(news, resolve));

async function carryOut(job: FileJob): Promise<unknown> {
  if (job.do === 'list') return tell({ is: 'listed', listing: await listFile(job, job.filter) });
  using ownTime = new OwnTime(systemClock);
  using machine = new MachineSpeed(ownTime.now);
  const options = { timeBudgetMs: job.timeBudgetMs, now: ownTime.now, speedNow: () => machine.now(), watchThread: ownTime.watch };
  return await runFile(job, async (key, offer) => {
    const { name, formerId } = job.benchmarks.find((each) => each.key === key) ?? {};
    if (name === undefined) return;
    const id = `${job.suite}/${name}`;
    await tell({ is: 'begun', id });
    const prepare = async () => {
      const { benchmark, stop } = await offer.start();
      return { benchmarks: [{ ...benchmark, name }], close: stop };
    };
    // Take the last result: a hook that fails before or after the benchmark adds a failed result.
    const result = (await runSuites([{ name: job.suite, prepare }], options)).at(-1);
    if (result !== undefined)
      await tell({ is: 'measured', result: { ...result, id, ...(formerId !== undefined && { formerId }) } });
  });
}

process.once('message', (job: FileJob) => {
  void carryOut(job)
    .then(
      () => tell({ is: 'ended' }),
      (error: unknown) => tell({ is: 'failed', error: failed('', error).error ?? '' }),
    )
    .then(() => exit(0));
});
process.on('disconnect', () => exit(0));
