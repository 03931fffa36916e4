// Gives the programs of a sandbox their own version of all files, by the best means that the machine has.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isWithin } from '../../../runtime/real-path.ts';
import { FileView, type FileViewOptions, NoOverlayError } from './files/file-view.ts';
import { isFolder } from './files/layers.ts';
import { isOwn } from './files/mount-layers.ts';
import type { MovedPaths } from './files/moved-paths.ts';
import { ProjectCopy, type ProjectCopyOptions } from './files/project-copy.ts';
import {
  dropCovered,
  isVirtualEnvironment,
  listLinkedPaths,
  listPythonEnvironments,
  listSharedPaths,
} from './files/project-folders.ts';
import { findMountProblem, type SandboxChoices } from './machine-support.ts';

export interface ProjectFilesOptions extends Omit<FileViewOptions, 'copy'>, Pick<ProjectCopyOptions, 'onStep'> {
  readonly means?: SandboxChoices['files'];
}

export interface ProjectFiles {
  /** A 'moved copy' has another path than the project, so the originals can still be reached. */
  readonly kind: 'overlay' | 'mounted copy' | 'moved copy' | 'shared';
  /** The folders that the copy or the overlay stands in for. */
  readonly folders: readonly string[];
  /** Undefined if the programs get no namespace at all. */
  readonly view: FileView | undefined;
  readonly moved?: MovedPaths | undefined;
  /** Why writes outside those folders may last. */
  readonly gap?: string | undefined;
}

/** @throws NoOverlayError if `means` is 'overlay' and there is none; otherwise like `ProjectCopy.take` and `FileView.open` */
export async function openProjectFiles(options: ProjectFilesOptions, cleanup: AsyncDisposableStack): Promise<ProjectFiles> {
  const { means, project } = options;
  const problem = findMountProblem();
  if (means === 'shared') return { kind: 'shared', folders: [], view: await openUncovered(options, cleanup) };
  if (problem !== undefined && means === 'overlay') throw new NoOverlayError(problem);
  if (problem === undefined && (means === 'overlay' || (means === undefined && project.every(isOwn))))
    try {
      const view = cleanup.use(await FileView.open(options));
      return { kind: 'overlay', folders: project, view, gap: view.gap };
    } catch (error) {
      if (!(error instanceof NoOverlayError) || means === 'overlay') throw error;
    }
  return await useCopy(options, problem, cleanup);
}

async function useCopy(
  options: ProjectFilesOptions,
  problem: string | undefined,
  cleanup: AsyncDisposableStack,
): Promise<ProjectFiles> {
  const { project, kept } = options;
  if (project.length === 0) return { kind: 'shared', folders: [], view: await openUncovered(options, cleanup), gap: problem };
  const isMounted = problem === undefined;
  // An environment of conda has its path in its binaries, and may have all other environments in it.
  const environments = listPythonEnvironments().filter(isVirtualEnvironment);
  const take = async (linked: readonly string[]): Promise<{ folders: string[]; copy: ProjectCopy }> => {
    const folders = dropCovered([...project, ...linked, ...environments]);
    // Git's objects are large, and are never rewritten.
    const objects = folders.map((folder) => join(folder, '.git', 'objects')).filter((path) => existsSync(path));
    const shared = listSharedPaths(folders, [...kept, ...objects]);
    return { folders, copy: cleanup.use(await ProjectCopy.take({ ...options, folders, shared, isMounted })) };
  };
  const isCopied = (path: string): boolean => (!isMounted || isFolder(path)) && !kept.some((each) => isWithin(each, path));
  const listLinked = (maxDepth: number): string[] => project.flatMap((root) => listLinkedPaths(root, maxDepth)).filter(isCopied);
  const { folders, copy } = await take(listLinked(Infinity)).catch((error: unknown) => {
    // A link far down in a project may lead to a large store of data.
    if (!(error instanceof RangeError)) throw error;
    return take(listLinked(0));
  });
  const { prefix, moved } = copy;
  if (!isMounted) return { kind: 'moved copy', folders, moved, view: await openUncovered(options, cleanup), gap: problem };
  const view = cleanup.use(await FileView.open({ ...options, copy: { prefix, folders } }));
  return { kind: 'mounted copy', folders, view, gap: view.gap };
}

/** A private network needs namespaces even if no file is covered. */
async function openUncovered(options: ProjectFilesOptions, cleanup: AsyncDisposableStack): Promise<FileView | undefined> {
  if (!options.namespaces.includes('--net')) return undefined;
  return cleanup.use(await FileView.open({ ...options, covered: [] }));
}
