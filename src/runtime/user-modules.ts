// Loads users' modules the same way on every Node version. Node alone has no enums or parameter
// properties, keeps imports of types that lack the word `type`, and does not find ./sort.ts as
// ./sort.js. Imports stay imports, because compiled to CommonJS they would slow down benchmarks.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { createRequire, type LoadFnOutput, type LoadHookSync, registerHooks, type ResolveHookSync } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as Tsconfig from 'get-tsconfig';
import { attempt } from './attempt.ts';
import { exportedFile, SOURCE_URL } from './package-files.ts';
import { decodeSavedText, encodingOf, readSavedTextSync } from './saved-text.ts';
import { compileTypeScript, isCommonJs } from './typescript.ts';

const TYPESCRIPT = /\.[cm]?ts$/;

/** File extensions that an import may leave out, as with bundlers and older settings of tsc. */
const ENDINGS = ['.ts', '.mts', '.cts', '.tsx', '.js', '.mjs', '.cjs', '/index.ts', '/index.js'];

/** Errors after which other paths are tried. Node gives the last two for aliases such as '@config' and '#config'. */
const NOT_FOUND = new Set([
  'ERR_MODULE_NOT_FOUND',
  'MODULE_NOT_FOUND',
  'ERR_UNSUPPORTED_DIR_IMPORT',
  'ERR_INVALID_MODULE_SPECIFIER',
  'ERR_PACKAGE_IMPORT_NOT_DEFINED',
]);

/** Prefix of the specifiers with which `resolveImport` resolves an import on behalf of another module. */
const ON_BEHALF = 'windtunnel-resolve:';

type ImportKind = 'static' | 'dynamic' | 'require';

let isHooked = false;
const loaded = new Set<string>();
const imported = new Map<string, Map<string, ImportKind>>();
/** The specifiers other than paths that any module has imported, also a package. */
const packages = new Set<string>();
const aliases = new Map<string, Readonly<Record<string, string>>>();

/** Paths of all users' modules that this process has loaded, without those in node_modules. */
export function loadedUserModules(): readonly string[] {
  return [...loaded];
}

/** Whether users' modules or their packages have imported a package, or a user's module names it and may import it later. */
export function mayUsePackage(name: string): boolean {
  return packages.has(name) || [...loaded].some((path) => attempt(() => readSavedTextSync(path).includes(name)));
}

/** Returns the specifiers that a user's module has imported or required so far. */
export function specifiersImportedBy(path: string): ReadonlyMap<string, ImportKind> {
  return imported.get(pathToFileURL(path).href) ?? new Map();
}

/** The file that a user's module would get for a specifier, or undefined. Loads nothing. */
export function resolveImport(specifier: string, importer: string, kind: ImportKind): string | undefined {
  hook();
  const question = ON_BEHALF + encodeURIComponent(JSON.stringify([specifier, pathToFileURL(importer).href]));
  const required = kind === 'require' ? attempt(() => createRequire(importer).resolve(specifier)) : undefined;
  const path = required ?? attempt(() => fileURLToPath(import.meta.resolve(question)));
  return path !== undefined && isFile(path) ? path : undefined;
}

/** Whether a file is neither Windtunnel's nor in node_modules. */
export function isUserFile(path: string): boolean {
  return isOfUser(pathToFileURL(path).href);
}

/**
 * Returns the files that were resolved through the path aliases of a tsconfig.json, by the importer's folder and the specifier.
 */
export function usedAliases(): ReadonlyMap<string, Readonly<Record<string, string>>> {
  return aliases;
}

/** Imports a module in any format, without JSX and decorators. Rejects with what the module throws. */
export function importUserModule(path: string): Promise<{ readonly default?: unknown }> {
  hook();
  return import(pathToFileURL(path).href) as Promise<{ readonly default?: unknown }>;
}

function hook(): void {
  if (!isHooked) registerHooks({ resolve, load });
  isHooked = true;
}

