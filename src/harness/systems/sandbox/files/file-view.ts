// A mount namespace in which programs use the usual paths, and cannot change the originals.

import { chmodSync, cpSync, existsSync, lstatSync, mkdirSync, readdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { SOURCE_FOLDER } from '../../../../runtime/package-files.ts';
import { isWithin, realPath } from '../../../../runtime/real-path.ts';
import { quoteShellWord } from '../../../../runtime/shell-word.ts';
import { Holder, HolderError, type HolderOptions } from '../holder.ts';
import { addToCache, listCaches } from './caches.ts';
import { findLayer, isFolder, type Layer, planLayers, sortLayers } from './layers.ts';
import { isRootOfMachine, mountLayers } from './mount-layers.ts';
import { readMounts } from './mount-table.ts';
import { listNearSockets } from './near-folders.ts';
import { makeScratchFolder, removeScratchFolder } from './scratch-folder.ts';

export interface FileViewOptions extends HolderOptions {
  /** The folders whose writes are private: '/', or some others. All paths are real ones. */
  readonly covered: readonly string[];
  /** The files, folders and Unix sockets in those that stay the real ones. */
  readonly kept: readonly string[];
  /** Whether the Unix sockets outside the covered folders are hidden too, as far as they can be found. */
  readonly hidesSockets: boolean;
  /** The user's folders, with the one in which the programs start first. */
  readonly project: readonly string[];
  /** Copies that stand in for some folders. Each is at `prefix`, followed by its whole path. */
  readonly copy?: { readonly prefix: string; readonly folders: readonly string[] } | undefined;
}

/** The outermost file or folder that programs have added, changed or removed. */
export interface FileChange {
  readonly path: string;
  /** The path at which this process finds the private version. Undefined if it was removed. */
  readonly written: string | undefined;
}

/** The kernel has refused an overlay of the project. The message has only the reason. */
export class NoOverlayError extends HolderError {}

const OWN_TEMPORARY = 'windtunnel-tmp';

/** For each folder that has refused an overlay in this process, the reason. */
const refusals = new Map<string, string>();

/** Disposing discards all private writes. End the programs first. */
export class FileView implements AsyncDisposable {
  readonly holder: Holder;
  /** Why some of the user's folders are not covered, although they should be. */
  readonly gap: string | undefined;
  readonly #options: FileViewOptions;
  readonly #scratch = makeScratchFolder();
  readonly #base: string;
  readonly #layers: readonly Layer[];
  #uppers: ReadonlyMap<string, string> = new Map();

  private constructor(options: FileViewOptions) {
    this.#options = options;
    this.holder = new Holder(options);
    this.#base = options.copy?.prefix ?? join(this.#scratch, 'base');
    const { layers, gap } = replaceRefused(this.#plan(), this.#needed);
    const isExposed = gap !== undefined || !options.covered.includes('/');
    const sockets = options.hidesSockets && isExposed ? listNearSockets(options.project) : [];
    const hidden = sockets.filter((path) => !options.kept.some((kept) => isWithin(kept, path)));
    this.#layers = sortLayers([...dropNeedless(layers), ...hidden.map((target): Layer => ({ kind: 'no socket', target }))]);
    this.gap = gap;
  }

  /** @throws NoOverlayError, HolderError, or the signal's reason */
  static async open(options: FileViewOptions): Promise<FileView> {
    await using cleanup = new AsyncDisposableStack();
    const view = cleanup.use(new FileView(options));
    const exposed = options.project.find((folder) => findLayer(view.#layers, folder)?.kind === 'real');
    if (exposed !== undefined && view.gap !== undefined) throw new NoOverlayError(view.gap);
    const { uppers, refused, reason } = await mountLayers(view.#layers, view.holder, {
      scratch: view.#scratch,
      base: view.#base,
      needed: view.#needed,
    });
    for (const target of refused) refusals.set(target, reason);
    if (refused.length > 0) return await FileView.open(options);
    view.#uppers = uppers;
    cleanup.move();
    return view;
  }

  /**
   * Programs rename uploads from their temporary folder into the project, which fails across mounts. Where that works outside the
   * sandbox, but the two are different layers, this makes a temporary folder beside the project, and returns it.
   */
  makeTemporaryBeside(project: string): string | undefined {
    const temporary = realPath(tmpdir());
    const layer = findLayer(this.#layers, project);
    if (layer === findLayer(this.#layers, temporary) || statSync(project).dev !== statSync(temporary).dev) return undefined;
    // A copy is on one mount with the split folders above it.
    const top = layer?.kind === 'copy' ? '/' : layer?.target;
    if (top === undefined || top === project || layer?.kind === 'real') return undefined;
    const folder = join(top, OWN_TEMPORARY);
    mkdirSync(this.holder.reach(folder), { recursive: true });
    chmodSync(this.holder.reach(folder), 0o1777);
    return folder;
  }

  /**
   * Returns a short path for a temporary folder, because that of a Unix socket may have only 107 bytes. Returns undefined if the
   * machine's temporary folder is not private, and so takes no link.
   */
  linkTemporary(folder: string): string | undefined {
    const link = join(realPath(tmpdir()), OWN_TEMPORARY);
    if (!this.#isPrivate(link)) return undefined;
    symlinkSync(folder, this.holder.reach(link));
    return link;
  }

  /** Lets the writes to a folder last that was made after this view. @throws HolderError */
  async keep(folder: string): Promise<void> {
    if (!this.#isPrivate(folder)) return;
    mkdirSync(this.holder.reach(folder), { recursive: true });
    // The holder's root is still the machine's, and its working directory is the root of this view.
    await this.holder.run(`mount -nc --bind ${quoteShellWord(folder)} ${quoteShellWord(`.${folder}`)}`);
  }

  /** Returns the changes outside the caches. */
  listChanges(): FileChange[] {
    const caches = listCaches();
    return this.#listChangesIn('/', (path) => caches.includes(path) || basename(path) === OWN_TEMPORARY);
  }

  /** Repeats the changes of another view, as far as they are private here. One that cannot be repeated is left out. */
  inherit(changes: readonly FileChange[]): void {
    for (const { path, written } of changes) {
      const hasLayerBelow = this.#layers.some(({ target }) => isWithin(path, target));
      if (!this.#isPrivate(path) || hasLayerBelow) continue;
      const own = this.holder.reach(path);
      attempt(() => {
        rmSync(own, { recursive: true, force: true });
        if (written !== undefined)
          cpSync(written, own, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true, filter: isPlainFile });
      });
    }
  }

  /** Adds the new entries of the private caches to the real ones. The project and the temporary folder may lie in a cache. */
  saveCaches(): void {
    const own = [...this.#options.project, realPath(tmpdir())];
    const isOwn = (path: string): boolean => own.includes(path);
    for (const cache of listCaches()) {
      const written = this.#findWritten(cache);
      if (written === undefined || this.#options.project.some((folder) => isWithin(folder, cache))) continue;
      if (!existsSync(cache)) addToCache(written, cache);
      else for (const { path } of this.#listChangesIn(cache, isOwn)) addToCache(this.#findWritten(path) ?? '', path);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.holder[Symbol.asyncDispose]();
    removeScratchFolder(this.#scratch);
  }

  get #needed(): string[] {
    return [...this.#options.project, realPath(tmpdir()), realPath(homedir()), ...this.#options.kept];
  }

  #isPrivate(path: string): boolean {
    return ['overlay', 'split', 'copy'].includes(findLayer(this.#layers, path)?.kind ?? 'real');
  }

  #plan(): Layer[] {
    const { covered, kept, copy } = this.#options;
    const copied = copy?.folders ?? [];
    // A copy leaves out the temporary folder, and Git's objects.
    const leftOut = [realPath(tmpdir()), ...copied.map((folder) => join(folder, '.git', 'objects'))].filter(
      (path) => isFolder(path) && copied.some((folder) => folder !== path && isWithin(folder, path)),
    );
    const planned = planLayers({
      mounts: readMounts(),
      covered: [...covered, ...leftOut],
      copied,
      needed: this.#needed,
      // The gate starts programs of Windtunnel itself in a sandbox.
      read: [SOURCE_FOLDER, process.execPath, process.cwd()].map(realPath),
      areMountsLocked: !isRootOfMachine(),
    });
    return sortLayers([
      ...planned,
      ...kept.filter((path) => existsSync(path)).map((target): Layer => ({ kind: 'real', target })),
      // Through an overlay, its own upper folder gives ELOOP.
      { kind: 'empty', target: this.#scratch },
    ]);
  }

  /** Returns the folder or file that has the writes to `path`, if there are any. */
  #findWritten(path: string): string | undefined {
    const layer = findLayer(this.#layers, path);
    const upper = layer && this.#uppers.get(layer.target);
    const inUpper = layer && upper && join(upper, relative(layer.target, path));
    const written = layer?.kind === 'split' ? join(this.#base, path) : inUpper;
    return written && attempt(() => lstatSync(written)) ? written : undefined;
  }

  #listChangesIn(top: string, skips: (path: string) => boolean): FileChange[] {
    const changes: FileChange[] = [];
    const targets = this.#layers.map(({ target }) => target);
    const visit = (folder: string): void => {
      const written = this.#findWritten(folder);
      const layer = this.#layers.find(({ target }) => target === folder);
      const unchanged = new Set(layer?.kind === 'split' ? layer.entries.map(({ name }) => name) : []);
      for (const entry of (written && attempt(() => readdirSync(written, { withFileTypes: true }))) || []) {
        const path = join(folder, entry.name);
        if (unchanged.has(entry.name) || targets.includes(path) || skips(path)) continue;
        if (entry.isDirectory() && attempt(() => lstatSync(path).isDirectory()) === true) visit(path);
        // An overlay marks a removed file with a character device.
        else changes.push({ path, written: entry.isCharacterDevice() ? undefined : this.holder.reach(path) });
      }
    };
    for (const folder of new Set([top, ...targets.filter((target) => isWithin(top, target) && !skips(target))])) visit(folder);
    return changes;
  }
}

/** A real folder needs no mount inside another real one. Files could not be renamed across that mount. */
function dropNeedless(layers: readonly Layer[]): Layer[] {
  return layers.filter(
    ({ kind, target }) => kind !== 'real' || target === '/' || findLayer(layers, dirname(target))?.kind !== 'real',
  );
}

function isPlainFile(path: string): boolean {
  const stats = lstatSync(path);
  return stats.isFile() || stats.isDirectory() || stats.isSymbolicLink();
}

/**
 * A folder that takes no overlay is read-only, unless programs need it. The upper folders are in the temporary folder, so if that
 * one is refused, this machine has no overlays.
 */
function replaceRefused(planned: readonly Layer[], needed: readonly string[]): { layers: Layer[]; gap: string | undefined } {
  const ofAll = refusals.get(findLayer(planned, realPath(tmpdir()))?.target ?? '');
  let gap: string | undefined;
  const layers = planned.map((layer): Layer => {
    const { kind, target } = layer;
    const reason = ofAll ?? refusals.get(target);
    if (kind !== 'overlay' || reason === undefined) return layer;
    if (ofAll === undefined && !needed.some((path) => isWithin(target, path))) return { kind: 'read-only', target };
    gap = `overlays are refused (${reason})`;
    return { kind: 'real', target };
  });
  return { layers, gap };
}
