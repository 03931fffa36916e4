// Finds the file in the user's repository that a service has run. A container has it under another path.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, isAbsolute, join } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { runProgramSync } from '../../../runtime/program.ts';
import { realPath } from '../../../runtime/real-path.ts';
import type { StackFrame } from './samples.ts';

export interface RunFile {
  /** A relative path must be the end of the file's path. Of an absolute path, only the last part must match. */
  readonly path: string;
  /** The size tells files with the same name apart. Default: any size matches. */
  readonly bytes?: number | undefined;
  readonly service: string;
}

const NOT_OWN = /(^|\/)(node_modules|site-packages|vendor|\.git)(\/|$)/;
/** Limit for the search of a folder that is not in a git repository. */
const MAX_ENTRIES = 50_000;
const GIT_TIMEOUT_MS = 10_000;

export class Repository {
  readonly #folder: string;
  readonly #found = new Map<string, string | undefined>();
  readonly #lines = new Map<string, readonly string[]>();
  #listing: { readonly root: string; readonly byName: ReadonlyMap<string, readonly string[]> } | undefined;

  /** @param folder a folder in the repository. Outside git, it counts as the root. Nothing is read before the first look-up */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the path from the root. Undefined if no file matches, or if several match equally well. */
  find(file: RunFile): string | undefined {
    const key = `${file.service}\n${file.path}`;
    if (!this.#found.has(key)) this.#found.set(key, this.#search(file));
    return this.#found.get(key);
  }

  /** Returns the lines of a frame's file. Empty if it is not in the repository. */
  readLines({ file, isInRepository }: StackFrame): readonly string[] {
    if (file === undefined || isInRepository !== true) return [];
    return this.#lines.getOrInsertComputed(
      file,
      () => attempt(() => readFileSync(join(this.#list().root, file), 'utf8').split('\n')) ?? [],
    );
  }

  #search({ path, bytes, service }: RunFile): string | undefined {
    const { root, byName } = this.#list();
    const named = byName.get(basename(path)) ?? [];
    // The copy of a project for an application on the host has a path that ends with the original's.
    const exact = named.find((file) => path === join(root, file)) ?? named.find((file) => path.endsWith(join(root, file)));
    if (exact !== undefined) return exact;
    const parts = path.split('/').reverse();
    const [best, second] = named
      .filter((file) => isAbsolute(path) || `/${file}`.endsWith(`/${path}`))
      .filter((file) => bytes === undefined || attempt(() => statSync(join(root, file)).size) === bytes)
      .map((file) => {
        const own = file.split('/').reverse();
        const common = [...own, '/'].findIndex((part, at) => part !== parts[at]);
        // A folder with the service's name decides only between paths that match equally far.
        return { file, score: 2 * common + Number(own.includes(service)) };
      })
      .sort((a, b) => b.score - a.score);
    return best?.score === second?.score ? undefined : best?.file;
  }

  #list(): { readonly root: string; readonly byName: ReadonlyMap<string, readonly string[]> } {
    if (this.#listing !== undefined) return this.#listing;
    const git = (cwd: string, ...args: string[]): string | undefined =>
      attempt(() => runProgramSync(['git', ...args], { cwd, timeoutMs: GIT_TIMEOUT_MS }));
    const root = git(this.#folder, 'rev-parse', '--show-toplevel')?.trim() ?? realPath(this.#folder);
    const files = git(root, 'ls-files', '-z', '--cached', '--others', '--exclude-standard')?.split('\0') ?? listFiles(root);
    const own = files.filter((file) => !NOT_OWN.test(file));
    return (this.#listing = { root, byName: Map.groupBy(own, (file) => basename(file)) });
  }
}

/** Lists the nearest files first. */
function listFiles(root: string): string[] {
  const [folders, files] = [[''], [] as string[]];
  for (const folder of folders) {
    if (folders.length + files.length > MAX_ENTRIES) break;
    for (const entry of attempt(() => readdirSync(join(root, folder), { withFileTypes: true })) ?? [])
      if (!NOT_OWN.test(entry.name)) (entry.isDirectory() ? folders : files).push(join(folder, entry.name));
  }
  return files;
}
