// Renders the progress lines of a hunt, and its summary.

import { known } from '../../../runtime/assert.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import {
  type Block,
  drawing,
  GAP,
  paragraph,
  type Row,
  separate,
  numberColumn,
  textColumn,
} from '../../report/text/layout/block.ts';
import { fixedLines } from '../../report/text/layout/fit-screen.ts';
import { renderForTerminal } from '../../report/text/layout/terminal-renderer.ts';
import type { TextOptions } from '../../report/text/layout/text.ts';
import { fit, plain } from '../../../runtime/plain-text.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Hunt, HuntFailure, HuntTry } from '../../result/documents/hunt.ts';
import type { Announced } from './hunt.ts';
import { judgeHunt } from './questions.ts';
import { describeCoverage } from '../../verdict/questions.ts';
import { EXIT } from '../../../runtime/exit-code.ts';

/** The paths of a failure's report and scenario, and the command that repeats it. */
export interface Left {
  readonly report: string;
  readonly scenario: string;
  readonly command: string;
}

const MAX_DOUBTS = 5;
const LONGEST_LINE = 300;
const DOING: Readonly<Record<HuntTry['stage'], string>> = { search: 'searching', shrink: 'shrinking', repeat: 'repeating' };

export function beginningLine(announced: Announced, elapsedMs: number): string {
  const { number, stage, planned } = announced;
  const faults = planned.map(({ words, atMs, durationMs }) => `${words} ${formatDuration(atMs)}+${formatDuration(durationMs)}`);
  const time = formatDuration(Math.max(1_000, elapsedMs));
  return plain(`[${time}] try ${number}, ${DOING[stage]}: ${describeLoads(announced)}; ${faults.join(', ') || 'no fault'}`);
}

export function endingLine({ outcome, findings, doubts, checked }: HuntTry): string {
  const result = {
    failed: `FAILED: ${findings[0]?.reason}`,
    invalid: `INVALID, not counted: ${doubts[0]}`,
    passed: `passed, ${plural(checked, 'operation')} checked`,
  }[outcome];
  return `  ${fit(plain(result.split('\n', 1)[0] ?? ''), LONGEST_LINE)}`;
}

/** Returns a text such as 'failed in 4 of 5 runs'. */
export function describeRepeats({ repeats: { failed, runs, invalid } }: HuntFailure): string {
  const others = invalid === 0 ? '' : `; ${invalid} more had no finding, but ${invalid === 1 ? 'was' : 'were'} INVALID`;
  return `${runs === 0 ? 'was not repeated' : `failed in ${failed} of ${plural(runs, 'run')}`}${others}`;
}

export function tryNumbered({ tries }: Hunt, number: number): HuntTry {
  return known(tries[number - 1], `there is a try ${number}`);
}

/** Returns the failure's reason as reported by the smallest case. */
export function reasonOf(hunt: Hunt, failure: HuntFailure): string {
  return tryNumbered(hunt, failure.smallest).findings.find(({ kind }) => kind === failure.kind)?.reason ?? failure.kind;
}

export function huntText(hunt: Hunt, left: Left | undefined, options: TextOptions): string {
  const { failure, tries, notDrawn } = hunt;
  const title = `hunt of ${hunt.scenario}, seed ${hunt.seed}, ${formatDuration(hunt.elapsedMs)}`;
  const blocks = separate([
    paragraph(hunt.status === 'interrupted' ? `${title}, interrupted` : title, { indent: 0, tone: 'strong' }),
    failure === undefined ? noFailureBlocks(hunt) : failureBlocks(hunt, failure),
    searchBlocks(hunt),
    doubtBlocks(hunt),
    tries.filter(wasCutShort).map(({ number }) => paragraph(`try ${number} was interrupted, and does not count`)),
    [...Map.groupBy(notDrawn, ({ reason }) => reason)].map(([reason, all]) =>
      paragraph(`not drawn: ${all.map(({ kind }) => kind).join(', ')} (${reason})`),
    ),
    paragraph(describeCoverage(hunt.questions), { tone: 'faint' }),
  ]);
  // Paths and commands must not wrap, so that they can be copied.
  if (left !== undefined)
    blocks.push(
      drawing(() => [fixedLines([`  report    ${left.report}`, `  scenario  ${left.scenario}`, `  repeat    ${left.command}`])]),
    );
  return renderForTerminal([GAP, ...blocks], options);
}

function noFailureBlocks(hunt: Hunt): Block[] {
  const { code, headline, reasons } = judgeHunt(hunt);
  if (hunt.status === 'broken') {
    const [first = '', ...lines] = reasons[0]?.split('\n') ?? [];
    return [paragraph(`${headline}: ${first}`, { tone: 'bad' }), { kind: 'verbatim', label: 'output', lines, indent: 2 }];
  }
  if (code === EXIT.interrupted) return [paragraph(`${headline}: nothing found so far`, { tone: 'doubtful' })];
  if (code !== EXIT.passed) return reasons.map((reason) => paragraph(`${headline}: ${reason}`, { tone: 'doubtful' }));
  const passed = paragraph(headline, { tone: 'good' });
  if (hunt.tries.some(({ outcome, checked }) => outcome === 'passed' && checked > 0)) return [passed];
  const warning =
    'No response was checked, only that services survive and operations recover. Use a checked workload, check or verify.';
  return [passed, paragraph(warning, { tone: 'doubtful' })];
}

