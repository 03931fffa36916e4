// The blocks of the reports of `windtunnel resilience`: the matrix, its weaknesses, and the comparison of two matrices.

import { formatDuration } from '../../../../runtime/duration.ts';
import { EXIT } from '../../../../runtime/exit-code.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { plain } from '../../../../runtime/plain-text.ts';
import { piecesOf } from '../../../result/parts/findings.ts';
import type { CellChange, MatrixRow, Resilience, ResilienceComparison, Weakness } from '../../../result/documents/resilience.ts';
import { RANK } from '../layout/fit-screen.ts';
import { hang } from '../layout/text.ts';
import { type Block, drawing, type Emoji, GAP, type Item, type Outcome, paragraph } from '../layout/block.ts';
import { type Phrase, phrase, quote, quoteLink, quoteName, quoteSentence } from '../layout/phrase.ts';
import { describeImitation, describeVariables, groupWeaknesses, oneOfEachKind, type WeaknessGroup } from './weakness-groups.ts';
import { isBlocking, judgeQuestions } from '../../../verdict/questions.ts';
import { coverageBlocks } from './coverage.ts';
import { MARK_TONES, OTHER_EFFECTS, matrixTable } from './resilience-matrix.ts';
import { showVerdict } from '../../../result/shown-verdict.ts';

const MAX_LEFT_OUT = 10;
const EMOJIS: Readonly<Record<Outcome['symbol'], Emoji>> = { '✓': '✅', '✗': '❌', '!': '☑️', '?': '❔' };

/** Counts the weaknesses and the untested rows, for the headline. */
export function summariseRows({ rows }: Pick<Resilience, 'rows'>): string {
  const groups = groupWeaknesses({ rows });
  const accepted = groups.filter(({ first }) => first.isAccepted).length;
  const count = (has: (row: MatrixRow) => boolean) => rows.filter(has).length;
  const untested = count(({ problem }) => problem !== undefined);
  const tested = rows.length - untested;
  const found =
    groups.length > accepted
      ? `${plural(groups.length - accepted, 'weakness', 'weaknesses')} in ${count(({ outcome }) => outcome === 'weak')} of ${plural(rows.length, 'failure test')}`
      : tested === 0
        ? 'nothing was tested'
        : `no ${accepted > 0 ? 'new ' : ''}weakness in ${plural(tested, 'failure test')}`;
  return [
    found,
    ...(accepted > 0 ? [`${accepted} accepted`] : []),
    ...(untested > 0 && untested < rows.length ? [`${plural(untested, 'failure test')} undecided`] : []),
  ].join(', ');
}

export function resilienceOutcome(result: Resilience): Outcome {
  const { rows, exitCode, status, questions } = result;
  const passed = summariseRows(result);
  const words = [
    ...(status === 'interrupted' ? ['interrupted'] : []),
    questions === undefined ? passed : judgeQuestions(questions, { passed }).headline,
    ...(result.operationCount !== undefined && rows.some(({ cells }) => cells.length > 0) ? [countOperations(result)] : []),
  ].join(', ');
  return outcomeFor(exitCode, words);
}

function countOperations({ operationCount = 0, leftOut = [] }: Resilience): string {
  const all = plural(operationCount + leftOut.length, 'operation');
  return `${leftOut.length === 0 ? all : `${operationCount} of ${all}`} tested`;
}

/** Returns the notes, after those on the operations and rows that were left out. */
function resilienceNotes(
  { leftOut = [], leftOutRows = [], notes, questions = [], exitCode }: Resilience,
  maxLeftOut: number,
): string[] {
  const open = exitCode === EXIT.invalid ? questions.filter(isBlocking).filter((each) => each.answer === 'not answered') : [];
  const [gap] = open.every(({ remedy }) => remedy !== undefined) ? open : [];
  return [
    ...leftOut.slice(0, maxLeftOut).map(({ operation, reason }) => `\`${operation}\` is left out: ${reason}.`),
    ...(leftOut.length > maxLeftOut ? [`${leftOut.length - maxLeftOut} more are left out. The page lists them.`] : []),
    ...[...Map.groupBy(leftOutRows, ({ reason }) => reason)].map(
      ([reason, same]) => `${same.map(({ id }) => id).join(', ')} ${same.length === 1 ? 'is' : 'are'} left out: ${reason}.`,
    ),
    ...notes,
    ...(gap === undefined ? [] : [`\`${gap.name}\` is undecided. ${gap.remedy}`]),
  ];
}

