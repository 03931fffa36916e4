// Gives programs their own version of a project's files, by the best means that the machine has.

import { closeSync, mkdirSync, mkdtempSync, openSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { isRoot } from '../namespaces/namespaces.ts';
import { findMountProblem, mountAll, MountError, mountOverlays, type Mounts } from './mounts.ts';
import { ProjectCopy, type ProjectCopyOptions } from './project-copy.ts';
import {
  listLinkedFolders,
  dropCovered,
  isVirtualEnvironment,
  listPythonEnvironments,
  listSharedPaths,
} from './project-folders.ts';
import { makeScratchFolder, removeScratchFolder } from './scratch-folder.ts';

export interface PrivateFilesOptions extends Omit<ProjectCopyOptions, 'isMounted'> {
  /** Default: an overlay where that works. */
  readonly means?: 'overlay' | 'copy' | undefined;
}

/** Disposing discards all writes. End the programs first. */
export interface PrivateFiles extends AsyncDisposable {
  /** A 'moved copy' has another path than the project, so the originals can still be reached. */
  readonly kind: 'overlay' | 'mounted copy' | 'moved copy';
  /** The folders of the options, those that they link to, and the active Python environment. */
  readonly folders: readonly string[];
  /** Variables that the programs need. */
  readonly variables: Readonly<Record<string, string>>;
  /** Returns the arguments to put before a program that starts in `folder`. */
  readonly enter: (folder: string) => string[];
  /** Points the absolute paths in a text at the private files. */
  readonly rewrite: (text: string) => string;
  /** Returns the path by which this process reaches the private version of a file. */
  readonly reach: (path: string) => string;
}

/** @throws MountError if `means` is 'overlay' and there is none; otherwise like `ProjectCopy.take` */
export async function openPrivateFiles(given: PrivateFilesOptions): Promise<PrivateFiles> {
  const options = { ...given, folders: [...given.folders, ...given.folders.flatMap(listLinkedFolders)] };
  await using cleanup = new AsyncDisposableStack();
  const files = (await useOverlay(options, cleanup)) ?? (await useCopy(options, cleanup));
  const kept = cleanup.move();
  return { ...files, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

type Opened = Omit<PrivateFiles, keyof AsyncDisposable>;

async function useOverlay(options: PrivateFilesOptions, cleanup: AsyncDisposableStack): Promise<Opened | undefined> {
  const { means, shared } = options;
  if (means === 'copy' || (means === undefined && !options.folders.every(isOwn))) return undefined;
  const folders = [...options.folders, ...listPythonEnvironments()];
  try {
    return describeMounted('overlay', folders, cleanup.use(await mountOverlays({ folders, shared })), cleanup);
  } catch (error) {
    if (!(error instanceof MountError) || means === 'overlay') throw error;
    return undefined;
  }
}

/** In a user namespace, an overlay cannot change the files of other users and groups. */
function isOwn(folder: string): boolean {
  const { uid, gid } = statSync(folder);
  return isRoot() || (uid === process.getuid?.() && gid === process.getgid?.());
}

async function useCopy(options: PrivateFilesOptions, cleanup: AsyncDisposableStack): Promise<Opened> {
  // An environment of conda has its path in its binaries, and may have all other environments in it.
  const folders = dropCovered([...options.folders, ...listPythonEnvironments().filter(isVirtualEnvironment)]);
  // Git's objects are large, and are never rewritten.
  const shared = listSharedPaths(folders, [...options.shared, ...folders.map((folder) => join(folder, '.git', 'objects'))]);
  const isMounted = findMountProblem() === undefined;
  const { prefix, moved } = cleanup.use(await ProjectCopy.take({ ...options, folders, shared, isMounted }));
  if (moved !== undefined)
    return {
      kind: 'moved copy',
      folders,
      variables: {},
      enter: () => [],
      rewrite: (text) => moved.rewrite(text),
      reach: (path) => moved.rewrite(path),
    };
  for (const path of shared)
    if (statSync(path).isDirectory()) mkdirSync(prefix + path, { recursive: true });
    else closeSync(openSync(prefix + path, 'a'));
  const mounts = await mountAll([
    ...folders.map((folder) => ({ source: prefix + folder, target: folder })),
    ...shared.map((path) => ({ source: path, target: path })),
  ]);
  return describeMounted('mounted copy', folders, cleanup.use(mounts), cleanup);
}

/**
 * Programs rename uploads from their temporary folder into the project, which fails across mounts. So they get a temporary folder
 * in the mounted project. A link gives it a short path, because that of a Unix socket may have only 107 bytes.
 */
function describeMounted(kind: Opened['kind'], folders: string[], mounts: Mounts, cleanup: AsyncDisposableStack): Opened {
  const root = known(folders[0], 'a project has a folder');
  const inProject = join(root, basename(mkdtempSync(mounts.reach(join(root, '.windtunnel-tmp-')))));
  const link = join(cleanup.adopt(makeScratchFolder(mkdtempSync(join(tmpdir(), 'windtunnel-'))), removeScratchFolder), 'tmp');
  symlinkSync(inProject, link);
  return { kind, folders, variables: { TMPDIR: link }, enter: mounts.enter, reach: mounts.reach, rewrite: (text) => text };
}
