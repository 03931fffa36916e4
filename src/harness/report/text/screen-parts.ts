// What the screen shows of one scenario. The reasons for the exit code follow after all scenarios.

import { join } from 'node:path';
import { formatDuration } from '../../../runtime/duration.ts';
import { isAboutFailures, loadsWithoutSuccess } from '../../result/evidence.ts';
import type { ScenarioResult, ThresholdResult } from '../../result/schema.ts';
import { type FailureRow, failureRows } from './failures.ts';
import { figuresOf, timesLegend } from './figures.ts';
import { findingLines } from './finding-lines.ts';
import { clip, RANK, type ScreenPart } from './fit-screen.ts';
import { memberScreenParts } from './member-sections.ts';
import { formatBytes, formatCount } from '../../../runtime/numbers.ts';
import { ownFigureLines, ownFigures } from './own-metric-lines.ts';
import { describeWarnings } from './reason-sentences.ts';
import { briefReasonsOf, faultDoubts } from './reasons.ts';
import { redirectedLoads } from './redirects.ts';
import { saturationTable } from './saturation-table.ts';
import { unsteadyLoads } from './steadiness.ts';
import { type Cell, fold, hang, type Style, table } from './text.ts';
import { fit } from '../../../runtime/plain-text.ts';
import { askedThresholds, thresholdRows } from './threshold-table.ts';
import { askedVerdicts } from './verdict-lines.ts';

export const SPACE: ScreenPart = { rank: RANK.space, items: [['']] };

/** Most lines of a sentence, and of a drawing or a program's output. */
const SENTENCE_LINES = 3;
const QUOTED_LINES = 12;

/** @param folder folder of run.json, as shown to the user */
export function scenarioParts(scenario: ScenarioResult, style: Style, width: number, folder: string): ScreenPart[] {
  const sentences = (lead: string, all: readonly string[]): string[][] =>
    all.map((text) => clip(hang(`    ${lead} `, text, width), SENTENCE_LINES, width));
  const skipped = (scenario.skippedFaults ?? []).map(({ kind, target, reason }) => `${kind} of ${target} skipped: ${reason}`);
  const unsteady = unsteadyLoads(scenario).map((text) => `not steady: ${text}`);
  const redirected = redirectedLoads(scenario).map((text) => `redirected: ${text}`);
  return [
    { rank: RANK.fixed, items: [[heading(scenario, style, width), ...alarm(scenario, style, width)]] },
    SPACE,
    ...figures(scenario, style, width),
    SPACE,
    ...thresholds(scenario, style, width),
    { rank: RANK.cause, items: verdicts(scenario, style, width) },
    {
      rank: RANK.cause,
      items: sentences('!', describeWarnings(scenario)).map((lines) => lines.map(style.doubtful)),
      keep: 1,
      more: (count) => style.doubtful(`    ! ${counted(count, 'more warning')} on the page`),
    },
    {
      rank: RANK.cause,
      items: sentences('!', [...redirected, ...faultDoubts(scenario)]).map((lines) => lines.map(style.doubtful)),
      keep: 1,
    },
    { rank: RANK.figure, items: ownFigures(scenario).map((each) => ownFigureLines(each, style, width)), keep: 1 },
    failures(scenario, style, width),
    { rank: RANK.figure, items: sentences('·', briefReasonsOf(scenario)), keep: 1 },
    ...findings(scenario, style, width),
    ...memberScreenParts(scenario, style, width, folder),
    { rank: RANK.detail, items: sentences('!', [...unsteady, ...(scenario.notes ?? []), ...skipped]), keep: 1 },
    ...quotations(scenario, width, folder),
  ];
}

function heading(scenario: ScenarioResult, style: Style, width: number): string {
  const name = fit(scenario.name, width - 2);
  const room = width - 4 - name.length;
  const facts = scenarioFacts(scenario).filter((_, at, all) => all.slice(0, at + 1).join(' · ').length <= room);
  return `  ${style.strong(name)}  ${style.faint(facts.join(' · '))}`.trimEnd();
}