function failureBlocks(hunt: Hunt, failure: HuntFailure): Block[] {
  const first = tryNumbered(hunt, failure.first);
  const smallest = tryNumbered(hunt, failure.smallest);
  const runs = plural(hunt.tries.filter(({ stage }) => stage === 'shrink').length, 'run');
  const shrinking = failure.shrinking === 'complete' ? runs : `${runs}; it may shrink further`;
  const rows: Row[] = [
    { cells: ['found in', `try ${first.number}: ${describeSize(first)}`] },
    { cells: ['shrunk to', `${describeSize(smallest)} (${shrinking})`] },
  ];
  for (const { words, atMs, durationMs, missed } of listBegunFaults(smallest)) {
    const effect = missed === undefined ? '' : ' (no effect was observed)';
    rows.push({ cells: ['', `at ${formatDuration(atMs)} for ${formatDuration(durationMs)}: ${words}${effect}`] });
  }
  rows.push({ cells: ['this case', { text: describeRepeats(failure), tone: 'strong' }] });
  const seen = new Set([failure.kind]);
  for (const { findings, folder } of hunt.tries) {
    for (const { kind } of findings) {
      if (!seen.has(kind)) rows.push({ cells: ['also seen', `${kind} (${folder})`] });
      seen.add(kind);
    }
  }
  return [
    { kind: 'alarm', label: 'FOUND', text: judgeHunt(hunt).headline },
    paragraph(reasonOf(hunt, failure), { indent: 4 }),
    GAP,
    { kind: 'table', asList: 'wrap', columns: [textColumn(), textColumn()], rows },
  ];
}

function listBegunFaults({ planned }: HuntTry): HuntTry['planned'] {
  return planned.filter(({ missed }) => missed !== 'skipped');
}

function describeSize(tried: HuntTry): string {
  return `${plural(listBegunFaults(tried).length, 'fault')}, ${describeLoads(tried)}`;
}

/** Summarises the search. Invalid tries are left out of the totals. */
function searchBlocks({ tries }: Hunt): Block[] {
  const search = tries.filter(({ stage }) => stage === 'search');
  const counted = search.filter(({ outcome }) => outcome !== 'invalid');
  const faults = counted.flatMap((each) => each.faults).filter(({ proven }) => proven);
  const checked = sum(counted, (each) => each.checked);
  const rows = [...Map.groupBy(faults, ({ kind }) => kind)]
    .toSorted(([a, some], [b, others]) => others.length - some.length || a.localeCompare(b))
    .map(([kind, { length }]) => ({ cells: [kind, String(length)] }));
  const sums = `${counted.length} of ${plural(search.length, 'try', 'tries')} counted, with ${plural(faults.length, 'proven fault')} and ${plural(checked, 'checked operation')}`;
  return [
    paragraph(`the search: ${sums}`, { tone: 'strong' }),
    { kind: 'table', asList: 'stack', indent: 4, columns: [textColumn(), numberColumn('')], rows },
  ];
}

function wasCutShort({ wasInterrupted }: HuntTry): boolean {
  return wasInterrupted === true;
}

function doubtBlocks({ tries, status }: Hunt): Block[] {
  const invalid = tries.filter((each) => each.stage === 'search' && each.outcome === 'invalid' && !wasCutShort(each));
  if (invalid.length === 0 || status === 'broken') return [];
  // Reasons that differ only in numbers and details are grouped.
  const shape = (reason: string): string => (reason.split(/[:;]/, 1)[0] ?? '').replaceAll(/[\d.,]+\w*/g, '');
  const reasons = invalid.map(({ doubts }) => doubts[0] ?? '');
  const groups = [...Map.groupBy(reasons, shape).values()].toSorted((a, b) => b.length - a.length);
  const verb = invalid.length === 1 ? 'was INVALID and does' : 'were INVALID and do';
  const blocks = [paragraph(`${plural(invalid.length, 'try', 'tries')} found nothing, but ${verb} not count:`)];
  for (const alike of groups.slice(0, MAX_DOUBTS)) {
    const example = fit(alike[0] ?? '', LONGEST_LINE);
    blocks.push(paragraph(alike.length === 1 ? example : `${alike.length} like: ${example}`, { indent: 4 }));
  }
  if (groups.length > MAX_DOUBTS) blocks.push(paragraph('hunt.json has the other reasons', { indent: 4 }));
  return blocks;
}

function describeLoads({ loads, durationMs }: Announced): string {
  const sizes = Object.entries(loads).map(([name, size]) => `${name} ${size}`);
  return `${sizes.join(', ')} for ${formatDuration(durationMs)}`;
}
