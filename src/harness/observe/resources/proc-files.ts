// Reads the files of /proc that say what a process uses. See proc(5).

import { closeSync, openSync, readdirSync, readSync, statSync } from 'node:fs';

/** Clock ticks per second in /proc. Linux uses 100 on every architecture that Node runs on. */
const TICKS = 100;

/** Shared read buffer. It is large enough for every file read here, including /proc/stat of 256 cores. */
const buffer = Buffer.allocUnsafe(32_768);

/** Reads a file of /proc. Returns undefined if the process is gone, or the file belongs to another user. */
function read(path: string): string | undefined {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    return buffer.toString('latin1', 0, readSync(file, buffer));
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Returns the numeric entries of a folder, such as the process ids in /proc. Undefined if it cannot be read. */
export function numbersIn(folder: string): number[] | undefined {
  try {
    return readdirSync(folder).map(Number).filter(Number.isInteger);
  } catch {
    return undefined;
  }
}

export interface ProcessStat {
  readonly isZombie: boolean;
  readonly parent: number;
  readonly group: number;
  readonly startedTicks: number;
  readonly threads: number;
  readonly seconds: number;
  /** CPU time of the children that the process has waited for. */
  readonly childSeconds: number;
}

export function statOf(pid: number): ProcessStat | undefined {
  const text = read(`/proc/${pid}/stat`);
  if (!text) return undefined;
  // The second field, the program's name in parentheses, may hold anything.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ', 20);
  const field = (number: number) => Number(fields[number - 3]);
  return {
    isZombie: fields[0] === 'Z',
    parent: field(4),
    group: field(5),
    seconds: (field(14) + field(15)) / TICKS,
    childSeconds: (field(16) + field(17)) / TICKS,
    threads: field(20),
    startedTicks: field(22),
  };
}

/** Resident bytes. `shared` are mapped files and shared memory. */
export function memoryOf(pid: number): { readonly own: number; readonly shared: number } | undefined {
  const text = read(`/proc/${pid}/status`) ?? '';
  const all = /^VmRSS:\s*(\d+)/m.exec(text)?.[1];
  if (all === undefined) return undefined;
  const own = Number(/^RssAnon:\s*(\d+)/m.exec(text)?.[1] ?? all);
  return { own: own * 1_024, shared: (Number(all) - own) * 1_024 };
}

export interface DiskBytes {
  readonly read: number;
  readonly written: number;
}

/** Returns the bytes that a process read and wrote, including the children that it has waited for. */
export function diskOf(pid: number): DiskBytes | undefined {
  const [, bytes, written] = /^read_bytes: (\d+)\nwrite_bytes: (\d+)/m.exec(read(`/proc/${pid}/io`) ?? '') ?? [];
  return bytes === undefined ? undefined : { read: Number(bytes), written: Number(written) };
}

export function openFilesOf(pid: number): number | undefined {
  try {
    // Since Linux 6.2, the size of this folder is the number of open files. That saves listing thousands of sockets.
    return statSync(`/proc/${pid}/fd`).size || readdirSync(`/proc/${pid}/fd`).length;
  } catch {
    return undefined;
  }
}

export function fileLimitOf(pid: number): number | undefined {
  return Number(/^Max open files\s+(\d+)/m.exec(read(`/proc/${pid}/limits`) ?? '')?.[1]) || undefined;
}

/** Whether the process runs in this container. Engines name a container's control group after its id. */
export function isInContainer(pid: number, id: string): boolean {
  return read(`/proc/${pid}/cgroup`)?.includes(id) === true;
}

export interface ThreadTimes {
  readonly seconds: number;
  /** Time in which the thread could run, but waited for a core. */
  readonly waitSeconds: number;
}

export function threadTimesOf(pid: number, thread: number): ThreadTimes | undefined {
  const [ran, waited] = read(`/proc/${pid}/task/${thread}/schedstat`)?.split(' ') ?? [];
  return waited === undefined ? undefined : { seconds: Number(ran) / 1e9, waitSeconds: Number(waited) / 1e9 };
}

/** Linux keeps the first 15 characters of a thread's name. */
export function readThreadName(pid: number, thread: number): string {
  return read(`/proc/${pid}/task/${thread}/comm`)?.trim() ?? '';
}

/** Returns the busy CPU time of the whole machine, including steal time (time that the hypervisor gave to other guests). */
export function machineTimes(): { readonly cores: number; readonly busySeconds: number } | undefined {
  const lines = read('/proc/stat')?.match(/^cpu.*/gm);
  if (!lines) return undefined;
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0, stolen = 0] = lines[0].split(/ +/).slice(1).map(Number);
  return { cores: Math.max(1, lines.length - 1), busySeconds: (user + nice + system + irq + softIrq + stolen) / TICKS };
}