/** Its length, seed, members and traffic. The most important comes first. */
export function scenarioFacts({ durationMs, seed, nodes, network = [], simulatedDisks }: ScenarioResult): string[] {
  const sum = (name: 'connections' | 'bytesReceived'): number => network.reduce((total, each) => total + each[name], 0);
  return [
    formatDuration(durationMs),
    `seed ${seed}`,
    ...(nodes.length === 0 ? [] : [counted(nodes.length, 'member')]),
    ...(simulatedDisks === undefined ? [] : ['simulated disks']),
    ...(sum('connections') === 0 ? [] : [counted(sum('connections'), 'connection')]),
    ...(sum('bytesReceived') === 0 ? [] : [`${formatBytes(sum('bytesReceived'))} received`]),
  ];
}

function counted(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
}

function alarm({ status, invalid }: ScenarioResult, style: Style, width: number): string[] {
  const line = (label: string, text: string): string[] => [
    `  ${style.alarm(` ${label} `)} ${style.bad(fit(text, width - label.length - 5))}`,
  ];
  if (invalid.length > 0) return line('INVALID', 'do not use these numbers; the reasons are below');
  return status === 'complete' ? [] : line(status.toUpperCase(), 'not all of it was run');
}

function figures(scenario: ScenarioResult, style: Style, width: number): ScreenPart[] {
  const { heads, rows, totals } = figuresOf(scenario);
  const cells = rows.map(({ name, values, hasFailures }): (Cell | string)[] => [
    name,
    ...values.map((text, at) => ({ text, ...(heads[at + 1] === 'failed' && hasFailures && { paint: style.bad }) })),
  ]);
  const faint = heads.map((text) => ({ text, paint: style.faint }));
  const [head = '', ...lines] = table([faint, ...cells], { align: 'l'.padEnd(heads.length, 'r'), width });
  const more = (count: number): string => style.faint(`    and ${formatCount(count)} more`);
  const legend = hang('    ', timesLegend(scenario), width).map(style.faint);
  const steps = saturationTable(scenario, style, width);
  return [
    { rank: RANK.fixed, head: [head], items: lines.slice(0, totals).map((line) => [line]) },
    // A flow's requests are its main figures. The loads of other scenarios are a detail.
    {
      items: lines.slice(totals).map((line) => [line]),
      ...(scenario.steps ? { rank: RANK.figure, more } : { rank: RANK.aside }),
    },
    { rank: RANK.figure, items: legend.length === 0 ? [] : [legend] },
    { rank: RANK.figure, items: steps.length === 0 ? [] : [steps] },
  ];
}

function thresholds(scenario: ScenarioResult, style: Style, width: number): ScreenPart[] {
  const asked = askedThresholds(scenario);
  const rows = thresholdRows(asked, style, width);
  const itemsOf = (is: (result: ThresholdResult) => boolean): string[][] =>
    rows.filter((_, at) => is(asked[at] as ThresholdResult));
  const [held, missed] = [itemsOf(({ passed }) => passed), itemsOf(({ passed }) => !passed)];
  const others = (count: number, of: readonly unknown[]): string =>
    counted(count, count < of.length ? 'more threshold' : 'threshold');
  return [
    { rank: RANK.detail, items: held, more: (count) => `    ${style.good('✓')} ${others(count, held)} held` },
    { rank: RANK.verdict, items: missed, keep: 1, more: (count) => style.bad(`    ✗ ${others(count, missed)} did not hold`) },
  ];
}

function verdicts(scenario: ScenarioResult, style: Style, width: number): string[][] {
  return askedVerdicts(scenario).map(({ symbol, mood, words }) =>
    clip(hang(`    ${symbol} `, words, width), SENTENCE_LINES, width).map((line) =>
      line.replace(/^ {4}\S/, () => `    ${style[mood](symbol)}`),
    ),
  );
}

