// Histories that releases stored keep their verdicts and their counts.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { checkedHistorySchema } from '../result/documents/checked-history.ts';
import { judge } from './judge.ts';

const FOLDER = join(import.meta.dirname, 'testdata');

/** The parts of a release's `check --json` that say what it found. */
interface PrintedReport {
  readonly path: string;
  readonly verdict: string;
  readonly format: string;
  readonly model: string;
  readonly operations?: number;
  readonly evidence?: object;
  readonly results: readonly PrintedResult[];
}

interface PrintedResult {
  readonly checker: string;
  readonly verdict: string;
  readonly counts?: object;
  readonly partitions?: number;
  readonly lost?: number;
  readonly satisfies?: readonly string[];
  readonly violations?: readonly { readonly operations: unknown; readonly dependencies: unknown }[];
}

/** The first release printed `partitions` and `lost` of a search outside `counts`. */
function toExpectedResult({ checker, verdict, counts, partitions, lost, satisfies, violations }: PrintedResult): object {
  return {
    checker,
    verdict,
    counts: counts ?? { keys: partitions, ...(lost !== undefined && { lost }) },
    ...(satisfies && { satisfies }),
    ...(violations && { violations: violations.map(({ operations, dependencies }) => ({ operations, dependencies })) }),
  };
}

describe.each(['b721629', '36c25bba'])('release %s', (release) => {
  const lines = readFileSync(join(FOLDER, release, 'printed.jsonl'), 'utf8').trimEnd();
  const reports = lines.split('\n').map((line) => JSON.parse(line) as PrintedReport);

  test.each(reports)('$path is $verdict, with the same counts', async (printed) => {
    const { verdict, format, model, operations, evidence = { operations } } = printed;
    const { report } = await judge(join(FOLDER, printed.path), {});
    const today = checkedHistorySchema.parse(JSON.parse(JSON.stringify(report)));
    expect(today).toMatchObject({ verdict, format, model, evidence });
    // Checkers that are newer than the release come after its own.
    const results = 'results' in today ? today.results.slice(0, printed.results.length) : [];
    expect(results).toMatchObject(printed.results.map(toExpectedResult));
  });
});
