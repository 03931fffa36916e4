// Adds up the resource use of one member's processes, including those that start and exit during the run.

import { sum } from '../../../runtime/sum.ts';
import type { Usage } from '../../systems/members/seen-member.ts';
import { memoryOf, numbersIn, openFilesOf, type ThreadTimes, threadTimesOf } from './proc-files.ts';
import { openFilesLimit } from '../../../runtime/open-files.ts';
import { type ProcessStat, readProcessStat } from '../../../runtime/process-stat.ts';
import { WrittenBytes } from './written-bytes.ts';

interface ProcessReading {
  readonly stat: ProcessStat;
  readonly disk: { readonly read: number; readonly written: number } | undefined;
  readonly writes: WrittenBytes;
  /** Times by thread id. The main thread is always read, and the other threads only while they are busy. */
  readonly times: ReadonlyMap<number, ThreadTimes>;
  readonly fileLimit: number | undefined;
}

/** If a process's other threads use this much CPU time in one interval, each of them is read separately. */
const BUSY_THREADS_SECONDS = 0.1;
const MAX_THREADS = 64;

export class FamilyUsage {
  #last = new Map<number, ProcessReading>();
  readonly #totals = { cpuSeconds: 0, diskReadBytes: 0, diskWrittenBytes: 0, threadSeconds: 0, threadWaitSeconds: 0 };

  /** Returns the total resource use of these processes. Undefined if all of them have exited. */
  read(pids: readonly number[]): Usage | undefined {
    const now = new Map<number, ProcessReading>();
    for (const pid of pids) {
      const stat = readProcessStat(pid);
      if (stat !== undefined) now.set(pid, readProcess(pid, stat, this.#last.get(pid)));
    }
    this.#count(now);
    this.#last = now;
    const living = [...now].filter(([, { stat }]) => !stat.isZombie);
    if (living.length === 0) return undefined;
    const memory = living.flatMap(([pid]) => memoryOf(pid) ?? []);
    const files = living.flatMap(([pid]) => openFilesOf(pid) ?? []);
    // Take the highest limit, because a server may raise its own limit, while the shell that started it keeps the low default.
    const fileLimit = Math.max(...living.map(([, reading]) => reading.fileLimit ?? 0));
    return {
      ...this.#totals,
      ...(living.every(([, { disk }]) => disk === undefined) && { diskReadBytes: undefined, diskWrittenBytes: undefined }),
      ...(living.every(([, { times }]) => times.size === 0) && { threadSeconds: undefined, threadWaitSeconds: undefined }),
      // Count shared memory only once, as the largest value of any process. Reading exact shares from smaps would take
      // milliseconds, and stall the member.
      memoryBytes: sum(memory, ({ own }) => own) + Math.max(0, ...memory.map(({ shared }) => shared)),
      processes: living.length,
      threads: sum(living, ([, { stat }]) => stat.threads),
      openFiles: files.length === 0 ? undefined : sum(files),
      limits: fileLimit > 0 ? { openFiles: fileLimit } : undefined,
    };
  }

  #count(now: ReadonlyMap<number, ProcessReading>): void {
    const [last, totals] = [this.#last, this.#totals];
    const gone = [...last].flatMap(([pid, reading]) => (now.has(pid) ? [] : [reading]));
    const growth = (of: (reading: ProcessReading) => number) =>
      sum([...now], ([pid, reading]) => of(reading) - (last.has(pid) ? of(last.get(pid) as ProcessReading) : 0));
    // When a child exits, the kernel adds its totals to its parent's. Subtract what was already counted for the child, so that it
    // does not count twice.
    const inherited = gone.filter((reading) => hasLivingAncestor(reading, last, now));
    const ofChildren = growth(({ stat }) => stat.childSeconds) - sum(inherited, ({ stat }) => stat.seconds + stat.childSeconds);
    totals.cpuSeconds +=
      Math.max(
        0,
        growth(({ stat }) => stat.seconds),
      ) + Math.max(0, ofChildren);
    const bytes = (kind: 'read' | 'written') =>
      Math.max(0, growth(({ disk }) => disk?.[kind] ?? 0) - sum(inherited, ({ disk }) => disk?.[kind] ?? 0));
    totals.diskReadBytes += bytes('read');
    totals.diskWrittenBytes += bytes('written');

    let busiest: ThreadTimes = { seconds: 0, waitSeconds: 0 };
    for (const [pid, { times }] of now)
      for (const [thread, { seconds, waitSeconds }] of times) {
        const before = last.get(pid)?.times.get(thread);
        if (before === undefined) continue;
        const own = { seconds: seconds - before.seconds, waitSeconds: waitSeconds - before.waitSeconds };
        if (own.seconds > busiest.seconds) busiest = own;
      }
    totals.threadSeconds += busiest.seconds;
    totals.threadWaitSeconds += busiest.waitSeconds;
  }
}

/** Whether an ancestor of an ended process still belongs to the member. */
function hasLivingAncestor(
  { stat: { parent } }: ProcessReading,
  last: ReadonlyMap<number, ProcessReading>,
  now: ReadonlyMap<number, ProcessReading>,
): boolean {
  const ended = last.get(parent);
  return now.has(parent) || (ended !== undefined && hasLivingAncestor(ended, last, now));
}

function readProcess(pid: number, stat: ProcessStat, last: ProcessReading | undefined): ProcessReading {
  const main = threadTimesOf(pid, pid);
  const times = new Map(main === undefined ? [] : [[pid, main]]);
  const ofMain = (main?.seconds ?? 0) - (last?.times.get(pid)?.seconds ?? 0);
  const ofOthers = stat.seconds - (last?.stat.seconds ?? 0) - ofMain;
  if (main !== undefined && stat.threads > 1 && stat.threads <= MAX_THREADS && ofOthers >= BUSY_THREADS_SECONDS)
    for (const thread of numbersIn(`/proc/${pid}/task`) ?? []) {
      const own = thread === pid ? undefined : threadTimesOf(pid, thread);
      if (own !== undefined) times.set(thread, own);
    }
  const writes = last?.writes ?? new WrittenBytes(pid);
  const counters = writes.read();
  const disk = counters === undefined ? last?.disk : { read: counters.read, written: writes.total };
  return { stat, times, disk, writes, fileLimit: last === undefined ? openFilesLimit(pid) : last.fileLimit };
}
