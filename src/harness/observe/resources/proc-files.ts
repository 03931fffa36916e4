// Reads the files of /proc that say what a process uses. See proc(5).

import { constants, readdirSync, readFileSync, statSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { readProcFile, TICKS_PER_SECOND } from '../../../runtime/process-stat.ts';

/** Returns the numeric entries of a folder, such as the process ids in /proc. Undefined if it cannot be read. */
export function numbersIn(folder: string): number[] | undefined {
  try {
    return readdirSync(folder).map(Number).filter(Number.isInteger);
  } catch {
    return undefined;
  }
}

/** Resident bytes. `shared` are mapped files and shared memory. */
export function memoryOf(pid: number): { readonly own: number; readonly shared: number } | undefined {
  const text = readProcFile(`/proc/${pid}/status`) ?? '';
  const all = /^VmRSS:\s*(\d+)/m.exec(text)?.[1];
  if (all === undefined) return undefined;
  const own = Number(/^RssAnon:\s*(\d+)/m.exec(text)?.[1] ?? all);
  return { own: own * 1_024, shared: (Number(all) - own) * 1_024 };
}

export interface DiskBytes {
  readonly read: number;
  /** The sizes of the folios that got dirty, and direct writes. `WrittenBytes` corrects them. */
  readonly written: number;
  /** Dirty bytes that were deleted before they reached the disk. */
  readonly cancelled: number;
  /** The bytes and the number of calls such as write(2), to files, sockets and pipes alike. */
  readonly callBytes: number;
  readonly calls: number;
}

/** Returns the bytes that a process read and wrote, including the children that it has waited for. */
export function diskOf(pid: number): DiskBytes | undefined {
  const text = readProcFile(`/proc/${pid}/io`) ?? '';
  const fields = /^wchar: (\d+)\n.*\nsyscw: (\d+)\nread_bytes: (\d+)\nwrite_bytes: (\d+)\ncancelled_write_bytes: (\d+)/m.exec(
    text,
  );
  if (fields === null) return undefined;
  const field = (at: number): number => Number(fields[at]);
  return { callBytes: field(1), calls: field(2), read: field(3), written: field(4), cancelled: field(5) };
}

/** Returns the regular files that a process has open for writing. Their paths lie in /proc, and so reach into a container too. */
export function listWrittenFiles(pid: number): { readonly path: string; readonly flags: number }[] {
  return (numbersIn(`/proc/${pid}/fd`) ?? []).flatMap((file) => {
    const path = `/proc/${pid}/fd/${file}`;
    if (attempt(() => statSync(path).isFile()) !== true) return [];
    const flags = Number.parseInt(/^flags:\s*(\d+)/m.exec(readProcFile(`/proc/${pid}/fdinfo/${file}`) ?? '')?.[1] ?? '0', 8);
    return (flags & (constants.O_WRONLY | constants.O_RDWR)) === 0 ? [] : { path, flags };
  });
}

/** Whether a process may write to files in ways that `calls` lacks: through a shared mapping, or directly and asynchronously. */
export function writesWithoutCalls(pid: number): boolean {
  const maps = attempt(() => readFileSync(`/proc/${pid}/maps`, 'latin1'));
  // Shared memory has paths too, and every JVM maps a small file with its statistics.
  const mapsFile = /^\S+ rw.s .* \/(?!dev\/|memfd:|SYSV|.*\/hsperfdata_)/m;
  return (
    maps === undefined || mapsFile.test(maps) || listWrittenFiles(pid).some(({ flags }) => (flags & constants.O_DIRECT) !== 0)
  );
}

/** Returns the time since the machine's start, in the unit of `startedTicks`. */
export function uptimeTicks(): number {
  return Math.round(Number.parseFloat(readProcFile('/proc/uptime') ?? '') * TICKS_PER_SECOND);
}

export function openFilesOf(pid: number): number | undefined {
  try {
    // Since Linux 6.2, the size of this folder is the number of open files. That saves listing thousands of sockets.
    return statSync(`/proc/${pid}/fd`).size || readdirSync(`/proc/${pid}/fd`).length;
  } catch {
    return undefined;
  }
}

/** Whether the process runs in this container. Engines name a container's control group after its id. */
export function isInContainer(pid: number, id: string): boolean {
  return readProcFile(`/proc/${pid}/cgroup`)?.includes(id) === true;
}

export interface ThreadTimes {
  readonly seconds: number;
  /** Time in which the thread could run, but waited for a core. */
  readonly waitSeconds: number;
}

export function threadTimesOf(pid: number, thread: number): ThreadTimes | undefined {
  const [ran, waited] = readProcFile(`/proc/${pid}/task/${thread}/schedstat`)?.split(' ') ?? [];
  return waited === undefined ? undefined : { seconds: Number(ran) / 1e9, waitSeconds: Number(waited) / 1e9 };
}

/** Linux keeps the first 15 characters of a thread's name. */
export function readThreadName(pid: number, thread: number): string {
  return readProcFile(`/proc/${pid}/task/${thread}/comm`)?.trim() ?? '';
}

/** Returns the busy CPU time of the whole machine, including steal time (time that the hypervisor gave to other guests). */
export function machineTimes(): { readonly cores: number; readonly busySeconds: number } | undefined {
  const lines = readProcFile('/proc/stat')?.match(/^cpu.*/gm);
  if (!lines) return undefined;
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0, stolen = 0] = lines[0].split(/ +/).slice(1).map(Number);
  return {
    cores: Math.max(1, lines.length - 1),
    busySeconds: (user + nice + system + irq + softIrq + stolen) / TICKS_PER_SECOND,
  };
}
