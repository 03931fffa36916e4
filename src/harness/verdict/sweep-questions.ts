// The questions of a sweep. A variant that fails is a row of its table, so the sweep asks only whether a table has any variant that
// worked, and whether a variant gave a wrong result.

import { EXIT } from '../../runtime/exit-code.ts';
import { plural } from '../../runtime/numbers.ts';
import type { Sweep, SweepTable } from '../result/documents/sweep.ts';
import type { Question } from '../result/parts/questions.ts';
import { type CommandVerdict, judgeQuestions } from './questions.ts';

export function askAboutSweep({ tables, variants }: Pick<Sweep, 'tables' | 'variants'>): Question[] {
  const questions: Question[] = [];
  for (const table of tables) {
    questions.push(askWhetherAnyWorked(table));
    for (const { variant, problem } of table.rows) {
      if (problem?.kind !== 'violation') continue;
      const name = variants[variant]?.name ?? '';
      const reason = `${name} gave a wrong result in ${table.name}: ${problem.reason}`;
      const asked = { topic: 'variant', name, figure: table.name };
      questions.push({ ...asked, answer: 'failed', exitCode: EXIT.violated, summary: 'a variant gave a wrong result', reason });
    }
  }
  return questions;
}

function askWhetherAnyWorked({ kind, name, rows }: SweepTable): Question {
  const asked = { topic: kind === 'scenario' ? kind : 'benchmark', name };
  if (rows.some(({ value, problem }) => value !== undefined && problem === undefined)) return { ...asked, answer: 'held' };
  const kinds = new Set(rows.map(({ problem }) => problem?.kind));
  if (kinds.has('undecided') || kinds.has(undefined))
    return {
      ...asked,
      answer: 'not answered',
      summary: 'no variant was measured',
      reason: `no variant of ${name} has a sound run`,
    };
  const failed = { ...asked, answer: 'failed', summary: 'no variant worked' } as const;
  if (kinds.has('thresholds'))
    return { ...failed, exitCode: EXIT.thresholds, reason: `no variant of ${name} keeps its thresholds` };
  return { ...failed, exitCode: EXIT.error, reason: `no variant of ${name} could be measured` };
}

export function judgeSweep(sweep: Pick<Sweep, 'questions' | 'status' | 'variants' | 'tables'>): CommandVerdict {
  const { questions, status, variants, tables } = sweep;
  const measured = variants.filter((_, at) => tables.some(({ rows }) => rows[at]?.value !== undefined)).length;
  const some = measured < variants.length ? `${measured} of ` : '';
  const interrupted = status === 'interrupted' ? 'a series' : undefined;
  return judgeQuestions(questions, { passed: `measured ${some}${plural(variants.length, 'variant')}`, interrupted });
}
