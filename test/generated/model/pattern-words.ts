// Finds the words that the regular expressions of the product look for.

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const SOURCE = join(import.meta.dirname, '../../../src');
const PATTERN = /(?<=[(,=:[!&|?>]\s*|return )\/(?![/*])(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\[\n])+\/|(?<=String\.raw)`[^`\n]*`/g;
/** Escapes, classes of characters, names of groups and interpolations. */
const SYNTAX = /\\.|\[(?:\\.|[^\]\\])*\]|\(\?<\w+>|\$\{[^}]*\}/g;

export function findPatternWords(source: string): string[] {
  return (source.match(PATTERN) ?? []).flatMap(
    (pattern) =>
      pattern
        .replace(SYNTAX, ' ')
        .toLowerCase()
        .match(/[a-z]{3,}/g) ?? [],
  );
}

export function listProductWords(): string[] {
  const files = globSync('{harness,runtime,telemetry,cli}/**/*.ts', { cwd: SOURCE, exclude: ['**/testing', '**/*.test.ts'] });
  return [...new Set(files.flatMap((file) => findPatternWords(readFileSync(join(SOURCE, file), 'utf8'))))].sort();
}
