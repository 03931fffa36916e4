// A temporary project with files of benchmarks.

import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { Microbenchmark } from '../../../result/schema.ts';
import { measureProject } from '../project.ts';

type Outcome = Pick<Microbenchmark, 'id' | 'error' | 'nanoseconds'> & { readonly status: string };

export class Project implements Disposable {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), 'windtunnel-project-')));

  constructor(files: Readonly<Record<string, string>> = {}) {
    this.write({ 'package.json': '{ "type": "module" }', ...files });
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder, path)), { recursive: true });
      writeFileSync(join(this.folder, path), text);
    }
  }

  /** Empty if the file is missing. */
  read(path: string): string {
    return existsSync(join(this.folder, path)) ? readFileSync(join(this.folder, path), 'utf8') : '';
  }

  /** Installs a package that Windtunnel has. */
  link(name: string): void {
    mkdirSync(join(this.folder, 'node_modules'), { recursive: true });
    symlinkSync(resolve(import.meta.dirname, '../../../../../node_modules', name), join(this.folder, 'node_modules', name));
  }

  /** Files that were not run come last. */
  async measure(filter = '', timeBudgetMs = 10): Promise<Outcome[]> {
    const options = { timeBudgetMs, patterns: undefined, filter, signal: new AbortController().signal };
    const { results, skipped } = await measureProject(this.folder, options);
    return [...results, ...skipped.map(({ file, reason }) => ({ id: file, status: 'skipped', error: reason }))];
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Such as 'a/b: ok', or 'a/b: failed: the reason'. A benchmark that does little may count as idle. */
export function outcomesOf(results: readonly Outcome[]): string[] {
  return results.map(({ id, status, error }) =>
    status === 'ok' || status === 'idle' ? `${id}: ok` : `${id}: ${status}: ${error}`,
  );
}
