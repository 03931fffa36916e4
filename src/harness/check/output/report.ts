// Converts the verdict on a recorded history into data for other programs.

import type { CheckedHistory, InvolvedOperation, ViolationPicture } from '../../result/documents/checked-history.ts';
import { CHECKED_HISTORY_VERSION } from '../../result/documents/checked-history.ts';
import type { CheckedFile } from '../check-file.ts';
import { countsOf, summaryOf } from '../check-file.ts';
import type { CheckerResult } from '../checkers/checker.ts';
import type { Operation } from '../operation.ts';
import { around } from './render.ts';

export function reportOf(checked: CheckedFile, durationMs: number): CheckedHistory {
  const { path, verdict, reason, note, format, model, consistency, evidence, results } = checked;
  return {
    version: CHECKED_HISTORY_VERSION,
    path,
    verdict,
    ...(reason !== undefined && { reason }),
    ...(note !== undefined && { note }),
    format,
    model,
    consistency,
    evidence: { ...evidence },
    durationMs,
    results: results.map((result) => ({
      checker: result.checker,
      verdict: result.verdict,
      ...(result.verdict !== 'valid' && result.reason !== undefined && { reason: result.reason }),
      counts: countsOf(result),
      ...('satisfies' in result && result.satisfies !== undefined && { satisfies: [...result.satisfies] }),
      ...(result.verdict === 'violated' && { explanation: summaryOf(result) }),
      violations: picturesOf(result),
    })),
  };
}

export function refusalOf(path: string, error: string): CheckedHistory {
  return { version: CHECKED_HISTORY_VERSION, path, verdict: 'refused', error };
}

/** Maximum operations to draw for one violation: those nearest to the operation that fits into no order. */
const MAX_DRAWN = 60;

export function picturesOf(result: CheckerResult): ViolationPicture[] {
  if (result.verdict !== 'violated') return [];
  if ('contradictions' in result && result.contradictions !== undefined) {
    return result.contradictions.map(({ title, operations, dependencies }) => ({
      title,
      operations: operations.map(({ name, operation, text }) => ({
        ...(name !== undefined && { name }),
        ...involved(operation, text, false),
      })),
      dependencies: dependencies.map((dependency) => ({ ...dependency })),
    }));
  }
  if (!('steps' in result)) return [];
  const { key, witness, stuck, note } = result.explanation;
  const where = key === undefined ? '' : ` on key ${key}`;
  const what = `Process ${stuck.operation.process}, ${stuck.text}`;
  const title = `${what}: no order of these operations${where} allows it${note === undefined ? '' : `; ${note}`}`;
  const operations = around(witness, stuck, MAX_DRAWN).map(({ operation, text }) =>
    involved(operation, text, operation === stuck.operation),
  );
  return [{ title, operations, dependencies: [] }];
}

function involved(operation: Operation, text: string, isStuck: boolean): InvolvedOperation {
  const { index, process, outcome, calledAt, returnedAt, calledNs, returnedNs } = operation;
  return {
    index,
    process,
    text,
    outcome,
    calledAt,
    ...(Number.isFinite(returnedAt) && { returnedAt }),
    ...(!Number.isNaN(calledNs) && { calledMs: calledNs / 1e6 }),
    ...(!Number.isNaN(returnedNs) && { returnedMs: returnedNs / 1e6 }),
    isStuck,
  };
}
