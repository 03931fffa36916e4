// Detects from a file's source how it must be loaded. Finding out by trial could do harm: without vitest, a module that should be
// mocked would run for real.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';

export const NAMED_BENCHMARK = /\.(bench|benchmark)\.[cm]?[jt]sx?$/;

const IMPORT = /^(?![ \t]*(?:\/\/|\/?\*|import type\b)).*?\b(?:from|import|require)\s*\(?\s*['"]([^'"\n]+)['"]/gm;

/** Packages of the runners whose files are scripts. */
export const SCRIPT_RUNNERS: ReadonlySet<string> = new Set(['tinybench', 'mitata', 'benchmark']);

/** Benchmark runners that Windtunnel cannot drive. */
const UNSUPPORTED = new Set(['benny', 'benchmarkify', 'bench-node', 'nanobench', 'tatami-ng', 'cronometro', 'bun:test']);

export type FileKind =
  /**
   * 'suite' has a default export. 'script' uses tinybench, mitata or Benchmark.js. 'unknown' is a helper module, or a file that imports its
   * benchmark runner through a helper.
   */
  | { readonly is: 'suite' | 'vitest' | 'script' | 'unknown'; readonly text: string }
  | { readonly is: 'unsupported'; readonly text: string; readonly reason: string };

export function kindOf(path: string): FileKind {
  const text = attempt(() => readSavedTextSync(path)) ?? '';
  const imports = listImports(text);
  const hasDefault =
    !path.endsWith('x') && /\bexport\s+default\b|\bas\s+default\b|\bmodule\.exports\b|\bexports\.default\b/.test(text);
  if (hasDefault && /\bprepare\b/.test(text) && !text.includes('import.meta.vitest')) return { is: 'suite', text };
  if (imports.some((name) => SCRIPT_RUNNERS.has(name)) && isThreadOnly(text))
    return {
      is: 'unsupported',
      text,
      reason: 'it is the code of a worker thread, and needs the data that another file gives it',
    };
  if (imports.some((name) => SCRIPT_RUNNERS.has(name))) return { is: imports.includes('vitest') ? 'vitest' : 'script', text };
  if (imports.includes('vitest') || text.includes('import.meta.vitest')) return { is: 'vitest', text };
  const runner = imports.find((name) => UNSUPPORTED.has(name)) ?? /\bDeno\.bench\b/.exec(text)?.[0];
  if (runner !== undefined)
    return {
      is: 'unsupported',
      text,
      reason: `it uses ${runner}; only vitest, tinybench, mitata and Benchmark.js are supported. Port the file to one of them to measure it`,
    };
  if (usesGlobals(text)) return { is: 'vitest', text };
  return { is: hasDefault ? 'suite' : 'unknown', text };
}

function isThreadOnly(text: string): boolean {
  return /\bworkerData\b/.test(text) && !/\bisMainThread\b|\bnew Worker\b/.test(text);
}

function listImports(text: string): string[] {
  return [...text.replaceAll(';', ';\n').matchAll(IMPORT)].map(([, name = '']) => name);
}

const ENDINGS = ['.ts', '.js', '.mts', '.mjs', '.cts', '.cjs', '.tsx', '/index.ts', '/index.js'];

/** Returns the paths of the modules that a file imports by a relative path. */
export function listRelativeImports(path: string, text: string): string[] {
  const names = listImports(text).filter((name) => name.startsWith('.'));
  const stems = names.map((name) => join(dirname(path), name.replace(/\.[cm]?[jt]sx?$/, '')));
  return stems.flatMap((stem) => ENDINGS.map((ending) => stem + ending)).filter((each) => existsSync(each));
}

/** Whether the file calls `bench`, `describe` or the like without importing or declaring it. */
function usesGlobals(text: string): boolean {
  return ['bench', 'describe', 'suite', 'test', 'it'].some((name) => {
    const isCalled = new RegExp(`^\\s*${name}(\\(|\\.(each|for|only|skipIf|runIf)\\b)`, 'm').test(text);
    const isBound = new RegExp(`\\b(import|const|let|var|function)\\s+(\\w+\\s*,\\s*)?(\\{[^}]*)?\\b${name}\\b`).test(text);
    return isCalled && !isBound;
  });
}
