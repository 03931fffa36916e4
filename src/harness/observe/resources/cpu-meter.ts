// Measures the CPU time of each member during a single request. The scheduler counts each thread's time in nanoseconds, whereas
// /proc/PID/stat counts in ticks of 10 ms. Only the time of threads and child processes that have ended is taken from there.

import { sum } from '../../../runtime/sum.ts';
import type { ContainerProcess, SeenMember } from '../../systems/members/seen-member.ts';
import type { Family } from '../../systems/members/process-family.ts';
import { isInContainer, numbersIn, readThreadName, threadTimesOf } from './proc-files.ts';
import { readProcessStat } from '../../../runtime/process-stat.ts';
import { ProcessOwners } from './process-owners.ts';

/** The seconds so far of a process, and of the children that it has waited for. */
interface ProcessSeconds {
  readonly own: number;
  readonly children: number;
}

type FamilySeconds = ReadonlyMap<number, ProcessSeconds>;

/** The threads of profilers, and those of the JVM's compilers, which are busy with a young process whatever it serves. */
const NOT_FOR_REQUESTS = /^(windtunnel$|v8:ProfEvntProc|JFR |C[12] CompilerThre)/;

export class CpuMeter {
  /** Resolves when each container has reported its first process, or has ended. Never rejects. */
  readonly ready: Promise<unknown>;
  readonly #members: readonly SeenMember[];
  readonly #containers = new Map<string, ContainerProcess>();
  #owners = new ProcessOwners();
  /** The seconds of each process's threads that have ended. */
  #endedSeconds = new Map<number, number>();
  /** The reading that has just ended a measurement. A measurement that begins before the next microtask shares it. */
  #latest: Map<string, FamilySeconds> | undefined;

  /** The first process of a container is known once its engine has reported its usage, which takes up to a second. */
  constructor(members: readonly SeenMember[], signal: AbortSignal) {
    this.#members = members;
    this.ready = Promise.all(members.map((member) => this.#findContainer(member, signal)));
  }

  /** Returns a function that gives the milliseconds of each member since now. Members that cannot be read are absent. */
  start(): () => Map<string, number> {
    const before = this.#latest ?? this.#read();
    return () => {
      this.#latest = this.#read();
      queueMicrotask(() => (this.#latest = undefined));
      return new Map(
        [...this.#latest].flatMap(([member, after]): [string, number][] => {
          const earlier = before.get(member);
          return earlier === undefined ? [] : [[member, 1_000 * subtractSeconds(after, earlier)]];
        }),
      );
    };
  }

  async #findContainer(member: SeenMember, signal: AbortSignal): Promise<void> {
    const container = await findContainerProcess(member, signal);
    if (container === undefined) return;
    this.#containers.set(member.id, container);
    // The container's processes have been taken for nobody's so far.
    this.#owners = new ProcessOwners();
  }

  /** Returns the processes of each member that runs on this machine. */
  findProcesses(): Map<string, readonly number[]> {
    const families = this.#members.flatMap(({ id, family }): [string, Family][] => {
      const root = this.#containers.get(id)?.pid;
      return root === undefined ? (family === undefined ? [] : [[id, family]]) : [[id, { root }]];
    });
    const listed = this.#members.flatMap(({ id, pids }) => (pids === undefined ? [] : [[id, pids] as const]));
    if (families.length + listed.length === 0 || process.platform !== 'linux') return new Map();
    const found = families.length === 0 ? [] : this.#owners.find(new Map(families));
    return new Map<string, readonly number[]>([...found, ...listed]);
  }

  #read(): Map<string, FamilySeconds> {
    const endedBefore = this.#endedSeconds;
    this.#endedSeconds = new Map();
    const readFamily = (pids: readonly number[]): FamilySeconds =>
      new Map(pids.flatMap((pid) => this.#readProcess(pid, endedBefore.get(pid))));
    const all = [...this.findProcesses()].map(([member, pids]) => [member, readFamily(pids)] as const);
    return new Map(all.filter(([, { size }]) => size > 0));
  }

  #readProcess(pid: number, endedBefore = 0): [number, ProcessSeconds][] {
    const stat = readProcessStat(pid);
    let living = 0;
    let notForRequests = 0;
    for (const thread of numbersIn(`/proc/${pid}/task`) ?? []) {
      const seconds = threadTimesOf(pid, thread)?.seconds ?? 0;
      living += seconds;
      if (thread !== pid && NOT_FOR_REQUESTS.test(readThreadName(pid, thread))) notForRequests += seconds;
    }
    // A kernel without scheduler statistics reports zeros.
    if (stat === undefined || living === 0) return [];
    // Ticks are rounded down, so each reading is a lower bound. Keeping the highest adds no noise while no thread ends.
    const ended = Math.max(endedBefore, stat.seconds - living);
    this.#endedSeconds.set(pid, ended);
    return [[pid, { own: living + ended - notForRequests, children: stat.childSeconds }]];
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

function subtractSeconds(after: FamilySeconds, before: FamilySeconds): number {
  const rise = (part: keyof ProcessSeconds): number =>
    sum([...after], ([pid, seconds]) => Math.max(0, seconds[part] - (before.get(pid)?.[part] ?? 0)));
  // A child that has ended gives its parent all its time, also that from before the first reading.
  const inherited = sum([...before], ([pid, { own, children }]) => (after.has(pid) ? 0 : own + children));
  return rise('own') + Math.max(0, rise('children') - inherited);
}
