// A mount namespace in which overlays or copies stand in for folders. Programs in it use the usual paths, and cannot change the
// originals. See Documentation/filesystems/overlayfs.rst of Linux.

import { once } from 'node:events';
import { chmodSync, chownSync, mkdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { describeEnd, ProgramError, runProgramSync, startProgram } from '../../../runtime/program.ts';
import { isWithin } from '../../../runtime/real-path.ts';
import { commandInTree } from '../../../runtime/tree-path.ts';
import { enterMounts, isRoot, tool, unshareMounts } from '../namespaces/namespaces.ts';
import { dropCovered, listSharedPaths } from './project-folders.ts';
import { makeScratchFolder, removeScratchFolder } from './scratch-folder.ts';

/** This machine cannot make the mounts. The message has only the reason. */
export class MountError extends Error {
  override readonly name = 'MountError';
}

/** Disposing discards all writes to overlays. End the programs first. */
export interface Mounts extends AsyncDisposable {
  /** Returns the arguments to put before a program that starts in `folder`. */
  readonly enter: (folder: string) => string[];
  /** Returns the path by which this process reaches a path of the namespace. */
  readonly reach: (path: string) => string;
}

export interface OverlayOptions {
  /** Real paths. If the first is a tree of a gate, the overlays lie on top of that tree's own. */
  readonly folders: readonly string[];
  /** See `listSharedPaths`. */
  readonly shared?: readonly string[];
  /** Whether fsync does nothing. That spares the sync of a whole file system at the end, but would flatter a database. */
  readonly skipsSync?: boolean;
}

interface Mount {
  readonly source: string;
  readonly target: string;
  /** Undefined for a bind mount. */
  readonly overlayOptions?: string;
}

let probe: { readonly problem?: string } | undefined;

/** Says why programs cannot get a mount namespace. */
export function findMountProblem(): string | undefined {
  if (process.platform !== 'linux') return 'only Linux has mount namespaces';
  if (process.env['WINDTUNNEL_MOUNTS'] === 'off') return 'WINDTUNNEL_MOUNTS is off';
  try {
    const script = 'mount -n --rbind /dev /dev && "$0" --version';
    if (probe === undefined) runProgramSync([...unshareMounts(), '/bin/sh', '-c', script, tool('nsenter')]);
    probe ??= {};
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    probe = { problem: `mount namespaces are denied (${error.reason.replaceAll('\n', '; ')})` };
  }
  return probe.problem;
}

/** @throws MountError */
export async function mountOverlays({ folders, shared, skipsSync = false }: OverlayOptions): Promise<Mounts> {
  const problem = findMountProblem();
  if (problem !== undefined) throw new MountError(problem);
  const real = listSharedPaths(folders, shared);
  // An overlay does not show the file systems that are mounted below its folder.
  const below = listMountPoints().filter(
    (point) => folders.some((folder) => isWithin(folder, point)) && !real.some((path) => isWithin(path, point)),
  );
  // Only root may use redirects, without which the renaming of a lower folder fails with EXDEV.
  const overlayOptions = `${isRootOfMachine() ? 'redirect_dir=on' : 'userxattr'},index=off${skipsSync ? ',volatile' : ''}`;
  const covered = new Set([...dropCovered(folders), ...below]);
  return await mountAll([
    ...[...covered].map((folder) => ({ source: folder, target: folder, overlayOptions })),
    ...real.map((path) => ({ source: path, target: path })),
  ]);
}

/** Makes the mounts in a new namespace, which a shell holds until its input closes. @throws MountError */
export async function mountAll(mounts: readonly Mount[]): Promise<Mounts> {
  await using cleanup = new AsyncDisposableStack();
  const scratch = cleanup.adopt(makeScratchFolder(), removeScratchFolder);
  const outermostFirst = mounts.toSorted((a, b) => a.target.length - b.target.length);
  const script = [
    'cd "$0"',
    // All sources are mounted aside first, because a mount at its target may hide the next source.
    ...outermostFirst.map((mount, at) => prepareMount(mount, scratch, at)),
    ...outermostFirst.map((_, at) => `mount -nc --rbind ${at}/mounted "\${${at + 1}}"`),
    'echo ready',
    'read -r _',
  ];
  const targets = outermostFirst.map(({ target }) => target);
  const command = [...unshareMounts(), '--propagation=slave', '/bin/sh', '-ec', script.join('\n'), scratch, ...targets];
  const holder = startProgram(commandInTree(mounts[0]?.target ?? '/', command), { stdio: 'pipe', detached: true });
  cleanup.defer(async () => {
    holder.child.kill('SIGKILL');
    await holder.ended;
  });
  const ready = once(known(holder.child.stdout ?? undefined, 'the output is piped'), 'data').then(() => undefined);
  const end = await Promise.race([ready, holder.ended]);
  if (end !== undefined) throw new MountError(holder.stderrTail().replace(/\.?(\n.*)?$/s, '') || describeEnd(end));
  const pid = known(holder.child.pid, 'the shell runs');
  const kept = cleanup.move();
  return {
    enter: (folder) => enterMounts(pid, folder),
    reach: (path) => `/proc/${pid}/root${path}`,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Returns the shell commands that mount the source at `at`/mounted. */
function prepareMount({ source, overlayOptions }: Mount, scratch: string, at: number): string {
  const folder = join(scratch, String(at));
  mkdirSync(folder);
  // The link keeps the path out of the options, in which commas and colons are separators.
  symlinkSync(source, join(folder, 'source'));
  const stats = attempt(() => statSync(source));
  if (stats === undefined) throw new MountError(`${source} cannot be read`);
  if (overlayOptions === undefined)
    return `${stats.isDirectory() ? 'mkdir' : 'touch'} ${at}/mounted; mount -nc --rbind ${at}/source ${at}/mounted`;
  for (const name of ['upper', 'work', 'mounted']) mkdirSync(join(folder, name));
  // The root of an overlay has the owner and the mode of its upper folder.
  chmodSync(join(folder, 'upper'), stats.mode);
  if (isRootOfMachine()) chownSync(join(folder, 'upper'), stats.uid, stats.gid);
  const layers = `lowerdir=${at}/source,upperdir=${at}/upper,workdir=${at}/work`;
  // The kernel makes work/work unreadable, so `doctor --clean` could not remove it after a killed run.
  return `mount -nc -t overlay -o ${layers},${overlayOptions} overlay ${at}/mounted; chmod -R u+rwX ${at}/work`;
}

/** Only the machine's user namespace maps all user ids. */
function isRootOfMachine(): boolean {
  return isRoot() && attempt(() => readFileSync('/proc/self/uid_map', 'latin1').includes('4294967295')) !== false;
}

/** See proc_pid_mountinfo(5). */
function listMountPoints(): string[] {
  const lines = readFileSync('/proc/self/mountinfo', 'utf8').trim().split('\n');
  const decode = (_: string, octal: string): string => String.fromCodePoint(Number.parseInt(octal, 8));
  return lines.flatMap((line) => line.split(' ')[4]?.replaceAll(/\\(\d{3})/g, decode) ?? []);
}
