// Measures the CPU time of each member during a single request. The scheduler counts each thread's time in nanoseconds, whereas
// /proc/PID/stat counts in ticks of 10 ms. Only the time of child processes that have ended is taken from there.

import { sum } from '../../../runtime/sum.ts';
import type { ContainerProcess, SeenMember } from '../../systems/members/seen-member.ts';
import type { Family } from '../../systems/members/process-family.ts';
import { isInContainer, numbersIn, readThreadName, statOf, threadTimesOf } from './proc-files.ts';
import { ProcessOwners } from './process-owners.ts';

/** Seconds so far, by thread. The negative id of a process stands for its children that have ended. */
type ThreadSeconds = ReadonlyMap<number, number>;

/** The threads of profilers, and those of the JVM's compilers, which are busy with a young process whatever it serves. */
const NOT_FOR_REQUESTS = /^(windtunnel$|v8:ProfEvntProc|JFR |C[12] CompilerThre)/;

export class CpuMeter {
  readonly #members: readonly SeenMember[];
  readonly #containers = new Map<string, ContainerProcess>();
  #owners = new ProcessOwners();

  /** The first process of a container is known once its engine has reported its usage, which takes up to a second. */
  constructor(members: readonly SeenMember[], signal: AbortSignal) {
    this.#members = members;
    for (const member of members) void this.#findContainer(member, signal);
  }

  /** Returns a function that gives the milliseconds of each member since now. Members that cannot be read are absent. */
  start(): () => Map<string, number> {
    const before = this.#read();
    return () =>
      new Map(
        [...this.#read()].flatMap(([member, after]): [string, number][] => {
          const earlier = before.get(member);
          if (earlier === undefined) return [];
          return [[member, 1_000 * sum([...after], ([thread, seconds]) => Math.max(0, seconds - (earlier.get(thread) ?? 0)))]];
        }),
      );
  }

  async #findContainer(member: SeenMember, signal: AbortSignal): Promise<void> {
    const container = await findContainerProcess(member, signal);
    if (container === undefined) return;
    this.#containers.set(member.id, container);
    // The container's processes have been taken for nobody's so far.
    this.#owners = new ProcessOwners();
  }

  #read(): Map<string, ThreadSeconds> {
    const families = this.#members.flatMap(({ id, family }): [string, Family][] => {
      const root = this.#containers.get(id)?.pid;
      return root === undefined ? (family === undefined ? [] : [[id, family]]) : [[id, { root }]];
    });
    if (families.length === 0 || process.platform !== 'linux') return new Map();
    const all = [...this.#owners.find(new Map(families))].map(([member, pids]) => [member, readThreads(pids)] as const);
    // A kernel without scheduler statistics reports zeros.
    return new Map(all.filter(([, threads]) => [...threads].some(([thread, seconds]) => thread > 0 && seconds > 0)));
  }
}

/** Resolves with undefined unless the member is a container on this machine. Never rejects. */
export async function findContainerProcess({ usage }: SeenMember, signal: AbortSignal): Promise<ContainerProcess | undefined> {
  const [found, reported] = [new AbortController(), Promise.withResolvers<ContainerProcess | undefined>()];
  const ended = usage?.((_, each) => reported.resolve(each), AbortSignal.any([signal, found.signal]));
  const container = await Promise.race([reported.promise, Promise.resolve(ended)]);
  found.abort();
  return container && isInContainer(container.pid, container.id) ? container : undefined;
}

function readThreads(pids: readonly number[]): ThreadSeconds {
  const threads = new Map<number, number>();
  for (const pid of pids) {
    threads.set(-pid, statOf(pid)?.childSeconds ?? 0);
    for (const thread of numbersIn(`/proc/${pid}/task`) ?? [])
      if (thread === pid || !NOT_FOR_REQUESTS.test(readThreadName(pid, thread)))
        threads.set(thread, threadTimesOf(pid, thread)?.seconds ?? 0);
  }
  return threads;
}
