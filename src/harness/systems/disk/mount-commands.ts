// Mounts and unmounts simulated disks with the programs of util-linux, because Node cannot call mount(2).

import { describeEnd, startProgram } from '../../../runtime/program.ts';

/** These flags skip helper programs and /etc/mtab, and avoid a stat of the folder while no FUSE server runs. */
const PLAINLY = ['--internal-only', '--no-mtab', '--no-canonicalize'];

/** Mounts the FUSE device on `folder`. With `default_permissions`, the kernel checks owners and modes as on any other disk. */
export function mountDevice(device: number, folder: string): Promise<void> {
  const options = `fd=3,rootmode=40000,user_id=${process.getuid?.()},group_id=${process.getgid?.()},allow_other,default_permissions`;
  return run('mount', [...PLAINLY, '-t', 'fuse.windtunnel', '-o', options, 'windtunnel', folder], device);
}

export function detachMount(folder: string): Promise<void> {
  return run('umount', [...PLAINLY, '--lazy', folder]);
}

/**
 * Causes a FUSE request that bypasses all caches. Another process must send the request, because a process that is killed while
 * it waits for its own reply never exits.
 */
export function knockAt(folder: string): Promise<void> {
  return run('stat', ['-f', folder]);
}

/** Writes back the pages that programs changed through mmap. The kernel would otherwise keep them in memory. */
export async function flushMappedPages(folder: string): Promise<void> {
  await run('sync', ['-f', folder]);
  // On newer kernels, `sync` only starts those writes. Opening and closing each file waits for them, without an fsync that would
  // be counted as the member's. Errors are ignored, because a file may vanish meanwhile.
  await run('find', [folder, '-type', 'f', '-exec', 'head', '-q', '-c', '0', '{}', '+']).catch(() => {});
}

/**
 * Runs a program. If it fails, rejects with the first line of its stderr.
 * @param device becomes file descriptor 3 of the program
 */
async function run(program: string, args: readonly string[], device?: number): Promise<void> {
  const started = startProgram([program, ...args], { cwd: '/', stdio: ['ignore', 'ignore', 'pipe', device ?? 'ignore'] });
  const end = await started.ended;
  if (end.code !== 0) throw new Error(started.stderrTail().split('\n')[0] || `${program} failed: ${describeEnd(end)}`);
}