const resolve: ResolveHookSync = (specifier, context, next) => {
  if (specifier.startsWith(ON_BEHALF)) {
    const [theirs, parentURL] = JSON.parse(decodeURIComponent(specifier.slice(ON_BEHALF.length))) as [string, string];
    return find(theirs, { ...context, parentURL }, next);
  }
  const { parentURL: parent, conditions } = context;
  const found = find(specifier, context, next);
  if (!isPath(specifier)) packages.add(specifier);
  if (parent !== undefined && isOfUser(parent)) {
    const specifiers = imported.get(parent) ?? new Map<string, ImportKind>();
    imported.set(parent, specifiers.set(specifier, [...conditions].includes('require') ? 'require' : 'dynamic'));
  }
  return found;
};

const find: ResolveHookSync = (specifier, context, next) => {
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
      : (ownExport(specifier) ?? aliased(specifier, fileURLToPath(parent)));
    const found = paths.flatMap((path) => [path, sourceOf(path) ?? path, ...ENDINGS.map((ending) => path + ending)]).find(isFile);
    if (found === undefined) throw error;
    if (!isPath(specifier) && isOfUser(pathToFileURL(found).href)) {
      const folder = dirname(fileURLToPath(parent));
      aliases.set(folder, { ...aliases.get(folder), [specifier]: found });
    }
    return take(found);
  }
};

const load: LoadHookSync = (url, context, next) => {
  const path = url.startsWith('file:') ? fileURLToPath(url) : '';
  if (!isOfUser(url)) return next(url, context);
  loaded.add(path);
  if (!TYPESCRIPT.test(path)) return loadJavaScript(path, context.format) ?? next(url, context);
  const isModule = context.format === 'module-typescript';
  const { code, format } = compileTypeScript(readSavedTextSync(path), path, isModule);
  return { format, source: code, shortCircuit: true };
};

/** Decodes a module in UTF-16. Returns undefined for modules in other encodings, which Node reads itself. */
function loadJavaScript(path: string, format: string | null | undefined): LoadFnOutput | undefined {
  if (!/\.([cm]?js|json)$/.test(path) || !isFile(path)) return undefined;
  const bytes = readFileSync(path);
  if (encodingOf(bytes) === 'utf-8') return undefined;
  const source = decodeSavedText(bytes);
  return { format: format ?? (isCommonJs(source) ? 'commonjs' : 'module'), source, shortCircuit: true };
}

function isOfUser(url: string): boolean {
  return url.startsWith('file:') && !url.includes('/node_modules/') && !url.startsWith(SOURCE_URL);
}

function isPath(specifier: string): boolean {
  return /^(\.{0,2}\/|\.{1,2}$|file:)/.test(specifier);
}

function pathFrom(specifier: string, parent: string): string {
  return fileURLToPath(new URL(specifier, parent));
}

/** Returns the TypeScript source of ./x.js, if it exists. The source is preferred, because the compiled file may be outdated. */
function sourceOf(path: string): string | undefined {
  const source = path.replace(/\.([cm]?)js$/, '.$1ts');
  return source !== path && isFile(source) ? source : undefined;
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

/** Finds Windtunnel's own modules for projects that have not installed it. */
function ownExport(specifier: string): readonly string[] | undefined {
  const [, subpath] = /^@windtunnel\/harness(\/.+)$/.exec(specifier) ?? [];
  const file = subpath === undefined ? undefined : exportedFile(`.${subpath}`);
  return file === undefined ? undefined : [file];
}

/** Applies `paths` and `baseUrl` of the nearest tsconfig.json. */
function aliased(specifier: string, importer: string): readonly string[] {
  // Loaded late, because few projects need it.
  const { getTsconfig, createPathsMatcher } = createRequire(import.meta.url)('get-tsconfig') as typeof Tsconfig;
  const config = getTsconfig(importer, 'tsconfig.json', new SavedTexts());
  return (config && createPathsMatcher(config)?.(specifier)) ?? [];
}

/**
 * A cache for get-tsconfig that also reads the files for it. get-tsconfig itself decodes only UTF-8, whereas tsc also accepts
 * UTF-16.
 */
class SavedTexts extends Map<string, unknown> {
  override get(key: string): unknown {
    const [, path] = /^readFileSync:(.+):utf8$/s.exec(key) ?? [];
    return path === undefined ? super.get(key) : readSavedTextSync(path);
  }
}
