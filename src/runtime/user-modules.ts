// Loads users' modules the same way on every Node version. Node alone has no enums or parameter
// properties, keeps imports of types that lack the word `type`, and does not find ./sort.ts as
// ./sort.js. Imports stay imports, because compiled to CommonJS they would slow down benchmarks.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { createRequire, findPackageJSON, type LoadFnOutput, registerHooks } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as Tsconfig from 'get-tsconfig';
import { decodeSavedText, encodingOf, readSavedTextSync } from './saved-text.ts';
import { compileTypeScript, isCommonJs } from './typescript.ts';

/** Windtunnel's own modules, in the sources and as built. Node loads these without help. */
const OURS = new URL('..', import.meta.url).href;
export const OUR_FOLDER = fileURLToPath(OURS);

const TYPESCRIPT = /\.[cm]?ts$/;

/** File extensions that an import may leave out, as with bundlers and older settings of tsc. */
const ENDINGS = ['.ts', '.mts', '.cts', '.tsx', '.js', '.mjs', '.cjs', '/index.ts', '/index.js'];

const NOT_FOUND = new Set(['ERR_MODULE_NOT_FOUND', 'MODULE_NOT_FOUND', 'ERR_UNSUPPORTED_DIR_IMPORT']);

let isHooked = false;
const loaded = new Set<string>();
const aliases = new Map<string, Readonly<Record<string, string>>>();

/** Paths of all users' modules that this process has loaded, without those in node_modules. */
export function loadedUserModules(): readonly string[] {
  return [...loaded];
}

/** Files that were found through a tsconfig.json, by the importer's folder and the specifier. */
export function usedAliases(): ReadonlyMap<string, Readonly<Record<string, string>>> {
  return aliases;
}

/** Imports a module in any format, without JSX and decorators. Rejects with what it throws. */
export function importUserModule(path: string): Promise<{ readonly default?: unknown }> {
  if (!isHooked) {
    isHooked = true;
    registerHooks({ resolve, load });
  }
  return import(pathToFileURL(path).href) as Promise<{ readonly default?: unknown }>;
}

type Hooks = Required<Parameters<typeof registerHooks>[0]>;

const resolve: Hooks['resolve'] = (specifier, context, next) => {
  const parent = context.parentURL;
  if (parent === undefined || !isOfUser(parent)) return next(specifier, context);
  const source = isPath(specifier) && TYPESCRIPT.test(parent) ? sourceOf(pathFrom(specifier, parent)) : undefined;
  const take = (path: string) => next(context.conditions.includes('require') ? path : pathToFileURL(path).href, context);
  if (source !== undefined) return take(source);
  try {
    return next(specifier, context);
  } catch (error) {
    if (!NOT_FOUND.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
    const paths = isPath(specifier)
      ? [pathFrom(specifier, parent)]
      : [...aliased(specifier, fileURLToPath(parent)), ...ownExport(specifier)];
    const found = paths.flatMap((path) => [path, sourceOf(path) ?? path, ...ENDINGS.map((ending) => path + ending)]).find(isFile);
    if (found === undefined) throw error;
    if (!isPath(specifier) && isOfUser(pathToFileURL(found).href)) {
      const folder = dirname(fileURLToPath(parent));
      aliases.set(folder, { ...aliases.get(folder), [specifier]: found });
    }
    return take(found);
  }
};

const load: Hooks['load'] = (url, context, next) => {
  const path = url.startsWith('file:') ? fileURLToPath(url) : '';
  if (!isOfUser(url)) return next(url, context);
  loaded.add(path);
  if (!TYPESCRIPT.test(path)) return loadJavaScript(path, context.format) ?? next(url, context);
  const isModule = context.format === 'module-typescript';
  const { code, format } = compileTypeScript(readSavedTextSync(path), path, isModule);
  return { format, source: code, shortCircuit: true };
};

/** Decodes a module in UTF-16. Undefined for all others, which Node reads itself. */
function loadJavaScript(path: string, format: string | null | undefined): LoadFnOutput | undefined {
  if (!/\.([cm]?js|json)$/.test(path) || !isFile(path)) return undefined;
  const bytes = readFileSync(path);
  if (encodingOf(bytes) === 'utf-8') return undefined;
  const source = decodeSavedText(bytes);
  return { format: format ?? (isCommonJs(source) ? 'commonjs' : 'module'), source, shortCircuit: true };
}

function isOfUser(url: string): boolean {
  return url.startsWith('file:') && !url.includes('/node_modules/') && !url.startsWith(OURS);
}

function isPath(specifier: string): boolean {
  return /^(\.{0,2}\/|\.{1,2}$|file:)/.test(specifier);
}

function pathFrom(specifier: string, parent: string): string {
  return fileURLToPath(new URL(specifier, parent));
}

/** Returns the TypeScript source of ./x.js. It wins, because the output may be outdated. */
function sourceOf(path: string): string | undefined {
  const source = path.replace(/\.([cm]?)js$/, '.$1ts');
  return source !== path && isFile(source) ? source : undefined;
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

/** Finds Windtunnel's own modules for projects that have not installed it. */
function ownExport(specifier: string): readonly string[] {
  const [, subpath] = /^@windtunnel\/harness(\/.+)$/.exec(specifier) ?? [];
  if (subpath === undefined) return [];
  const manifest = findPackageJSON(import.meta.url);
  if (manifest === undefined) return [];
  const { exports } = JSON.parse(readFileSync(manifest, 'utf8')) as { exports: Readonly<Record<string, Record<string, string>>> };
  const { source = '', default: built = '' } = exports[`.${subpath}`] ?? {};
  return [source, built].map((path) => join(dirname(manifest), path));
}

/** Applies `paths` and `baseUrl` of the nearest tsconfig.json. */
function aliased(specifier: string, importer: string): readonly string[] {
  // Loaded late, because few projects need it.
  const { getTsconfig, createPathsMatcher } = createRequire(import.meta.url)('get-tsconfig') as typeof Tsconfig;
  const config = getTsconfig(importer, 'tsconfig.json', new SavedTexts());
  return (config && createPathsMatcher(config)?.(specifier)) ?? [];
}

/** A cache for get-tsconfig that answers its reads of files. It knows only UTF-8; tsc knows more. */
class SavedTexts extends Map<string, unknown> {
  override get(key: string): unknown {
    const [, path] = /^readFileSync:(.+):utf8$/s.exec(key) ?? [];
    return path === undefined ? super.get(key) : readSavedTextSync(path);
  }
}
