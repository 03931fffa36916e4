// Copies the files and folders that containers may write to, so that the originals stay unchanged. If the engine does not see
// this machine's files, read-only mounts are copied too.

import { existsSync, lstatSync, mkdirSync, readdirSync, type Stats, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { runProgram } from '../../../runtime/program.ts';
import { realPath } from '../../../runtime/real-path.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { LaunchError } from '../running-system.ts';
import type { EngineFiles } from './engine-files.ts';

export interface HostMount {
  /** Absolute path on this machine. */
  readonly source: string;
  readonly isReadOnly: boolean;
}

/** Largest mount that is copied, in bytes and in files. */
const MAX_BYTES = 2 ** 31;
const MAX_FILES = 500_000;
/** Matches kernel interfaces and the sockets of running programs. Copying them would be useless. */
const NOT_DATA = /^\/(proc|sys|dev(?!\/shm\/)|run(?!\/media\/)|var\/run)(\/|$)/;

export class MountCopies {
  /** The folder of the copies. Only this user can enter it. */
  readonly folder: string = makeTemporaryFolder('mounts');
  /** Paths on the engine's machine, by the real path of the original. */
  readonly #copies = new Map<string, string>();
  #copying: Promise<void> = Promise.resolve();
  readonly #engine: EngineFiles;
  #isFolderSeen: Promise<boolean> | undefined;

  /** Real paths of the read-only folders that are mounted without a copy. */
  readonly #originals = new Set<string>();
  readonly #written = new Set<string>();
  readonly #onNote: (note: string) => void;
  readonly #noted = new Set<string>();

  /** @param onNote receives a note for each mount that cannot show what a container writes below it. Default: standard error. */
  constructor(engine: EngineFiles, onNote = (note: string): void => void process.stderr.write(`windtunnel: ${note}\n`)) {
    this.#engine = engine;
    this.#onNote = onNote;
  }

  /**
   * Copies the mounts that a container could change or that the Docker engine's machine lacks (see `#needsCopy`). Mounts
   * with the same source share a copy, and so do a folder and the mounts below it.
   * @throws LaunchError
   */
  add(mounts: readonly HostMount[]): Promise<void> {
    return (this.#copying = this.#copying.then(async () => {
      const needs = await Promise.all(mounts.map((mount) => this.#needsCopy(mount)));
      const copied = mounts.filter((_, at) => needs[at]).map((mount) => ({ ...mount, source: realPath(mount.source) }));
      const kept = mounts
        .filter(({ source }, at) => !needs[at] && existsSync(source) && isData(source))
        .map(({ source }) => realPath(source));
      // A folder that is only read needs a copy too if a container writes below it. Otherwise the reader would not see those writes.
      const around = kept.filter(
        (folder) =>
          !isBelow(realPath(this.folder), folder) &&
          copied.some(({ source, isReadOnly }) => !isReadOnly && (source === folder || isBelow(source, folder))) &&
          whyNotCopyable(folder) === undefined,
      );
      const all = [...copied, ...around.map((source) => ({ source, isReadOnly: true }))];
      for (const mount of all.toSorted((a, b) => a.source.length - b.source.length)) await this.#copy(mount);
      for (const folder of kept) if (this.#copyOf(folder) === undefined && folder !== '/') this.#originals.add(folder);
      this.#noteSplitMounts(mounts);
    }));
  }

  /** Returns the path to mount in place of `source`: its copy, a part of a copy, or else `source` itself. */
  placeOf(source: string): string {
    return this.#copyOf(realPath(source)) ?? source;
  }

  /**
   * Removes the copies. Call this when no container uses them. Resolves with an error message if that failed.
   * @param images images to try for a container that deletes, as root, the files that other users own
   */
  async remove(engine: ContainerRuntimeClient, images: readonly string[]): Promise<string | undefined> {
    await this.#copying.catch(() => {});
    const remove = () => rm(this.folder, { recursive: true, force: true }).then(() => undefined, errorMessage);
    let problem = await remove();
    for (const image of images) {
      if (problem === undefined) break;
      await this.#removeAsRoot(engine, image).catch(() => {});
      problem = await remove();
    }
    return problem && `the copies in ${this.folder} could not be removed: ${problem}`;
  }

  async #removeAsRoot({ container: { dockerode } }: ContainerRuntimeClient, image: string): Promise<void> {
    const container = await dockerode.createContainer({
      Image: image,
      User: '0',
      Entrypoint: ['rm', '-rf', '/windtunnel/copies'],
      HostConfig: { Binds: [`${this.folder}:/windtunnel`], NetworkMode: 'none' },
    });
    try {
      await container.start();
      await container.wait();
    } finally {
      await container.remove({ force: true, v: true });
    }
  }

  /**
   * Whether a mount needs a copy. A source that does not exist gets a stand-in copy too, because the engine would otherwise
   * create an empty folder at the original path.
   * @throws LaunchError
   */
  async #needsCopy({ source, isReadOnly }: HostMount): Promise<boolean> {
    const [isHere, isThere] = [existsSync(source), await this.#engine.has(source)];
    if (!isHere) {
      if (!isThere || isReadOnly || NOT_DATA.test(source)) return !isThere;
      throw new LaunchError(
        `a container may write to ${source}, which only the Docker engine's machine has, so the run cannot copy it. Mount it read-only (:ro), or mount a volume instead`,
      );
    }
    if (isData(source)) {
      if (!isReadOnly || !isThere) return true;
      // If the engine is on another machine, the same path there may hold other files. So copy the mount, unless it is too large.
      return !(await this.#seesFolder()) && whyTooLarge(realPath(source)) === undefined;
    }
    if (isThere) return false;
    throw new LaunchError(
      `a container mounts ${source}, which the Docker engine's machine does not have. Sockets, devices and what is in /run cannot be sent there: remove the mount, or use an engine on this machine`,
    );
  }

  /** Tells the user about folders that were mounted or copied apart from a place below them to which a container writes. */
  #noteSplitMounts(added: readonly HostMount[]): void {
    for (const { source, isReadOnly } of added) if (!isReadOnly) this.#written.add(realPath(source));
    for (const inner of [...this.#copies.keys()].filter((path) => this.#written.has(path)))
      for (const outer of [...this.#originals, ...this.#copies.keys()].filter(
        (folder) => isBelow(inner, folder) || (folder === inner && this.#originals.has(folder)),
      )) {
        const note = `a container that mounts ${outer} does not see what another one writes to ${inner}, because the run has a separate copy of that. If it must, let both mount the same path, or a volume`;
        if (!this.#noted.has(note)) this.#onNote(note);
        this.#noted.add(note);
      }
  }

  #seesFolder(): Promise<boolean> {
    return (this.#isFolderSeen ??= this.#engine.mayBeOurs().then((may) => may && this.#engine.has(this.folder)));
  }

  #copyOf(path: string): string | undefined {
    const found = [...this.#copies].find(([original]) => path === original || path.startsWith(`${original}/`));
    return found && join(found[1], relative(found[0], path));
  }

  async #copy({ source, isReadOnly }: HostMount): Promise<void> {
    if (this.#copyOf(source) !== undefined) return;
    let copy = join(this.folder, 'copies', String(this.#copies.size));
    try {
      if (hasForeignFiles(source) && (await this.#seesFolder())) {
        this.#copies.set(source, await this.#engine.copy(source, basename(copy), MAX_BYTES));
        return;
      }
      mkdirSync(dirname(copy), { recursive: true });
      if (existsSync(source)) {
        const problem = whyTooLarge(source);
        if (problem !== undefined) throw new RangeError(problem);
        // Unlike `fs.cp`, `cp -a` keeps file owners if it has the permission. That matters because databases check who owns their
        // files.
        await runProgram(['cp', '-a', source, copy]);
      } else mkdirSync(copy);
      if (!(await this.#seesFolder())) copy = await this.#engine.send(dirname(copy), basename(copy));
    } catch (error) {
      const reason = errorMessage(error).trim().split('\n').slice(0, 3).join(' ');
      const [why, remedy] = isReadOnly
        ? [`the Docker engine does not see ${source}`, 'Put it into the image']
        : [`a container may write to ${source}`, 'Mount it read-only (:ro)'];
      throw new LaunchError(
        `${why}, so the run needs a copy, and cannot make one: ${reason}. ${remedy}, or mount a volume instead`,
        {
          cause: error,
        },
      );
    }
    this.#copies.set(source, copy);
  }
}

function isBelow(path: string, folder: string): boolean {
  return path.startsWith(folder === '/' ? folder : `${folder}/`) && path !== folder;
}

function whyNotCopyable(folder: string): string | undefined {
  try {
    return whyTooLarge(folder);
  } catch (error) {
    return errorMessage(error);
  }
}

export function isData(path: string): boolean {
  const facts = statSync(path);
  return !NOT_DATA.test(path) && (facts.isFile() || facts.isDirectory());
}

/**
 * Whether this user cannot make a true copy, because files belong to another one, such as the user of a database's container.
 * Only root can read all files, and keep their owners.
 */
function hasForeignFiles(source: string): boolean {
  const user = process.getuid?.() ?? 0;
  if (user === 0) return false;
  let files = 0;
  for (const { uid } of walk(source)) {
    if (uid !== user) return true;
    if (++files > MAX_FILES) break;
  }
  return false;
}

function whyTooLarge(source: string): string | undefined {
  let [bytes, files] = [0, 0];
  for (const { size } of walk(source)) {
    if ((bytes += size) > MAX_BYTES) return `the mount is larger than ${MAX_BYTES / 2 ** 30} GiB`;
    if (++files > MAX_FILES) return `the mount has more than ${MAX_FILES} files`;
  }
  return undefined;
}

/** Yields a folder before it is read, so that the caller can stop at one that it may not read. */
function* walk(source: string): Generator<Stats> {
  const paths = [source];
  for (const path of paths) {
    const facts = lstatSync(path, { throwIfNoEntry: false });
    if (facts === undefined) continue;
    yield facts;
    if (facts.isDirectory()) for (const name of readdirSync(path)) paths.push(join(path, name));
  }
}
