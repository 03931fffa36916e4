// Decides which mounts make the files of a sandbox.
//
// An overlay keeps the writes to its folder private. It also gives each Unix socket below it another inode, so no connection
// reaches a server outside, whenever that server has started. See Documentation/filesystems/overlayfs.rst of Linux.

import { type Dirent, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { isWithin } from '../../../../runtime/real-path.ts';
import type { MountEntry } from './mount-table.ts';

export type Layer =
  | { readonly kind: 'overlay'; readonly target: string; readonly isReadOnly: boolean }
  /** A folder whose entries are layers of their own, because it cannot be one overlay. */
  | { readonly kind: 'split'; readonly target: string; readonly entries: readonly Dirent[] }
  /** 'copy' is that of the project. 'real' is the original. 'empty' is a new folder in memory. 'no socket' covers a socket. */
  | { readonly kind: 'copy' | 'real' | 'read-only' | 'empty' | 'no socket'; readonly target: string };

export interface LayerOptions {
  readonly mounts: ReadonlyMap<string, MountEntry>;
  /** The folders whose writes are private. All paths are real ones. */
  readonly covered: readonly string[];
  /** The folders that have been copied. */
  readonly copied: readonly string[];
  /** The folders without which programs do not work, such as the project. */
  readonly needed: readonly string[];
  /** Further paths that programs must find, but need not write to. */
  readonly read?: readonly string[];
  /** Whether the kernel refuses an overlay of a folder that has mounts below it, as it does in a user namespace. */
  readonly areMountsLocked: boolean;
}

const SHARED_MEMORY = '/dev/shm';
/** These file systems take no overlay, or only hold what is read-only. An overlay would also trigger every automatic mount. */
const WITHOUT_OVERLAY = /^(autofs|squashfs|erofs|iso9660|udf|vfat|exfat|rpc_pipefs|proc|sysfs|cgroup2?|fuse(\..*)?)$/;
/** A container engine has hundreds of these. Without a layer, a program sees the empty mount point. */
const OF_CONTAINERS = /^(nsfs|overlay)$/;

/** Returns the layers in the order in which they must be mounted. */
export function planLayers(options: LayerOptions): Layer[] {
  const layers = options.covered.flatMap((folder) => coverFolder(folder, options));
  return sortLayers(options.covered.includes('/') ? [...layers, ...planKernelFolders(options)] : [realRoot(), ...layers]);
}

/** Puts outer layers first. Of two layers with one target, the later one stays. */
export function sortLayers(layers: readonly Layer[]): Layer[] {
  const byTarget = new Map(layers.map((layer) => [layer.target, layer]));
  return [...byTarget.values()].toSorted((a, b) => a.target.length - b.target.length);
}

/** Returns the innermost layer that has `path`. @param layers sorted */
export function findLayer(layers: readonly Layer[], path: string): Layer | undefined {
  return layers.findLast(({ target }) => isWithin(target, path));
}

function realRoot(): Layer {
  return { kind: 'real', target: '/' };
}

function isKernelFolder(path: string): boolean {
  return /^\/(proc|sys|dev)(\/|$)/.test(path);
}

/** Devices can be written on a read-only mount. A killed PostgreSQL would leave its shared memory in the machine's /dev/shm. */
function planKernelFolders(options: LayerOptions): Layer[] {
  const sockets = listEntries('/dev').filter((entry) => entry.isSocket());
  const usesSharedMemory = options.needed.some((path) => isWithin(SHARED_MEMORY, path));
  const layers: Layer[] = [
    { kind: 'real', target: '/proc' },
    { kind: 'real', target: '/sys' },
    { kind: 'read-only', target: '/dev' },
    ...sockets.map(({ name }): Layer => ({ kind: 'no socket', target: join('/dev', name) })),
  ];
  if (usesSharedMemory) return [...layers, ...coverFolder(SHARED_MEMORY, options)];
  return isFolder(SHARED_MEMORY) ? [...layers, { kind: 'empty', target: SHARED_MEMORY }] : layers;
}

function coverFolder(target: string, options: LayerOptions): Layer[] {
  const { mounts, copied, needed, areMountsLocked } = options;
  if (copied.includes(target)) return [{ kind: 'copy', target }];
  const prefix = target === '/' ? '/' : `${target}/`;
  const isBelow = (path: string): boolean => path !== target && path.startsWith(prefix);
  const isInScope = (path: string): boolean => !isKernelFolder(path) || isKernelFolder(target);
  const mount = mounts.get(target);
  if (mount !== undefined && !needed.some((path) => isWithin(target, path))) {
    if (OF_CONTAINERS.test(mount.type) && !areMountsLocked) return [];
    if (WITHOUT_OVERLAY.test(mount.type)) return [{ kind: 'read-only', target }];
  }
  const below = [...mounts.keys()].filter(isBelow);
  if (copied.some(isBelow) || (areMountsLocked && below.length > 0)) {
    const entries = listEntries(target);
    const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(target, name));
    // A folder that may be entered, but not listed, can still lead to the project.
    const unlisted = [...needed, ...(options.read ?? [])]
      .filter(isBelow)
      .map((path) => join(target, path.slice(prefix.length).split('/')[0] ?? ''));
    const inner = [...new Set([...folders, ...unlisted.filter(isFolder)])].filter(isInScope);
    return [{ kind: 'split', target, entries }, ...inner.flatMap((folder) => coverFolder(folder, options))];
  }
  // An overlay does not show the file systems that are mounted below its folder.
  const outermost = below.filter((point) => isInScope(point) && !below.some((other) => point.startsWith(`${other}/`)));
  return [
    { kind: 'overlay', target, isReadOnly: mount?.isReadOnly === true },
    ...outermost.flatMap((point) => coverMount(point, options)),
  ];
}

/** Containers get files such as /etc/hosts, and the socket of an engine, as mounts of their own. */
function coverMount(point: string, options: LayerOptions): Layer[] {
  const type = options.mounts.get(point)?.type ?? '';
  // Asking for the kind of a file would trigger an automatic mount, or wait for a FUSE server.
  if (WITHOUT_OVERLAY.test(type) || isFolder(point)) return coverFolder(point, options);
  return type !== 'nsfs' && attempt(() => statSync(point).isFile()) === true ? [{ kind: 'read-only', target: point }] : [];
}

function listEntries(folder: string): Dirent[] {
  return attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [];
}

export function isFolder(path: string): boolean {
  return attempt(() => statSync(path).isDirectory()) === true;
}
