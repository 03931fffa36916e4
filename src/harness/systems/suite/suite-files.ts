// Moves files into and out of the private version of the project, in which a test suite runs.

import { copyFileSync, existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';

/** The formats of test reports and their attachments. A database that the tests have changed may have the user's data, and stays out. */
const REPORT = /\.(xml|html?|json|jsonl|ndjson|txt|log|md|csv|tap|trx|info|lcov|out|png|jpe?g|webm|mp4|zip)$/i;
const PAGE_ASSET = /\.(js|css|svg|ttf|woff2?)$/i;
const SKIPPED = /^(\.|node_modules$|site-packages$|__pycache__$)/;
const MAX_KEPT = { files: 5_000, bytes: 200 << 20 };

/** Returns the reports that were written after `sinceMs`, relative to `root`. Links are not followed. */
function listReports(root: string, sinceMs: number, folder = '', isInPage = false): { path: string; bytes: number }[] {
  const entries = (attempt(() => readdirSync(join(root, folder), { withFileTypes: true })) ?? []).filter(
    ({ name }) => !SKIPPED.test(name),
  );
  const listWritten = (format: RegExp) =>
    entries.flatMap((entry) => {
      const path = join(folder, entry.name);
      const stats = entry.isFile() && format.test(path) ? attempt(() => lstatSync(join(root, path))) : undefined;
      return stats !== undefined && stats.mtimeMs >= sinceMs ? { path, bytes: stats.size } : [];
    });
  const reports = listWritten(REPORT);
  const hasPage = isInPage || (folder !== '' && reports.some(({ path }) => path.endsWith('.html')));
  const below = entries
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => listReports(root, sinceMs, join(folder, name), hasPage));
  return [...reports, ...(hasPage ? listWritten(PAGE_ASSET) : []), ...below];
}

/** Copies the reports that the tests have written, the smallest first. @param isOurs tells the run's own results */
export function keepReports(
  root: string,
  sinceMs: number,
  target: string,
  isOurs: (path: string) => boolean,
): { kept: number; left: number } {
  const reports = listReports(root, sinceMs)
    .filter(({ path }) => !isOurs(path))
    .sort((a, b) => a.bytes - b.bytes);
  let totalBytes = 0;
  let kept = 0;
  for (const { path, bytes } of reports.slice(0, MAX_KEPT.files)) {
    totalBytes += bytes;
    if (totalBytes > MAX_KEPT.bytes) break;
    attempt(() => {
      mkdirSync(dirname(join(target, path)), { recursive: true });
      copyFileSync(join(root, path), join(target, path));
      kept++;
    });
  }
  return { kept, left: reports.length - kept };
}

/** See `SuiteOrder`. Disposing of `undo` puts the files back, because with --app-files shared they outlive the run. */
export function replaceFiles(root: string, files: ReadonlyMap<string, string | undefined>, undo: AsyncDisposableStack): void {
  const read = (path: string | undefined) =>
    path !== undefined && existsSync(path) ? { content: readFileSync(path), mode: lstatSync(path).mode } : undefined;
  const write = (path: string, file: ReturnType<typeof read>): void => {
    rmSync(path, { force: true });
    if (file === undefined) return;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, file.content, { mode: file.mode });
  };

  for (const [name, source] of files) {
    if (passesLink(root, name)) continue;
    const path = join(root, name);
    undo.adopt(read(path), (original) => write(path, original));
    write(path, read(source));
  }
}

/** A link may lead out of the private files. */
function passesLink(root: string, path: string): boolean {
  return (
    path !== '.' && (attempt(() => lstatSync(join(root, path)).isSymbolicLink()) === true || passesLink(root, dirname(path)))
  );
}
