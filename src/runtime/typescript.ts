// Compiles TypeScript with the package amaro. Node has the same compiler built in, but the package can do more than strip types.
// The package loads slowly, so results are cached beside Node's compile cache.

import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire, getCompileCacheDir } from 'node:module';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { compileFunction } from 'node:vm';
import type * as Amaro from 'amaro';
import { getEnvironmentData, isMainThread, setEnvironmentData, threadId } from 'node:worker_threads';

export interface Compiled {
  readonly code: string;
  readonly format: 'module' | 'commonjs';
}

/** Part of the cache's keys. Change it when the same source would give different code. */
const VERSION = 'amaro 1.3.0';

/** Key under which threads receive the cache's folder, which Node tells only the main thread. */
const CACHE = 'windtunnel.typescript';

/**
 * Compiles one file. Throws a SyntaxError whose stack begins with file and line. `isModule` is what the file's name or
 * package.json says. If `isModule` is false, the file's syntax decides whether it is an ES module, as with tsc.
 */
export function compileTypeScript(source: string, path: string, isModule: boolean): Compiled {
  const code = cached(
    createHash('sha256')
      .update(`${VERSION}\0${basename(path)}\0${source}`)
      .digest('hex'),
    () => withoutTypes(source, path),
  );
  if (code.includes(MAP)) process.setSourceMapsEnabled(true);
  if (isModule) return { code, format: 'module' };
  return isCommonJs(code) ? { code, format: 'commonjs' } : { code: code + commonJsNames(code, path), format: 'module' };
}

const MAP = '\n//# sourceMappingURL=data:';

/** Removes the types. Line numbers are preserved if possible. Otherwise a source map is added. */
function withoutTypes(source: string, path: string): string {
  const { transformSync } = createRequire(import.meta.url)('amaro') as typeof Amaro;
  const transform = (verbatimModuleSyntax: boolean, sourceMap = false) =>
    transformSync(source, {
      mode: 'transform',
      sourceMap,
      filename: basename(path),
      transform: { verbatimModuleSyntax, nativeClassProperties: true, noEmptyExport: true },
    });
  try {
    // The outputs differ if a type import lacks the `type` keyword. Merely stripping the types would keep that import, so it is
    // safe only if the outputs are equal.
    if (transform(true).code === transform(false).code) return transformSync(source, { mode: 'strip-only' }).code;
  } catch (error) {
    if ((error as { code?: unknown }).code !== 'UnsupportedSyntax') throw syntaxError(error, path);
  }
  const { code, map = '' } = transform(false, true);
  return `${code}${MAP}application/json;base64,${Buffer.from(map).toString('base64')}`;
}

function syntaxError(reason: unknown, path: string): Error {
  const { message, startLine, snippet = '' } = reason as { message: string; startLine?: number; snippet?: string };
  const error = new SyntaxError(message, { cause: reason });
  error.stack = `${path}:${startLine}\n${snippet}\n\n${error.stack}`;
  return error;
}

const COMMON_JS = ['exports', 'require', 'module', '__filename', '__dirname'];

export function isCommonJs(code: string): boolean {
  try {
    compileFunction(code, COMMON_JS);
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns code that defines `require`, `__filename` and `__dirname`. Users may need them, because tsc treats a file as CommonJS
 * by default. The code can be appended to the file, because imports are evaluated first.
 */
function commonJsNames(code: string, path: string): string {
  if (!/\b(require|__filename|__dirname)\b/.test(code) || code.includes('import.meta')) return '';
  const names = `import { createRequire } from 'node:module';
import { dirname } from 'node:path';
export const __filename = ${JSON.stringify(path)};
export const __dirname = dirname(__filename);
export const require = createRequire(${JSON.stringify(pathToFileURL(path).href)});`;
  return `\nimport { require, __filename, __dirname } from 'data:text/javascript,${encodeURIComponent(names).replaceAll("'", '%27')}';`;
}

function cached(name: string, make: () => string): string {
  if (isMainThread) setEnvironmentData(CACHE, getCompileCacheDir());
  const folder = getEnvironmentData(CACHE) as string | undefined;
  if (folder === undefined) return make();
  const path = join(folder, 'windtunnel', name);
  try {
    return readFileSync(path, 'utf8');
  } catch {
    const code = make();
    keep(path, code);
    return code;
  }
}

/** Writes a cache entry atomically, because others may be reading. Ignores failures. */
function keep(path: string, code: string): void {
  const unfinished = `${path}.${process.pid}.${threadId}`;
  try {
    mkdirSync(join(path, '..'), { recursive: true });
    writeFileSync(unfinished, code);
    renameSync(unfinished, path);
  } catch {}
}
