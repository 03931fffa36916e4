// Points absolute paths at the copy of a project, where that copy cannot be mounted in the project's place.

import { existsSync, readFileSync, rmSync, type Stats, utimesSync, writeFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { realPath } from '../../../../runtime/real-path.ts';

const MAX_TEXT_BYTES = 256 * 1_024;
/** Folders with too many files to read. */
export const PACKAGE_FOLDER = /\/(node_modules|site-packages|vendor|__pycache__|\.git)(\/|$)/;
/** Files of variables, and those in which installers record paths: scripts, editable installs and Prisma's client. */
const SETTINGS = /\.env(\.[^/]+)?$|\/\.?bin\/[^/]+$|\.(pth|egg-link)$|\/__editable__[^/]+\.py$|\/\.prisma\//;

export class MovedPaths {
  readonly #prefix: string;
  /** The real path for each name of a folder. */
  readonly #folders: ReadonlyMap<string, string>;
  readonly #pattern: RegExp;

  /** @param prefix the copy of each folder is at this path, followed by the folder's whole path */
  constructor(folders: readonly string[], prefix: string) {
    this.#prefix = prefix;
    this.#folders = new Map(folders.flatMap((folder) => listNames(folder).map((name) => [name, folder])));
    const names = [...this.#folders.keys()].map((name) => name.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`));
    this.#pattern = new RegExp(String.raw`(?<![\w.@~})]|\w:/)(?:${names.join('|')})(?![\w.-])`, 'g');
  }

  /** Rewrites a command, a variable or the target of a link. */
  rewrite(text: string): string {
    return this.#replace(text, () => true);
  }

  /** Rewrites the copy of a small text file. */
  rewriteFile(source: string, copy: string, { size, mode, atime, mtimeMs }: Stats): void {
    const isSettings = SETTINGS.test(source);
    if (size > MAX_TEXT_BYTES || (!isSettings && PACKAGE_FOLDER.test(source))) return;
    const text = readFileSync(copy, 'utf8');
    if (text.includes('\0') || text.includes('\uFFFD')) return;
    // In source code, a name such as /app is more often a route than the project.
    const moved = this.#replace(text, (name) => isSettings || name.lastIndexOf('/') > 0);
    if (moved === text) return;
    // The file may be read-only.
    rmSync(copy);
    writeFileSync(copy, moved, { mode });
    utimesSync(copy, atime, mtimeMs / 1_000);
  }

  #replace(text: string, isPath: (name: string) => boolean): string {
    return text.replaceAll(this.#pattern, (name) => (isPath(name) ? `${this.#prefix}${this.#folders.get(name)}` : name));
  }
}

/** Returns the folder's real path, and the paths through symbolic links by which the user's shell and macOS know it. */
function listNames(folder: string): string[] {
  const shell = resolve(process.env['PWD'] ?? '.');
  const others = [resolve(shell, relative(realPath(shell), folder)), folder.replace(/^\/private(?=\/)/, '')];
  return [folder, ...others.filter((name) => existsSync(name) && realPath(name) === folder)];
}
