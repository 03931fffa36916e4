// Histories that releases stored keep their verdicts, and `check --json` keeps its fields.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { checkedHistorySchema } from '../result/documents/checked-history.ts';
import { judge } from './judge.ts';

const FOLDER = join(import.meta.dirname, 'testdata');

/** Fields that hold a time or prose. Only their types are promised. */
const FREE: ReadonlySet<string> = new Set(['path', 'durationMs', 'steps', 'reason', 'explanation', 'title', 'note']);

function promised(printed: unknown, name = ''): unknown {
  if (FREE.has(name) && typeof printed === 'string') return expect.any(String);
  if (FREE.has(name) && typeof printed === 'number') return expect.any(Number);
  // Times of completions are kept as rounded differences.
  if (name === 'returnedNs' && typeof printed === 'number') return expect.closeTo(printed, -3);
  if (Array.isArray(printed)) return printed.map((part) => promised(part, name === 'explanation' ? name : ''));
  if (typeof printed !== 'object' || printed === null) return printed;
  // `explanation` has since become text, so its earlier form has another name.
  const nameNow = (field: string, part: unknown) =>
    field === 'explanation' && typeof part !== 'string' ? 'explanationParts' : field;
  return Object.fromEntries(Object.entries(printed).map(([field, part]) => [nameNow(field, part), promised(part, field)]));
}

describe.each(['b721629', '36c25bba'])('release %s', (release) => {
  const lines = readFileSync(join(FOLDER, release, 'printed.jsonl'), 'utf8').trimEnd();
  const reports = lines.split('\n').map((line) => JSON.parse(line) as { path: string; verdict: string; results: unknown[] });

  test.each(reports)('$path is $verdict, with the same fields', async (printed) => {
    const { report } = await judge(join(FOLDER, printed.path), {});
    const today = checkedHistorySchema.parse(JSON.parse(JSON.stringify(report)));
    // Checkers that are newer than the release come after its own.
    const results = 'results' in today ? today.results.slice(0, printed.results.length) : [];
    expect({ ...today, results }).toMatchObject(promised(printed) as object);
  });
});
