// Stores the declarations of a release in one small file, and unpacks them for the compiler.
//
//   node test/repository/testing/declarations.ts CHECKOUT releases/COMMIT

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

const ROOT = resolve(import.meta.dirname, '../../..');
const FILE = 'declarations.json.gz';

/** Paths of modules, by their subpaths in the package, such as '/pool'. */
export type EntryPoints = Readonly<Record<string, string>>;

interface Declarations {
  readonly entryPoints: EntryPoints;
  readonly files: Readonly<Record<string, string>>;
}

/** The paths are absolute. */
export function readEntryPoints(checkout: string): EntryPoints {
  const { exports } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as {
    exports: Record<string, { source?: string }>;
  };
  return Object.fromEntries(
    Object.entries(exports).flatMap(([key, { source }]) =>
      source === undefined ? [] : [[key.slice(1), resolve(checkout, source)]],
    ),
  );
}

/** Writes the declarations of the release into `folder`. The paths that it returns are absolute. */
export function unpackDeclarations(release: string, folder: string): EntryPoints {
  const { entryPoints, files } = JSON.parse(gunzipSync(readFileSync(join(release, FILE))).toString()) as Declarations;
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return Object.fromEntries(Object.entries(entryPoints).map(([subpath, path]) => [subpath, join(folder, path)]));
}

/** Keeps only what the entry points import, without comments. The checkout needs its dependencies. */
function storeDeclarations(checkout: string, release: string): void {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-declarations-'));
  const declarationOf = (path: string): string => path.replace(/\.ts$/, '.d.ts');
  const files: Record<string, string> = {};
  const add = (path: string): string => {
    if (path in files) return path;
    const text = (files[path] = readFileSync(join(folder, path), 'utf8'));
    for (const [, imported = ''] of text.matchAll(/(?:from |import\(|import )['"](\.[^'"]+)/g))
      add(declarationOf(join(dirname(path), imported)));
    return path;
  };
  try {
    const flags = [
      '--noEmit',
      'false',
      '--declaration',
      '--emitDeclarationOnly',
      '--removeComments',
      '--noCheck',
      '--rootDir',
      checkout,
      '--outDir',
      folder,
    ];
    execFileSync(join(ROOT, 'node_modules', '.bin', 'tsc'), ['-p', join(checkout, 'tsconfig.build.json'), ...flags], {
      stdio: 'inherit',
    });
    const entries = Object.entries(readEntryPoints(checkout)).map(
      ([subpath, path]) => [subpath, add(declarationOf(path.slice(checkout.length + 1)))] as const,
    );
    const declarations: Declarations = { entryPoints: Object.fromEntries(entries), files };
    writeFileSync(join(release, FILE), gzipSync(JSON.stringify(declarations), { level: 9 }));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

if (import.meta.main) {
  const [checkout, release] = process.argv.slice(2);
  if (checkout === undefined || release === undefined)
    throw new Error('name the checkout of a release, and its folder in releases/');
  storeDeclarations(resolve(checkout), release);
}
