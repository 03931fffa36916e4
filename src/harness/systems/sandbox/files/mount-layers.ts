// Prepares the folders of a sandbox's layers, and mounts them with one call of `mount`.

import {
  chmodSync,
  chownSync,
  constants,
  type Dirent,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { copyWithTimes } from '../../../../runtime/copy-folder.ts';
import { isWithin } from '../../../../runtime/real-path.ts';
import { quoteShellWord } from '../../../../runtime/shell-word.ts';
import { isRoot } from '../../namespaces/namespaces.ts';
import { type Holder, HolderError } from '../holder.ts';
import { findLayer, isFolder, type Layer, sortLayers } from './layers.ts';
import { encodeMountPath, readMounts } from './mount-table.ts';
import { listWritableFolders } from './near-folders.ts';

export interface MountOptions {
  /** An empty folder that only this user can enter. */
  readonly scratch: string;
  /** Has the split folders and the copies, each at its whole path. */
  readonly base: string;
  /** See `LayerOptions`. */
  readonly needed: readonly string[];
}

export interface MountedLayers {
  /** For the target of each overlay, the folder that gets its writes. */
  readonly uppers: ReadonlyMap<string, string>;
  /** The overlays that the kernel has refused. If there are any, the sandbox is incomplete. */
  readonly refused: readonly string[];
  /** The first error of `mount`. */
  readonly reason: string;
}

/** A larger file in a split folder is mounted read-only, and not copied. */
const MAX_COPIED_BYTES = 2 ** 20;

/** Only the machine's user namespace maps all user ids. */
export function isRootOfMachine(): boolean {
  return isRoot() && attempt(() => readFileSync('/proc/self/uid_map', 'latin1').includes('4294967295')) !== false;
}

/** Unless an overlay is refused, the layers become the root of the holder's namespace. @throws HolderError */
export async function mountLayers(planned: readonly Layer[], holder: Holder, options: MountOptions): Promise<MountedLayers> {
  const { scratch, base } = options;
  const root = join(scratch, 'root');
  mkdirSync(root);
  const largeFiles = planned.flatMap((layer) =>
    layer.kind === 'split' ? fillSplitFolder(layer.target, layer.entries, base) : [],
  );
  const layers = sortLayers([...largeFiles, ...planned]);
  const uppers = new Map<string, string>();
  const lines: string[] = [];
  for (const [at, layer] of layers.entries()) {
    const { kind, target } = layer;
    const outer = target === '/' ? undefined : findLayer(layers.slice(0, at), dirname(target));
    const isInBase = outer?.kind === 'split' || outer?.kind === 'copy';
    const add = (source: string, type: string, flags: string): number =>
      lines.push(`${encodeMountPath(source)} ${encodeMountPath(join(root, target))} ${type} ${flags}`);
    if (isInBase) makeMountPoint(layer, base);
    if (kind === 'overlay') {
      add('overlay', 'overlay', prepareOverlay(layer, String(at), options));
      uppers.set(target, join(scratch, String(at), 'upper'));
    } else if (kind === 'copy' || kind === 'split') {
      if (kind === 'copy') copyAttributes(target, join(base, target));
      if (!isInBase) add(join(base, target), 'none', 'bind');
    } else if (kind === 'empty') add('tmpfs', 'tmpfs', 'mode=1777');
    else if (kind === 'no socket') add('/dev/null', 'none', 'bind');
    else add(target, 'none', 'rbind');
  }
  writeFileSync(join(scratch, 'fstab'), `${lines.join('\n')}\n`);
  // The kernel makes work/work unreadable, so `doctor --clean` could not remove it after a killed run.
  const output = await holder.run(
    `cd ${quoteShellWord(scratch)} && { mount -nc --all --fstab fstab; chmod -f u+rwX */work/work; :; }`,
  );
  const reason = output.replace(/\.?(\n.*)?$/s, '').replace(root, '');
  const mounted = readMounts(holder.pid);
  const isMounted = (target: string): boolean => mounted.has(join(root, target).replace(/\/$/, ''));
  // Another program may have removed a folder or a socket meanwhile.
  const missing = layers.filter(
    ({ kind, target }) => !['copy', 'split'].includes(kind) && !isMounted(target) && existsSync(target),
  );
  const refused = missing.filter(({ kind }) => kind === 'overlay').map(({ target }) => target);
  if (refused.length > 0) return { uppers, refused, reason };
  // A layer that only hides or protects is not missed where its mount point is absent.
  if (missing.some(({ kind }) => kind === 'real')) throw new HolderError(reason);
  const readOnly = layers.filter(({ kind, target }) => kind === 'read-only' && isMounted(target));
  const remounts = readOnly.map(({ target }) => `mount -nc -o remount,bind,ro ${quoteShellWord(join(root, target))}`);
  await holder.run([...remounts, 'cd root', 'mount -nc --move . /'].join(' &&\n'));
  return { uppers, refused, reason };
}

/** Returns the options of the mount. */
function prepareOverlay({ target, isReadOnly }: Layer & { kind: 'overlay' }, name: string, options: MountOptions): string {
  const folder = join(options.scratch, name);
  const upper = join(folder, 'upper');
  mkdirSync(upper, { recursive: true });
  mkdirSync(join(folder, 'work'));
  // The link keeps the path out of the options, in which commas and colons are separators.
  symlinkSync(target, join(folder, 'lower'));
  // The root of an overlay has the owner and the mode of its upper folder.
  copyAttributes(target, upper);
  const needed = options.needed.filter((path) => isWithin(target, path));
  if (!isRootOfMachine()) for (const path of [...needed, ...listWritableFolders(target)]) makeWritable(path, target, upper);
  return [
    `lowerdir=${name}/lower,upperdir=${name}/upper,workdir=${name}/work,index=off`,
    // Only root may use redirects, without which the renaming of a lower folder fails with EXDEV.
    isRootOfMachine() ? 'redirect_dir=on' : 'userxattr',
    ...(isReadOnly ? ['ro'] : []),
  ].join();
}

/**
 * Before a write, an overlay copies all folders above the file to its upper folder. In a user namespace, that fails with EOVERFLOW
 * for a folder of another user or group. So those folders are made in advance.
 */
function makeWritable(path: string, target: string, upper: string): void {
  const folders: string[] = [];
  for (let folder = path; folder !== target; folder = dirname(folder))
    if (folders.length > 0 || (isFolder(folder) && !isOwn(folder))) folders.unshift(folder);
  for (const folder of folders) {
    mkdirSync(join(upper, relative(target, folder)), { recursive: true });
    copyAttributes(folder, join(upper, relative(target, folder)));
  }
}

/** In a user namespace, an overlay cannot change the files of other users and groups. */
export function isOwn(path: string): boolean {
  const stats = attempt(() => statSync(path));
  return isRoot() || (stats?.uid === process.getuid?.() && stats?.gid === process.getgid?.());
}

/** Makes the folder with its links and small files. Returns the layers of the other files. */
function fillSplitFolder(folder: string, entries: readonly Dirent[], base: string): Layer[] {
  mkdirSync(join(base, folder), { recursive: true });
  copyAttributes(folder, join(base, folder));
  const layers: Layer[] = [];
  for (const { name } of entries) {
    const path = join(folder, name);
    // A file that has gone, or that this user cannot read, is left out.
    attempt(() => {
      const stats = lstatSync(path);
      if (stats.isSymbolicLink()) symlinkSync(readlinkSync(path), join(base, path));
      else if (stats.isFile() && stats.size <= MAX_COPIED_BYTES) copyWithTimes(path, join(base, path), stats);
      else if (stats.isFile()) layers.push({ kind: 'read-only', target: path });
    });
  }
  return layers;
}

function makeMountPoint({ kind, target }: Layer, base: string): void {
  const point = join(base, target);
  const isForFile = ['real', 'read-only', 'no socket'].includes(kind) && attempt(() => !lstatSync(target).isDirectory()) === true;
  mkdirSync(isForFile ? dirname(point) : point, { recursive: true });
  if (isForFile && !existsSync(point)) writeFileSync(point, '');
}

/** The copy stays writable for its owner, who must fill and remove it. */
function copyAttributes(original: string, copy: string): void {
  const stats = attempt(() => statSync(original));
  if (stats === undefined) return;
  if (isRootOfMachine()) chownSync(copy, stats.uid, stats.gid);
  chmodSync(copy, stats.mode | constants.S_IRWXU);
}
