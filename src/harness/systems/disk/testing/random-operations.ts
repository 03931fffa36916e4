// Seeded file operations, and what may be left of them after a power failure.

import { deepStrictEqual, ok } from 'node:assert';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { Random } from '../../../../runtime/random.ts';
import type { DiskModel } from '../vocabulary.ts';

export type Operation =
  | { kind: 'write'; path: string; position: number | 'end'; length: number; value: number }
  | { kind: 'truncate'; path: string; size: number }
  | { kind: 'rename' | 'link'; path: string; to: string }
  | { kind: 'fsync' | 'unlink' | 'mkdir' | 'rmdir' | 'symlink' | 'syncFolder'; path: string };

const FOLDERS = ['d', 'e', 'd/d'];
const FILES = ['a', 'b', 'c', 'ü', 'd/a', 'd/b', 'e/a', 'd/d/a'];

export function drawOperation(random: Random): Operation {
  const [path, to, folder] = [random.pick(FILES), random.pick(FILES), random.pick(FOLDERS)];
  // Places around the edges of sectors and pages matter most.
  const place = () => Math.max(0, random.pick([512, 4096]) * random.integer(0, 3) + random.pick([-1, 0, 0, 1, 77]));
  const write = (position: number | 'end') =>
    ({ kind: 'write', path, position, length: place() + 1, value: random.integer(1, 255) }) as const;
  return random.pick<Operation>([
    write('end'),
    write('end'),
    write('end'),
    write(place()),
    write(place()),
    write(place()),
    { kind: 'fsync', path },
    { kind: 'fsync', path },
    { kind: 'truncate', path, size: place() },
    { kind: 'rename', path, to },
    { kind: random.pick(['link', 'unlink']), path, to },
    { kind: random.pick(['mkdir', 'mkdir', 'rmdir']), path: folder },
    random.pick<Operation>([
      { kind: 'rename', path: folder, to: random.pick(['d', 'e']) },
      { kind: random.pick(['symlink', 'unlink']), path: random.pick(['s', 'd/s']) },
      { kind: 'syncFolder', path: '.' },
    ]),
  ]);
}

/** Returns the code of the error, if there is one. */
export function applyToFolder(folder: string, operation: Operation): string | undefined {
  const path = join(folder, operation.path);
  const opened = (flags: number, use: (fd: number) => void) => {
    const fd = fs.openSync(path, flags);
    use(fd);
    fs.closeSync(fd);
  };
  try {
    if (operation.kind === 'write')
      opened(fs.constants.O_CREAT | fs.constants.O_WRONLY, (fd) => {
        const { position, length, value } = operation;
        fs.writeSync(fd, Buffer.alloc(length, value), 0, length, position === 'end' ? fs.fstatSync(fd).size : position);
      });
    else if (operation.kind === 'truncate') fs.truncateSync(path, operation.size);
    else if (operation.kind === 'rename') fs.renameSync(path, join(folder, operation.to));
    else if (operation.kind === 'link') fs.linkSync(path, join(folder, operation.to));
    else if (operation.kind === 'unlink') fs.unlinkSync(path);
    else if (operation.kind === 'mkdir') fs.mkdirSync(path);
    else if (operation.kind === 'rmdir') fs.rmdirSync(path);
    else if (operation.kind === 'symlink') fs.symlinkSync('nowhere', path);
    else opened(fs.constants.O_RDONLY, fs.fsyncSync);
    return undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  }
}

/** For each path, a file's content, or what else is there. */
export function contentsOf(folder: string): Map<string, Buffer | string> {
  const read = (path: string) => {
    const stats = fs.lstatSync(path);
    return stats.isFile() ? fs.readFileSync(path) : stats.isDirectory() ? 'folder' : `link to ${fs.readlinkSync(path)}`;
  };
  const paths = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
  return new Map(paths.map((path) => [path, read(join(folder, path))]));
}

/** Does the same in a plain folder, and remembers each content that a file had since its last fsync. */
export class Witness {
  readonly folder: string;
  /** By inode number. The files stay open, so that no number is used twice. */
  readonly #files = new Map<number, { fd: number; versions: Buffer[] }>();
  #syncedNames = new Map<string, Buffer[] | string>();

  constructor(folder: string) {
    this.folder = folder;
    fs.mkdirSync(folder);
  }

  apply(operation: Operation): string | undefined {
    const isSync = operation.kind === 'fsync' || operation.kind === 'syncFolder';
    const path = join(this.folder, operation.path);
    // Real fsyncs would only take time.
    const code = isSync ? (fs.existsSync(path) ? undefined : 'ENOENT') : applyToFolder(this.folder, operation);
    if (code !== undefined) return code;
    if (operation.kind === 'syncFolder') this.#syncedNames = this.#names();
    if (!['write', 'truncate', 'fsync'].includes(operation.kind)) return undefined;
    const { ino } = fs.statSync(path);
    const file = this.#files.get(ino) ?? { fd: fs.openSync(path, 'r'), versions: [Buffer.alloc(0)] };
    this.#files.set(ino, file);
    if (isSync) file.versions.length = 0;
    file.versions.push(fs.readFileSync(path));
    return undefined;
  }

  /** Throws unless every synced byte is there, and no byte that was never written. */
  checkSurvivors(survivors: Map<string, Buffer | string>, model: DiskModel): void {
    const names = model === 'strict' ? this.#syncedNames : this.#names();
    deepStrictEqual([...survivors.keys()], [...names.keys()]);
    for (const [path, versions] of names) {
      const left = survivors.get(path);
      if (typeof versions === 'string') deepStrictEqual(left, versions);
      else {
        ok(left instanceof Buffer, `${path} is no file`);
        const sizes = versions.map(({ length }) => length);
        ok(
          left.length >= Math.min(...sizes) && left.length <= Math.max(...sizes),
          `${path} has ${left.length} bytes, not ${sizes.join()}`,
        );
        if (versions.some((version) => version.equals(left))) continue;
        const wrong = left.findIndex((byte, at) => !versions.some((version) => (version[at] ?? 0) === byte));
        ok(wrong === -1, `${path} has a byte at ${wrong} that it never had since its last fsync`);
      }
    }
    for (const { fd } of this.#files.values()) fs.closeSync(fd);
  }

  #names(): Map<string, Buffer[] | string> {
    const versionsOf = (path: string) => this.#files.get(fs.statSync(join(this.folder, path)).ino)?.versions ?? [];
    return new Map(
      [...contentsOf(this.folder)].map(([path, what]) => [path, typeof what === 'string' ? what : versionsOf(path)]),
    );
  }
}
