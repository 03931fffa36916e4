// Finds the cells that differ between two results. Times and counts are not compared, because they differ in every run.

import type { CellChange, MatrixRow, Resilience, ResilienceComparison } from '../../result/documents/resilience.ts';
import { FAILURES } from './failures/registry.ts';
import { judgeQuestions } from '../../verdict/questions.ts';
import { answerComparison, hasMissed } from './comparison-questions.ts';

interface CellState {
  readonly text: string;
  readonly kinds: readonly string[];
  readonly fails: boolean;
  readonly isKnown: boolean;
}

/** The exit code is 99 for a new weakness that is not accepted, and 96 if one may have been missed. */
export function compareResilience(base: Resilience, head: Resilience): ResilienceComparison {
  const ids = new Set([...head.rows, ...base.rows].map(({ id }) => id));
  const operations = [...new Set([...head.operations, ...base.operations]), undefined];
  const changes: CellChange[] = [];
  for (const row of ids)
    for (const operation of operations) {
      const [a, b] = [base, head].map(({ rows }) =>
        stateOf(
          rows.find(({ id }) => id === row),
          operation,
        ),
      ) as [CellState, CellState];
      const isNewlyWeak = !a.isKnown && b.kinds.length > 0 && !hasMissed(base, row, operation);
      const verdict = isNewlyWeak ? 'worse' : judgeChange(a, b);
      if (verdict === undefined || (operation === undefined && a.kinds.length + b.kinds.length === 0)) continue;
      changes.push({ row, operation, base: a.text, head: b.text, verdict });
    }
  const questions = answerComparison(base, head);
  return {
    schema: 'windtunnel-resilience-comparison',
    base: base.id,
    head: head.id,
    changes,
    questions,
    exitCode: judgeQuestions(questions).code,
  };
}

function judgeChange(a: CellState, b: CellState): CellChange['verdict'] | undefined {
  if (!a.isKnown || !b.isKnown) return a.isKnown === b.isKnown ? undefined : 'unknown';
  if (b.kinds.some((kind) => !a.kinds.includes(kind))) return 'worse';
  if (a.kinds.length > b.kinds.length) return 'better';
  return a.fails === b.fails ? undefined : 'changed';
}

function stateOf(row: MatrixRow | undefined, operation: string | undefined): CellState {
  const weaknesses = row?.weaknesses.filter((each) => each.operation === operation) ?? [];
  const cell = row?.cells.find((each) => each.operation === operation);
  const isTested = row !== undefined && row.outcome !== 'untested';
  const ofMembers = weaknesses.map(({ label }) => label).join('; ') || 'ok';
  return {
    text:
      row === undefined
        ? 'no such failure test'
        : !isTested
          ? 'undecided'
          : operation === undefined
            ? ofMembers
            : (cell?.text ?? 'not sent'),
    kinds: weaknesses.map(({ kind }) => kind),
    fails: cell?.state === 'fails' && !FAILURES.some(({ name, failsByChance }) => failsByChance && name === row?.failure),
    isKnown: isTested && (operation === undefined || (cell !== undefined && cell.state !== 'unknown')),
  };
}
