// Prints the entries of accepted.json with which a gate would pass.

import { EXIT } from '../../../../runtime/exit-code.ts';
import { findCountRatio } from '../../../result/documents/comparison.ts';
import type { Gate } from '../../../result/documents/gate.ts';
import { isBlocking } from '../../../verdict/questions.ts';
import { byImportance } from '../comparison/change.ts';
import { gateChanges } from '../gate/gate-changes.ts';
import { roundRatio, suggestRatio } from '../gate/gate-format.ts';
import { suggestEntryName, suggestGapName } from '../gate/route-names.ts';
import { fixedLines } from '../layout/fit-screen.ts';
import { type Block, drawing, type Paragraph, paragraph } from '../layout/block.ts';
import { phrase, quoteName } from '../layout/phrase.ts';
import { isJudged, isMeasured } from '../../../result/documents/rows.ts';

const MAX_ENTRIES = 10;
const ACCEPTABLE_TOPICS: ReadonlySet<string> = new Set(['route', 'step', 'link', 'threshold']);

interface EntryAdvice {
  readonly label: string;
  readonly advice: string;
  readonly entries: readonly string[];
}

export function entryRemarks(gate: Gate): Paragraph[] {
  return listAdvice(gate).map(({ label, advice, entries }) =>
    paragraph(phrase`${advice} ${quoteName(`[${entries.join(', ')}]`)}`, { label, only: 'markdown' }),
  );
}

/** A terminal gets the entries on lines that are not wrapped, because a line break in a name would spoil the copy. */
export function entryLines(gate: Gate): Block[] {
  return listAdvice(gate).flatMap(({ label, advice, entries }) => [
    paragraph(advice, { label, only: 'terminal' }),
    drawing(() => [fixedLines(`  [${entries.join(',\n   ')}]`.split('\n'))]),
  ]);
}

function listAdvice(gate: Gate): EntryAdvice[] {
  const regressions = suggestForRegressions(gate);
  const rest = regressions.length > MAX_ENTRIES ? `. These are the first ${MAX_ENTRIES} of ${regressions.length}` : '';
  return [
    {
      label: 'if intended',
      advice: `commit these entries in results/accepted.json. Each ratio leaves room for noise${rest}:`,
      entries: regressions.slice(0, MAX_ENTRIES),
    },
    { label: 'to accept what is undecided', advice: 'list it in results/accepted.json, as in', entries: suggestForGap(gate) },
  ].filter(({ entries }) => entries.length > 0);
}

function suggestForRegressions(gate: Gate): string[] {
  const ofRows = byImportance(gateChanges(gate)).flatMap(({ row, direction }) => {
    const ratio = isMeasured(row) ? suggestRatio(row) : undefined;
    if (direction !== 'worse' || ratio === undefined) return [];
    return { name: row.kind === 'scenario' ? suggestEntryName(gate, row) : row.id, ratio };
  });
  const ofCounts = gate.counts
    .filter(({ verdict, accepted }) => verdict === 'more' && accepted === undefined)
    .map((each) => ({ name: `${each.benchmark} ${each.count}`, ratio: roundRatio(findCountRatio(each), 'up') }));
  return [...ofRows, ...ofCounts].map(
    ({ name, ratio }) => `{ "benchmark": ${JSON.stringify(name)}, "ratio": ${ratio}, "reason": "…" }`,
  );
}

/** Returns the entry for the first part of a service that could not be judged. */
function suggestForGap(gate: Gate): string[] {
  const open = gate.questions.find((each) => isBlocking(each) && ACCEPTABLE_TOPICS.has(each.topic));
  if (open === undefined || gate.exit.code !== EXIT.invalid || gate.subjects.filter(isJudged).some(({ suspected }) => suspected))
    return [];
  return [`{ "benchmark": ${JSON.stringify(suggestGapName(gate, open))}, "unanswered": true, "reason": "…" }`];
}
