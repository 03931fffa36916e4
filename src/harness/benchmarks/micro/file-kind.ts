// Detects from a file's source how it must be loaded. Finding out by trial could do harm: without vitest, a module that should be
// mocked would run for real.

import { attempt } from '../../../runtime/attempt.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';

export const NAMED_BENCHMARK = /\.(bench|benchmark)\.[cm]?[jt]sx?$/;

const IMPORT = /^(?![ \t]*(?:\/\/|\/?\*|import type\b)).*?\b(?:from|import|require)\s*\(?\s*['"]([^'"\n]+)['"]/gm;

/** Benchmark runners that Windtunnel cannot drive. */
const UNSUPPORTED = new Set([
  'benchmark',
  'benny',
  'benchmarkify',
  'bench-node',
  'nanobench',
  'tatami-ng',
  'cronometro',
  'bun:test',
]);

export type FileKind =
  /**
   * 'suite' has a default export. 'script' uses tinybench or mitata. 'unknown' is a helper module, or a file that imports its
   * benchmark runner through a helper.
   */
  | { readonly is: 'suite' | 'vitest' | 'script' | 'unknown'; readonly text: string }
  | { readonly is: 'unsupported'; readonly text: string; readonly reason: string };

export function kindOf(path: string): FileKind {
  const text = attempt(() => readSavedTextSync(path)) ?? '';
  const imports = [...text.replaceAll(';', ';\n').matchAll(IMPORT)].map(([, name = '']) => name);
  const hasDefault =
    !path.endsWith('x') && /\bexport\s+default\b|\bas\s+default\b|\bmodule\.exports\b|\bexports\.default\b/.test(text);
  if (hasDefault && /\bprepare\b/.test(text) && !text.includes('import.meta.vitest')) return { is: 'suite', text };
  if (imports.includes('tinybench') || imports.includes('mitata'))
    return { is: imports.includes('vitest') ? 'vitest' : 'script', text };
  if (imports.includes('vitest') || text.includes('import.meta.vitest')) return { is: 'vitest', text };
  const runner = imports.find((name) => UNSUPPORTED.has(name)) ?? /\bDeno\.bench\b/.exec(text)?.[0];
  if (runner !== undefined)
    return {
      is: 'unsupported',
      text,
      reason: `it uses ${runner}; only vitest, tinybench and mitata are supported. Port the file to one of them to measure it`,
    };
  if (usesGlobals(text)) return { is: 'vitest', text };
  return { is: hasDefault ? 'suite' : 'unknown', text };
}

/** Whether the file calls `bench`, `describe` or the like without importing or declaring it. */
function usesGlobals(text: string): boolean {
  return ['bench', 'describe', 'suite', 'test', 'it'].some((name) => {
    const isCalled = new RegExp(`^\\s*${name}(\\(|\\.(each|for|only|skipIf|runIf)\\b)`, 'm').test(text);
    const isBound = new RegExp(`\\b(import|const|let|var|function)\\s+(\\w+\\s*,\\s*)?(\\{[^}]*)?\\b${name}\\b`).test(text);
    return isCalled && !isBound;
  });
}