function outcomeFor(exitCode: number, words: string): Outcome {
  const symbol = exitCode === EXIT.passed ? '✓' : exitCode === EXIT.thresholds ? '✗' : '?';
  return { kind: 'outcome', symbol, emoji: EMOJIS[symbol], tone: MARK_TONES[symbol] ?? 'doubtful', words, exitCode };
}

export function resilienceFacts({ elapsedMs, timeoutMs, recoveryMs }: Resilience): string[] {
  return [
    `took ${formatDuration(elapsedMs)}`,
    `timeout ${formatDuration(timeoutMs)}`,
    `${formatDuration(recoveryMs)} to recover`,
  ];
}

/** Returns why rows were not tested. Rows with the same reason share an entry. */
function untestedRows({ rows, problem }: Resilience): { readonly rows: string; readonly problem: string }[] {
  if (problem !== undefined) return [{ rows: 'all failure tests undecided', problem }];
  return [...Map.groupBy(rows, (row) => row.problem)].flatMap(([reason, same]) => {
    if (reason === undefined) return [];
    const byState = Map.groupBy(same, ({ outcome }) => (outcome === 'weak' ? 'partly undecided' : 'undecided'));
    return [...byState].map(([state, own]) => ({ rows: `${own.map(({ id }) => id).join(', ')} ${state}`, problem: reason }));
  });
}

/**
 * @param width of the terminal. A matrix that is wider is shown as a list. Default: no limit
 * @param isBrief leaves out the evidence, and gives a row of that list one line if it would need many
 */
export function resilienceBlocks(result: Resilience, page: string | undefined, width = Infinity, isBrief = false): Block[] {
  const groups = groupWeaknesses(result);
  const items = groups.map((group) => weaknessItem(group, isBrief));
  return [
    GAP,
    { kind: 'heading', text: quote(result.scenario), facts: resilienceFacts(result) },
    GAP,
    matrixTable(result, { width, isBrief }),
    GAP,
    { kind: 'list', marker: '✗', items, shortening: { rank: RANK.cause, keep: 1, more: (count) => `${count} more on the page` } },
    ...caveatBlocks(result, MAX_LEFT_OUT),
    ...repeatBlocks(groups),
    linkBlock(groups),
    GAP,
    resilienceOutcome(result),
    ...coverageBlocks(result.questions),
    paragraph(page === undefined ? '' : phrase`page: ${quote(page)}`, { only: 'terminal', tone: 'faint' }),
  ];
}

/** Lists what was not tested, and then the notes. */
export function caveatBlocks(result: Resilience, maxLeftOut = Infinity): Block[] {
  const items = untestedRows(result).map(({ rows, problem }) => ({ text: phrase`${quote(rows)}: ${quoteSentence(problem)}` }));
  return [
    { kind: 'list', marker: '?', tone: 'doubtful', maxLines: 6, items },
    ...noteBlocks(resilienceNotes(result, maxLeftOut)),
  ];
}

function noteBlocks(notes: readonly string[]): Block[] {
  if (notes.length === 0) return [];
  return [
    paragraph('notes:', { only: 'terminal', tone: 'faint' }),
    { kind: 'list', marker: '-', tone: 'faint', items: notes.map((note) => ({ text: withNames(note) })) },
  ];
}

function weaknessItem(group: WeaknessGroup, isBrief: boolean): Item {
  const item = describeGroup(group, isBrief);
  return group.first.isAccepted ? { marker: '!', markerTone: 'doubtful', text: ['Accepted: ', item.text] } : item;
}

function describeGroup(group: WeaknessGroup, isBrief: boolean): Item {
  const { first, rows, operations } = group;
  const shown = oneOfEachKind(group);
  const sentences = withNames(shown.map(({ sentence }) => sentence).join(' '));
  const reach = operations.length > shown.length ? `${plural(operations.length, 'operation')} in ` : '';
  const text = phrase`${sentences} (${reach}${quote(rows.map(({ id }) => id).join(', '))})`;
  const remedy = ['Remedy: ', withNames(first.remedy)];
  if (isBrief) return { markerTone: 'bad', text, paragraphs: [remedy] };
  const imitation = describeImitation(group);
  return {
    markerTone: 'bad',
    text,
    paragraphs: [...listEvidence(shown), remedy],
    detail: imitation === '' ? undefined : withNames(imitation),
  };
}

