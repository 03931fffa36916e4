// Renders a gate as markdown for a pull request. Unchanged subjects are folded away.

import type { Gate, GateSubject } from '../../result/gate.ts';
import { countsText, quantityText } from './comparison-words.ts';
import {
  adviceText,
  bySeriousness,
  changeText,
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
import { movedCountsGrid } from './counts-markdown.ts';
import { growthText } from './growth-words.ts';
import { code, folded, grid } from './markdown.ts';
import { formatNanoseconds } from '../../../runtime/numbers.ts';
import { plainDeep } from './text.ts';

/** Subjects that a reviewer can ignore. */
const isQuiet = ({ verdict, harmless }: GateSubject) => verdict === 'same' || (verdict === 'undecided' && harmless === true);

const SIGNS: Readonly<Partial<Record<GateSubject['verdict'], string>>> = {
  slower: '❌ ',
  failed: '❌ ',
  accepted: '☑️ ',
  undecided: '❔ ',
};

/** Signs for exit codes: 0 is passed, 96 is undecided. */
const signOf = (code: number) => (code === 0 ? '✅' : code === 96 ? '❔' : '❌');

/**
 * Starts with an HTML comment that says whether anything changed, and ends in a newline. Text from
 * results cannot become markup, links, mentions or columns.
 */
export function renderGateMarkdown(original: Gate): string {
  const gate = plainDeep(original);
  const changed = bySeriousness(gate.subjects.filter((each) => !isQuiet(each)));
  const quiet = gate.subjects.filter(isQuiet);
  const moved = gate.counts.filter(({ verdict }) => verdict !== 'same');
  const injection = injectionText(gate);
  const timed = gate.counting?.timed ?? [];
  const advice = adviceText(gate);
  const isNews = changed.length + moved.length + gate.broken.length > 0 || gate.exit.code !== 0;
  const blocks = [
    // Scripts can use this to comment only on changes.
    `<!-- windtunnel: ${isNews ? 'changed' : 'unchanged'} -->`,
    `**Windtunnel ${signOf(gate.exit.code)} ${outcomeText(gate)}** · ${gateCounts(gate).join(', ') || 'nothing was measured'}${gate.counts.length === 0 ? '' : ` · ${countsText(gate.counts)}`}`,
    `${code(treeText(gate.base))} → ${code(treeText(gate.head))}`,
    injection !== undefined && code(injection),
    moved.length > 0 && movedCountsGrid(moved),
    changed.length > 0 && subjectGrid(changed),
    ...changed.flatMap(({ growth = [] }) => growth).map((each) => `- ${growthText(each, code)}`),
    ...changed.map(
      ({ id, grown = [] }) =>
        grown.length > 0 &&
        folded(
          `Functions of ${code(id)} that take more time`,
          grid(
            ['per operation', 'base', 'head', ''],
            grown.map(({ name, base, head }) => [code(name), formatNanoseconds(base), formatNanoseconds(head), '']),
          ),
        ),
    ),
    advice !== undefined &&
      (gate.subjects.length === 0 || changed.some(({ verdict }) => verdict === 'undecided')) &&
      code(advice),
    gate.broken.length > 0 && `Not measured: ${gate.broken.map(({ error }) => code(error)).join(', ')}`,
    timed.length > 0 && `${WHY_TIMED} ${timed.map(code).join(', ')}`,
    gate.skipped !== undefined && `Not run: ${gate.skipped.map(({ file, reason }) => code(`${file}: ${reason}`)).join(', ')}`,
    gate.lapsed !== undefined &&
      `Accepted for a commit that is not part of HEAD, as after a rebase: ${gate.lapsed.map(({ benchmark, commit }) => code(`${benchmark} (${commit.slice(0, 7)})`)).join(', ')}`,
    gate.added.length > 0 && `Only in HEAD: ${gate.added.map(code).join(', ')}`,
    gate.removed.length > 0 && `Only in BASE: ${gate.removed.map(code).join(', ')}`,
    gate.unused.length > 0 &&
      `Accepted, and not slower any more: ${gate.unused.map(({ benchmark }) => code(benchmark)).join(', ')}`,
    quiet.length > 0 && folded(quietText(quiet), subjectGrid(quiet)),
    `<sub>${methodText(gate)}</sub>`,
  ];
  return `${blocks.filter((block) => block !== false).join('\n\n')}\n`;
}

function quietText(quiet: readonly GateSubject[]): string {
  const same = quiet.filter(({ verdict }) => verdict === 'same').length;
  const rest = quiet.length - same;
  const said = [same > 0 && `${same} same`, rest > 0 && `${rest} undecided, probably not slower by more than 20%`];
  return said.filter((each) => each !== false).join(', ');
}

function subjectGrid(subjects: readonly GateSubject[]): string {
  return grid(
    ['', 'base', 'head', 'change', 'interval', ''],
    subjects.map((each) => [
      code(each.id),
      quantityText(each, each.base),
      quantityText(each, each.head),
      changeText(each.first.ratio),
      intervalText(each.first),
      `${SIGNS[each.verdict] ?? ''}${wordText(each)}${remarkOf(each)}`,
    ]),
  );
}

function remarkOf(subject: GateSubject): string {
  const { acceptance } = subject;
  const remark = acceptance === undefined ? remarkText(subject) : `up to ${changeText(acceptance.ratio)}: ${acceptance.reason}`;
  return remark === undefined ? '' : `: ${code(remark)}`;
}
