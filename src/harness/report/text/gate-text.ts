// Renders a gate for the terminal.

import { type Gate, type GateSubject } from '../../result/gate.ts';
import { countsText, quantityText } from './comparison-words.ts';
import {
  adviceText,
  bySeriousness,
  changeText,
  contestOf,
  gateCounts,
  injectionText,
  intervalText,
  methodText,
  outcomeText,
  remarkText,
  treeText,
  WHY_TIMED,
  wordText,
} from './gate-words.ts';
import { growthText } from './growth-words.ts';
import { formatNanoseconds } from '../../../runtime/numbers.ts';
import { rule } from './scenario-sections.ts';
import { type Cell, hang, joinSections, layoutOf, plainDeep, type Style, table, type TextOptions } from './text.ts';
import { countsTable } from './comparison-text.ts';

const MOODS = { slower: 'bad', accepted: 'doubtful', faster: 'good', undecided: 'faint', failed: 'bad', same: 'faint' } as const;

export interface GateTextOptions extends TextOptions {
  readonly path?: string;
}

/** Ends in a newline. Text from results cannot contain terminal escapes. */
export function renderGate(original: Gate, options: GateTextOptions): string {
  const gate = plainDeep(original);
  const { style, width } = layoutOf(options);
  return joinSections([
    [`BASE  ${treeText(gate.base)}`, `HEAD  ${treeText(gate.head)}`].map(style.strong),
    subjects(gate, style, width),
    grown(gate, style, width),
    countsTable(gate.counts, false, style, width),
    remarks(gate, style, width),
    ending(gate, style, width, options.path),
  ]);
}

function subjects({ subjects: all }: Gate, style: Style, width: number): string[] {
  if (all.length === 0) return [];
  const heads = ['', '', 'BASE', 'HEAD', 'change', 'interval', 'rounds', ''].map((text) => ({ text, paint: style.faint }));
  const sorted = bySeriousness(all);
  // The name's second part has its own column, so that a long name does not cut it off.
  const rows = sorted.map((each): (Cell | string)[] => [
    contestOf(each),
    each.id.slice(contestOf(each).length).trim(),
    quantityText(each, each.base),
    quantityText(each, each.head),
    changeText(each.first.ratio),
    intervalText(each.first),
    roundsText(each),
    { text: wordText(each), paint: style[MOODS[each.verdict]] },
  ]);
  return [
    rule('gate', style, width),
    ...table([heads, ...rows], { align: 'llrrrrrl', indent: 2, width }),
    ...[...Map.groupBy(sorted, remarkText)].flatMap(([remark, of]) =>
      remark === undefined ? [] : hang('  ', `${of.map(({ id }) => id).join(', ')}: ${remark}`, width).map(style.faint),
    ),
  ];
}

/** Lists the functions that grew in profiles of slower subjects. */
function grown({ subjects: all }: Gate, style: Style, width: number): string[] {
  const profiled = all.filter((each) => each.grown !== undefined && each.grown.length > 0);
  if (profiled.length === 0) return [];
  const heads = ['', 'BASE', 'HEAD'].map((text) => ({ text, paint: style.faint }));
  const rows = profiled.flatMap(({ id, grown: functions = [] }) => [
    [{ text: id, paint: style.strong }, '', ''],
    ...functions.map(({ name, base, head }) => [`  ${name}`, formatNanoseconds(base), formatNanoseconds(head)]),
  ]);
  return [
    rule('functions that take more time, per operation', style, width),
    ...table([heads, ...rows], { align: 'lrr', indent: 2, width }),
  ];
}

/** Such as '10', or '20+10' with a rerun of 10 rounds. */
function roundsText({ first, rerun }: GateSubject): string {
  return `${first.rounds.length}${rerun === undefined ? '' : `+${rerun.rounds.length}`}`;
}

function remarks(gate: Gate, style: Style, width: number): string[] {
  const timed = gate.counting?.timed ?? [];
  const accepted = gate.subjects.flatMap(({ id, acceptance }) => (acceptance === undefined ? [] : [{ id, ...acceptance }]));
  return [
    ...accepted.flatMap(({ id, ratio, reason, commit }) =>
      hang('accepted  ', `${id} up to ${changeText(ratio)}, by ${commit.slice(0, 7)}: ${reason}`, width),
    ),
    ...gate.unused.flatMap(({ benchmark, commit }) =>
      hang('unused acceptance  ', `${benchmark} (${commit.slice(0, 7)}) is not slower: it can be removed`, width),
    ),
    ...(timed.length === 0 ? [] : hang('', `${WHY_TIMED} ${timed.join(', ')}`, width)),
    ...(gate.lapsed ?? []).flatMap(({ benchmark, commit }) =>
      hang(
        'lapsed acceptance  ',
        `${benchmark} names ${commit.slice(0, 7)}, which is not part of HEAD: after a rebase, name the new commit`,
        width,
      ),
    ),
    ...(gate.skipped ?? []).flatMap(({ file, reason }) => hang('not run  ', `${file}: ${reason}`, width)),
    ...(gate.added.length === 0 ? [] : hang('only in HEAD  ', gate.added, width)),
    ...(gate.removed.length === 0 ? [] : hang('only in BASE  ', gate.removed, width)),
    ...gate.broken.flatMap(({ error }) => hang('not measured  ', error, width)),
  ].map(style.doubtful);
}

function ending(gate: Gate, style: Style, width: number, path: string | undefined): string[] {
  const injection = injectionText(gate);
  const passed = gate.exit.code === 0;
  const outcome = outcomeText(gate);
  const advice = adviceText(gate);
  return [
    rule('verdict', style, width),
    ...hang('  ', gateCounts(gate), width),
    ...(gate.counts.length === 0 ? [] : [`  ${countsText(gate.counts)}`]),
    ...(injection === undefined ? [] : hang('  ', injection, width).map(style.doubtful)),
    ...hang('  ', methodText(gate), width).map(style.faint),
    ...(path === undefined ? [] : [`  ${style.faint(path)}`]),
    `  ${passed ? style.good(`✓ ${outcome}`) : style.bad(`✗ ${outcome}`)} ${style.faint(`(exit code ${gate.exit.code})`)}`,
    ...gate.exit.reasons.flatMap((reason) => hang('    - ', reason, width)),
    ...gate.subjects.flatMap(({ growth = [] }) => growth).flatMap((each) => hang('    - ', growthText(each), width)),
    ...(advice === undefined ? [] : hang('  ', advice, width)),
  ];
}