function listEvidence(weaknesses: readonly Weakness[]): Phrase[] {
  const sentences = new Set(weaknesses.flatMap(({ evidence }) => evidence));
  return [...sentences].map((text) => phrase`Evidence: ${quote(text.replaceAll('`', ''))}`);
}

/**
 * Describes a group with all its weaknesses, accepted or not, for the page.
 * @param toHref turns the path of a scenario in the result's folder into a link
 */
export function groupDetails(group: WeaknessGroup, toHref: (path: string) => string): Block {
  const toRepeat = ({ repeat }: Weakness): Block[] => {
    const scenario = quoteLink('its scenario', toHref(repeat.file));
    return [
      paragraph(phrase`To repeat it with ${scenario}: ${quoteName(repeat.command)}`, { tone: 'faint' }),
      paragraph(describeVariables(repeat), { tone: 'faint' }),
    ];
  };
  const shown = oneOfEachKind(group);
  const main = { ...describeGroup(group, false), below: toRepeat(group.first) };
  const others = group.all
    .filter((each) => !shown.includes(each))
    .map((each) => ({ text: withNames(each.sentence), paragraphs: listEvidence([each]), below: toRepeat(each) }));
  return { kind: 'list', marker: '-', items: [main, ...others], maxUnfolded: 1 };
}

/** The terminal gets each command on one line, so that it can be copied. */
function repeatBlocks(groups: readonly WeaknessGroup[]): Block[] {
  const repeats = groups.filter(({ first }) => !first.isAccepted).map(({ first }) => first.repeat);
  // All commands build on the same scenario, so they need the same variables.
  const needs = [...new Set(repeats.map(describeVariables))].filter(Boolean);
  return [
    drawing((style, width) => [
      {
        rank: RANK.detail,
        head: ['', style.faint('  to repeat:'), ...needs.flatMap((text) => hang('    ', plain(text), width))],
        items: repeats.map(({ command }) => [`    ${plain(command)}`]),
      },
    ]),
    {
      kind: 'list',
      only: 'markdown',
      marker: '-',
      items: repeats.map(({ command }) => ({ text: phrase`To repeat: ${quote(command)}`, paragraphs: needs.map(quote) })),
    },
  ];
}

/** Lists the pages of the stack for the first row of each weakness. The report's page has those of all rows. */
function linkBlock(groups: readonly WeaknessGroup[]): Block {
  const rows = new Set(groups.filter(({ first }) => !first.isAccepted).flatMap(({ rows: [row] }) => row ?? []));
  const items = [...rows].flatMap(({ id, links = [] }) => links.map(({ name, url }) => [plain(`    ${name} of ${id}: ${url}`)]));
  return drawing((style) => [{ rank: RANK.detail, head: ['', style.faint('  in the stack:')], items }]);
}

function withNames(sentence: string): Phrase {
  return piecesOf(sentence).map(({ text, isName }) => (isName ? quoteName(text) : text));
}

const CHANGE_MARKERS = { worse: '✗', better: '✓', changed: '·', unknown: '?' } as const satisfies Record<
  CellChange['verdict'],
  string
>;

export function resilienceComparisonBlocks({ base, head, changes, questions = [], exitCode }: ResilienceComparison): Block[] {
  const counts = [...Map.groupBy(changes, ({ verdict }) => verdict)].map(
    ([verdict, same]) => `${plural(same.length, 'cell')} ${showVerdict(verdict)}`,
  );
  const items = changes.map(({ row, operation = OTHER_EFFECTS, base: before, head: after, verdict }): Item => {
    const marker = CHANGE_MARKERS[verdict];
    return {
      marker,
      tone: marker === '·' ? undefined : MARK_TONES[marker],
      text: phrase`${quote(row)} ${quoteName(operation)}: ${quote(before)} → ${quote(after)}`,
    };
  });
  const changed = counts.join(', ') || 'no cell changed';
  const { headline, reasons } = judgeQuestions(questions, { passed: changed });
  return [
    { kind: 'sides', base, head },
    GAP,
    { kind: 'list', marker: '·', items },
    GAP,
    outcomeFor(exitCode, exitCode === EXIT.thresholds ? `${headline}, ${changed}` : headline),
    { kind: 'list', marker: '-', place: 'top', items: reasons.map((reason) => ({ text: quote(reason) })) },
    ...coverageBlocks(questions),
  ];
}