/** The most frequent first. Errors that a flow caught follow, unless it also failed with them. */
export function shownFailures(scenario: ScenarioResult): FailureRow[] {
  const own = failureRows(scenario);
  const caught = failureRows({ ...scenario, failures: scenario.stepFailures ?? [] }).filter(
    ({ load, code }) => !own.some((row) => row.load === load && row.code === code),
  );
  return [own, caught].flatMap((rows) => rows.toSorted((a, b) => b.count - a.count));
}

/** Such as 'HTTP_500 in buyers, maybe applied'. */
export function failureName({ load, code, outcome }: FailureRow, { loads = [] }: ScenarioResult): string {
  return `${code}${loads.length > 1 && load !== undefined ? ` in ${load}` : ''}${outcome === 'info' ? ', maybe applied' : ''}`;
}

function failures(scenario: ScenarioResult, style: Style, width: number): ScreenPart {
  const rows = shownFailures(scenario);
  // The reason for the exit code names the failure of a load that had no success.
  const isSaid = rows.length === 1 && loadsWithoutSuccess(scenario).some(({ load }) => load === rows[0]?.load);
  const items = (isSaid ? [] : rows).map((row) => {
    const words = `${formatCount(row.count)} failed with ${failureName(row, scenario)}${row.sample === undefined ? '' : `: ${row.sample}`}`;
    return clip(hang('    ✗ ', words, width), SENTENCE_LINES, width).map(style.doubtful);
  });
  const more = (count: number): string => {
    const failed = rows.slice(-count).reduce((sum, row) => sum + row.count, 0);
    return style.doubtful(
      `    ✗ ${formatCount(failed)} failed with ${counted(count, count < rows.length ? 'other error' : 'error')}`,
    );
  };
  return { rank: RANK.cause, items, keep: 1, more };
}

/** What is not known matters only if a threshold on speed was missed. */
function findings({ diagnosis, thresholds: all }: ScenarioResult, style: Style, width: number): ScreenPart[] {
  if (diagnosis === undefined) return [];
  const only = (some: Partial<typeof diagnosis>): string[] =>
    findingLines({ diagnosis: { ...diagnosis, findings: [], notKnown: [], ...some } }, style, width);
  const open = all.every((each) => each.passed || isAboutFailures(each)) ? [] : diagnosis.notKnown;
  return [
    {
      rank: RANK.cause,
      items: diagnosis.findings.map((finding) => only({ findings: [finding] })),
      keep: 1,
      more: (count) => `    ▸ ${counted(count, count < diagnosis.findings.length ? 'more finding' : 'finding')} on the page`,
    },
    { rank: RANK.aside, items: open.map((question) => only({ notKnown: [question] })) },
  ];
}

/** Drawings of violations, and the last words of programs. They keep their line breaks. */
function quotations({ checks, casualties = [], statusReason = '' }: ScenarioResult, width: number, folder: string): ScreenPart[] {
  const quoted = (lines: readonly string[], head: readonly string[] = []): ScreenPart => ({
    rank: RANK.figure,
    head,
    items: lines.filter((line) => line.trim() !== '').map((line) => clip(fold(`      ${line}`, width), SENTENCE_LINES, width)),
  });
  const [reason = '', ...output] = statusReason.split('\n');
  // The verdict has the reason. Its last sentence says what is quoted.
  const source = fold(`    ${reason.split(/(?<=\.) (?=[A-Z])/).at(-1)}`, width);
  return [
    ...checks.flatMap(({ explanation = '', explanationFile: file }): ScreenPart[] => [
      quoted(explanation.split('\n').slice(0, QUOTED_LINES), ['']),
      { rank: RANK.cause, items: file === undefined ? [] : [[`      ${join(folder, file)}`]] },
    ]),
    ...casualties.map(({ member, lastLines }) => quoted(lastLines.slice(-QUOTED_LINES), [`    the last lines of ${member}:`])),
    quoted(output.slice(-QUOTED_LINES), source),
  ];
}
