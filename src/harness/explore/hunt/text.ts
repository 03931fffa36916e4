// Renders the progress lines of a hunt, and its summary.

import { known } from '../../../runtime/assert.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { hang, joinSections, layoutOf, plainDeep, type Style, table, type TextOptions } from '../../report/text/layout/text.ts';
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

export function huntText(whole: Hunt, left: Left | undefined, options: TextOptions): string {
  const hunt = plainDeep(whole);
  const { style, width } = layoutOf(options);
  const { failure } = hunt;
  const title = `hunt of ${hunt.scenario}, seed ${hunt.seed}, ${formatDuration(hunt.elapsedMs)}`;
  return joinSections([
    [style.strong(`${title}${hunt.status === 'interrupted' ? ', interrupted' : ''}`)],
    failure === undefined ? nothingLines(whole, style, width) : failureLines(hunt, failure, style, width),
    searchLines(hunt, style, width),
    doubtLines(hunt, width),
    hunt.tries.filter(wasCutShort).map(({ number }) => `  try ${number} was interrupted, and does not count`),
    [...Map.groupBy(hunt.notDrawn, ({ reason }) => reason)].flatMap(([reason, all]) =>
      hang('  not drawn: ', `${all.map(({ kind }) => kind).join(', ')} (${reason})`, width),
    ),
    hang('  ', describeCoverage(hunt.questions), width).map(style.faint),
    left === undefined ? [] : [`  report    ${left.report}`, `  scenario  ${left.scenario}`, `  repeat    ${left.command}`],
  ]);
}

function nothingLines(hunt: Hunt, style: Style, width: number): string[] {
  const { status, tries } = hunt;
  const { code, headline, reasons } = judgeHunt(hunt);
  if (status === 'broken') {
    const [first = '', ...output] = reasons[0]?.split('\n').map(plain) ?? [];
    return [...hang(`  ${headline}: `, first, width).map(style.bad), ...output.map((line) => `  ${line}`)];
  }
  if (code === EXIT.interrupted) return [style.doubtful(`  ${headline}: nothing found so far`)];
  if (code !== EXIT.passed) return reasons.flatMap((reason) => hang(`  ${headline}: `, plain(reason), width)).map(style.doubtful);
  const passed = tries.filter(({ outcome }) => outcome === 'passed');
  const isBlind = passed.every(({ checked }) => checked === 0);
  return [
    style.good(`  ${headline}`),
    ...(isBlind
      ? hang(
          '  ',
          'No response was checked, only that services survive and operations recover. Use a checked workload, check or verify.',
          width,
        ).map(style.doubtful)
      : []),
  ];
}

function failureLines(hunt: Hunt, failure: HuntFailure, style: Style, width: number): string[] {
  const [first, smallest] = [tryNumbered(hunt, failure.first), tryNumbered(hunt, failure.smallest)];
  const begun = ({ planned }: HuntTry) => planned.filter(({ missed }) => missed !== 'skipped');
  const size = (each: HuntTry): string => `${plural(begun(each).length, 'fault')}, ${describeLoads(each)}`;
  const runs = plural(hunt.tries.filter(({ stage }) => stage === 'shrink').length, 'run');
  const others = new Map(
    hunt.tries.toReversed().flatMap(({ findings, folder }) => findings.map(({ kind }) => [kind, folder] as const)),
  );
  others.delete(failure.kind);
  return [
    `  ${style.alarm(' FOUND ')} ${style.bad(judgeHunt(hunt).headline)}`,
    ...hang('    ', reasonOf(hunt, failure), width),
    '',
    ...hang('  found in   ', `try ${first.number}: ${size(first)}`, width),
    ...hang(
      '  shrunk to  ',
      `${size(smallest)} (${runs}${failure.shrinking === 'complete' ? '' : '; it may shrink further'})`,
      width,
    ),
    ...begun(smallest).flatMap(({ words, atMs, durationMs, missed }) =>
      hang(
        '               ',
        `at ${formatDuration(atMs)} for ${formatDuration(durationMs)}: ${words}${missed === undefined ? '' : ' (no effect was observed)'}`,
        width,
      ),
    ),
    ...hang('  this case  ', describeRepeats(failure), width).map(style.strong),
    ...[...others].flatMap(([kind, folder]) => hang('  also seen  ', `${kind} (${folder})`, width)),
  ];
}

/** Summarises the search. Invalid tries are left out of the totals. */
function searchLines({ tries }: Hunt, style: Style, width: number): string[] {
  const search = tries.filter(({ stage }) => stage === 'search');
  const counted = search.filter(({ outcome }) => outcome !== 'invalid');
  const faults = counted.flatMap((each) => each.faults).filter(({ proven }) => proven);
  const checked = sum(counted, (each) => each.checked);
  const rows = [...Map.groupBy(faults, ({ kind }) => kind)]
    .toSorted(([a, some], [b, others]) => others.length - some.length || a.localeCompare(b))
    .map(([kind, { length }]) => [kind, String(length)]);
  const sums = `${counted.length} of ${plural(search.length, 'try', 'tries')} counted, with ${plural(faults.length, 'proven fault')} and ${plural(checked, 'checked operation')}`;
  return [
    ...hang('  the search: ', sums, width).map(style.strong),
    ...(rows.length === 0 ? [] : table(rows, { align: 'lr', indent: 4, width })),
  ];
}

function wasCutShort({ wasInterrupted }: HuntTry): boolean {
  return wasInterrupted === true;
}

function doubtLines({ tries, status }: Hunt, width: number): string[] {
  const invalid = tries.filter((each) => each.stage === 'search' && each.outcome === 'invalid' && !wasCutShort(each));
  if (invalid.length === 0 || status === 'broken') return [];
  // Reasons that differ only in numbers and details are grouped.
  const shape = (reason: string): string => (reason.split(/[:;]/, 1)[0] ?? '').replaceAll(/[\d.,]+\w*/g, '');
  const groups = [
    ...Map.groupBy(
      invalid.map(({ doubts }) => doubts[0] ?? ''),
      shape,
    ).values(),
  ].toSorted((a, b) => b.length - a.length);
  return [
    `  ${plural(invalid.length, 'try', 'tries')} found nothing, but ${invalid.length === 1 ? 'was INVALID and does' : 'were INVALID and do'} not count:`,
    ...groups
      .slice(0, MAX_DOUBTS)
      .flatMap((all) => hang(all.length === 1 ? '    ' : `    ${all.length} like: `, fit(all[0] ?? '', LONGEST_LINE), width)),
    ...(groups.length > MAX_DOUBTS ? ['    hunt.json has the other reasons'] : []),
  ];
}

function describeLoads({ loads, durationMs }: Announced): string {
  const sizes = Object.entries(loads).map(([name, size]) => `${name} ${size}`);
  return `${sizes.join(', ')} for ${formatDuration(durationMs)}`;
}
