// The parts of a scenario's summary, in k6's order. Each is a list of lines, which may be empty.

import { join } from 'node:path';
import { formatDuration } from '../../../runtime/duration.ts';
import type { CheckResult, FaultWindow, GeneratorInstrument, ScenarioResult, SkippedFault } from '../../result/schema.ts';
import { boundOfLosses, loadsWithoutSuccess, nameOfCheck, promiseWords } from '../../result/evidence.ts';
import { workloadKind, workloadKinds } from '../../workloads/registry.ts';
import { markCount, plainTable } from './layout/block.ts';
import { memberFailureLines, diskTable } from './causes/disks.ts';
import { failureRows, mostFrequentFailure, phasesOfFailures } from './figures/failures.ts';
import { figureBlocks } from './blocks/figures.ts';
import { surveyTable } from './blocks/survey.ts';
import { operationNoun, subjectNoun } from './figures/figure-row.ts';
import { requestFigures } from './figures/figures.ts';
import { asRequests } from './figures/request-view.ts';
import { terminalLines } from './layout/terminal-renderer.ts';
import { describeCosts } from './figures/fault-cost.ts';
import { findingLines } from './causes/finding-lines.ts';
import { loadsTable, noSuccessWords } from './figures/loads-table.ts';
import { latencyTable } from './figures/latency-table.ts';
import { formatCount, formatRate, formatShare } from '../../../runtime/numbers.ts';
import { hottestLines, logLines, resourceTable } from './causes/member-sections.ts';
import { describeLinkCost } from './figures/link-cost.ts';
import { networkTable } from './figures/network-table.ts';
import { ownMetricSection } from './figures/own-metric-lines.ts';
import { pathTable } from './causes/path-table.ts';
import { describeWarnings } from './verdict/reason-sentences.ts';
import { targetWords, unavailableWords } from './verdict/reasons.ts';
import { redirectedLoads } from './figures/redirects.ts';
import { otherNamesHint } from './figures/request-remarks.ts';
import { saturationTable } from './figures/saturation-table.ts';
import { unsteadyLoads, warmUpWords } from './figures/steadiness.ts';
import { type Cell, fold, hang, rule, type Style, table, wrap, wrapFacts } from './layout/text.ts';
import { fit } from '../../../runtime/plain-text.ts';
import { sum } from '../../../runtime/sum.ts';
import { thresholdTable } from './verdict/threshold-table.ts';
import { timelineChart } from './figures/timeline-chart.ts';
import { growthTable, warnOfEmptyLists } from './causes/data-growth.ts';
import { labelLoad } from './load-labels.ts';
import { countInstances } from './causes/member-format.ts';
import { describeOutsideServers } from './causes/outside-servers.ts';
import { describeConditions } from './figures/run-conditions.ts';
import { describeSuite } from './figures/suite-sentences.ts';

/** Returns everything but the verdicts. @param folder folder of run.json, as shown to the user */
export function scenarioSections(scenario: ScenarioResult, style: Style, width: number, folder: string): string[] {
  const sections = [
    memberFailureLines(scenario, style, width),
    alarms(scenario, style, width),
    notes(scenario, style, width),
    findings(scenario, style, width),
    thresholdTable(scenario, style, width),
    checks(scenario, style, width, folder),
    ownMetricSection(scenario, style, width),
    requests(scenario, style, width),
    describeLinkCost(scenario).flatMap((sentence) => hang('  ! ', sentence, width)),
    terminalLines([{ ...surveyTable(scenario.survey), indent: 2 }], style, width),
    terminalLines([{ ...growthTable(scenario.dataGrowth), indent: 2 }], style, width),
    warnOfEmptyLists(scenario).flatMap((sentence) => hang('  ', sentence, width)),
    scenario.survey?.suite
      ? describeSuite(scenario.survey).flatMap((sentence) => hang('  ', sentence, width))
      : totals(scenario, style, width),
    terminalLines([loadsTable(scenario)], style, width),
    saturationTable(scenario, style, width),
    latencyTable(scenario, style, width),
    otherNamesHint(scenario).flatMap((hint) => hang('  ', hint, width)),
    networkTable(scenario, style, width),
    diskTable(scenario, style, width),
    terminalLines([resourceTable(scenario)], style, width),
    hottestLines(scenario, style, width),
    pathTable(scenario, style, width),
    timelineChart(asRequests(scenario), style, width),
    faults(scenario, style, width),
    errors(scenario, style, width),
    logLines(scenario, style, width, folder),
    scenario.survey?.suite ? [] : instrument(scenario, style, width),
  ];
  return [...heading(scenario, style, width), ...sections.filter((lines) => lines.length > 0).flatMap((lines) => ['', ...lines])];
}

function heading(scenario: ScenarioResult, style: Style, width: number): string[] {
  const { name, description, target, nodes, seed, durationMs } = scenario;
  const warmUp = warmUpWords(scenario);
  const facts = [
    `${target} system`,
    // An external system has no member count, because only its address is known.
    ...(nodes.length === 0 ? [] : [countInstances(nodes)]),
    ...(scenario.simulatedDisks === undefined ? [] : ['simulated disks']),
    ...(scenario.memberNetwork === 'private' ? ['private network'] : []),
    `seed ${seed}`,
    formatDuration(durationMs),
    ...(warmUp === undefined ? [] : [warmUp]),
  ];
  return [
    rule(name, style, width),
    ...wrap(description, width - 2).map((line) => `  ${line}`),
    ...wrapFacts(facts, ' ·', width - 2).map((line) => `  ${style.faint(line)}`),
  ];
}

function alarms(scenario: ScenarioResult, style: Style, width: number): string[] {
  const { status, statusReason, invalid } = scenario;
  const lines: string[] = [];
  for (const silent of loadsWithoutSuccess(scenario)) {
    lines.push(`  ${style.alarm(' FAILED ')} ${style.bad(fit(noSuccessWords(silent, scenario), width - 11))}`);
    lines.push(...hang('    ', mostFrequentFailure(scenario, silent.load) ?? '', width));
  }
  if (status !== 'complete') {
    lines.push(`  ${style.alarm(` ${status.toUpperCase()} `)} ${style.bad('not all of this scenario was run')}`);
    const [reason = '', ...output] = (statusReason ?? '').split('\n');
    lines.push(...hang('    ', reason, width), ...output.flatMap((line) => fold(`    ${line}`, width)));
  }
  if (invalid.length > 0) {
    lines.push(`  ${style.alarm(' INVALID ')} ${style.bad('do not use the numbers of this scenario:')}`);
    for (const reason of invalid) lines.push(...hang('    - ', reason, width));
  }
  const warnings = describeWarnings(scenario);
  if (warnings.length > 0) {
    lines.push(`  ${style.alarm(' WARNING ')} ${style.doubtful('this does not fail the run:')}`);
    for (const sentence of warnings) lines.push(...hang('    - ', sentence, width));
  }
  const redirected = redirectedLoads(scenario);
  if (redirected.length > 0) {
    lines.push(`  ${style.alarm(' REDIRECTED ')} ${style.doubtful('requests did not end where they were sent:')}`);
    for (const sentence of redirected) lines.push(...hang('    - ', sentence, width));
  }
  for (const sentence of describeConditions(scenario)) lines.push(...hang('  ! ', sentence, width).map(style.doubtful));
  const unsteady = unsteadyLoads(scenario);
  if (unsteady.length > 0) {
    lines.push(
      `  ${style.alarm(' NOT STEADY ')} ${style.doubtful('response times drifted, so the figures depend on the length of the run:')}`,
    );
    for (const sentence of unsteady) lines.push(...hang('    - ', sentence, width));
  }
  return lines;
}

function notes(scenario: ScenarioResult, style: Style, width: number): string[] {
  const all = [...describeOutsideServers(scenario), ...(scenario.notes ?? [])];
  return all.length === 0 ? [] : [`  ${style.strong('notes')}`, ...all.flatMap((note) => hang('    - ', note, width))];
}

function findings(scenario: ScenarioResult, style: Style, width: number): string[] {
  const lines = findingLines(scenario, style, width);
  return lines.length === 0 ? [] : [`  ${style.strong('findings')}`, ...lines];
}

/** Maximum number of lines of an explanation to show. A file has the rest. */
const MAX_EXPLANATION_LINES = 40;

function checks({ checks: all, operationsLost }: ScenarioResult, style: Style, width: number, folder: string): string[] {
  if (all.length === 0) return [];
  const lines: string[] = [];
  const nameWidth = Math.max(LOST.length, ...all.map((check) => nameOfCheck(check).length));
  for (const check of all) {
    const { verdict, operations, durationMs, counts, reason, explanation, explanationFile } = check;
    // Omit a duration of 0. If several checkers share one pass over a history, only the first of them gets its duration.
    const took = durationMs > 0 ? ` in ${formatDuration(durationMs)}` : '';
    const facts = [`${formatCount(operations)} operations${took}`, ...countedWords(counts)];
    const [symbol, paint] = VERDICTS[verdict](style);
    const first = `    ${symbol} ${nameOfCheck(check).padEnd(nameWidth)}  ${verdict.padEnd('violated'.length)}  `;
    const [head = first, ...rest] = hang(first, facts, width);
    lines.push(`    ${paint(head.slice(4, first.length))}${head.slice(first.length)}`, ...rest);
    lines.push(...promiseWords(check).flatMap((words) => hang('      ', words, width)));
    // Print the reason only if the explanation does not already contain it.
    if (reason !== undefined && explanation?.includes(reason) !== true) lines.push(...hang('      ', reason, width));
    // Keeps line breaks and indentation, because the explanation may be a text drawing.
    const drawn = (explanation ?? '').split('\n').filter((text) => text.trim() !== '');
    const shown = explanationFile === undefined ? drawn : drawn.slice(0, MAX_EXPLANATION_LINES);
    for (const line of shown) lines.push(...fold(`      ${line}`, width));
    if (explanationFile !== undefined) {
      const more = drawn.length > shown.length ? `${formatCount(drawn.length - shown.length)} more lines in ` : '';
      const whole = `      ${more}${join(folder, explanationFile)}`;
      lines.push(whole.length <= width ? whole : fit(`      ${more}${explanationFile}, beside run.json`, width));
    }
  }
  if (operationsLost !== undefined) {
    const [symbol, paint] = VERDICTS[operationsLost === 0 ? 'valid' : 'violated'](style);
    lines.push(`    ${paint(`${symbol} ${LOST.padEnd(nameWidth)}  ${boundOfLosses(all)}${formatCount(operationsLost)}`)}`);
  }
  return [`  ${style.strong('checks')}`, ...lines];
}

/** Formats a checker's counts. Leaves out counts of 0, except for `lost`. */
export function countedWords(counts: CheckResult['counts']): string[] {
  return Object.entries(counts)
    .filter(([name, count]) => count > 0 || name === 'lost')
    .map(([name, count]) => {
      const bound = name === 'lost' ? boundOfLosses([{ counts }]) : '';
      return `${bound}${formatCount(count)} ${count === 1 ? name.replace(/s$/, '') : name}`;
    });
}

const LOST = 'operations lost';

const VERDICTS = {
  valid: (style: Style) => ['✓', style.good] as const,
  violated: (style: Style) => ['✗', style.bad] as const,
  unknown: (style: Style) => ['?', style.doubtful] as const,
};

/** Returns the screen's table with all its rows. Results of older versions have only the tables that follow it. */
function requests(scenario: ScenarioResult, style: Style, width: number): string[] {
  if (scenario.requests === undefined) return [];
  const lines = terminalLines(figureBlocks(scenario, [requestFigures(scenario)]), style, width);
  return lines.length === 0 ? [] : [`  ${style.strong(`${subjectNoun(scenario)}s`)}`, ...lines];
}

function totals(scenario: ScenarioResult, style: Style, width: number): string[] {
  const { totals: all } = scenario;
  const title = operationNoun(scenario) === 'iteration' ? 'iterations' : 'totals';
  const columns = [
    ['scheduled', formatCount(all.scheduled)],
    ['started', formatCount(all.started)],
    ['ok', formatCount(all.ok)],
    ['ok/s', formatRate(all.okPerSecond)],
    ['fail', formatCount(all.fail)],
    ['info', markCount(all.info, 'doubtful')],
    ['dropped', markCount(all.dropped, 'doubtful')],
  ] as const;
  const [heads, cells] = [columns.map(([head]) => head), columns.map(([, cell]) => cell)];
  return [
    ...terminalLines([plainTable(title, heads, [['', ...cells]])], style, width),
    ...hang('    ', conditionWords(all) ?? '', width).map(style.faint),
  ];
}

/** Explains successes that changed nothing. Undefined if there are none. */
export function conditionWords({ conditionNotMet = 0 }: ScenarioResult['totals']): string | undefined {
  if (conditionNotMet === 0) return undefined;
  return `${formatCount(conditionNotMet)} of the ok operations changed nothing: their condition did not hold, as when a compare-and-set finds another value`;
}

function faults(scenario: ScenarioResult, style: Style, width: number): string[] {
  const { faults: all, skippedFaults = [], status } = scenario;
  if (all.length + skippedFaults.length === 0) return [];
  return [
    `  ${style.strong('faults')}`,
    ...all.flatMap((fault) =>
      status === 'interrupted' && isUnjudged(fault)
        ? unjudgedLines(fault, style, width)
        : faultLines(fault, scenario, style, width),
    ),
    ...skippedFaults.flatMap((fault) => skippedLines(fault, style, width)),
  ];
}

/** Whether the result was saved while the scenario ran, before the fault's effect was checked. */
function isUnjudged({ proof, windowEndMs }: FaultWindow): boolean {
  return !proof.proven && proof.observations.length === 0 && windowEndMs === undefined;
}

function unjudgedLines({ kind, target, startMs, endMs }: FaultWindow, style: Style, width: number): string[] {
  const words = `${kind} of ${target}, ${formatDuration(startMs)} to ${formatDuration(endMs)}: not judged, because the run did not end`;
  return hang('    ? ', words, width).map(style.doubtful);
}

function skippedLines({ kind, target, atMs, reason }: SkippedFault, style: Style, width: number): string[] {
  return hang('    – ', `${kind} of ${target} at ${formatDuration(atMs)} skipped: ${reason}`, width).map(style.doubtful);
}

/** Note for a fault that overlaps another fault. */
export const SHARED_FIGURES = 'another fault overlaps this one, so these figures show the effect of both';

function faultLines(fault: FaultWindow, scenario: ScenarioResult, style: Style, width: number): string[] {
  const { kind, target, nodes, startMs, endMs, proof, ...times } = fault;
  const window = `    ${proof.proven ? '✓' : '✗'} ${kind} of ${targetWords({ target, nodes })}, ${formatDuration(startMs)} to ${formatDuration(endMs)}`;
  const observations = proof.observations.length === 0 ? 'no observed effect' : proof.observations;
  const recovery = recoveryTimes(times, scenario).map(([name, value]) => `${name} ${value}`);
  return [
    proof.proven ? `    ${style.good('✓')}${fit(window, width).slice(5)}` : style.bad(fit(window, width)),
    ...hang(`      ${proof.proven ? 'proven:     ' : 'NOT PROVEN: '}`, observations, width).map((line) =>
      proof.proven ? line : style.bad(line),
    ),
    ...hang('      recovery:   ', recovery, width),
    ...hang('      operations: ', operationFacts(times), width),
    ...hang('      each:       ', describeCosts(fault, scenario), width),
    ...hang('      latency:    ', recoveryWords(times) ?? '', width),
    ...(times.overlaps === true ? hang('      shared:     ', SHARED_FIGURES, width) : []),
  ];
}

/** Counts the operations in a fault's window. Empty for results of older versions. */
export function operationFacts({ operations, errors: failed, windowEndMs, ...times }: Partial<FaultWindow>): string[] {
  if (operations === undefined || failed === undefined || windowEndMs === undefined) return [];
  const share = operations === 0 ? '' : ` (${formatShare(failed / operations)})`;
  const { unavailableMs, unavailableGapMs = 0 } = times;
  return [
    `${formatCount(operations)} due until ${formatDuration(windowEndMs)}`,
    `${formatCount(failed)} failed${share}`,
    ...(unavailableMs === undefined || (unavailableMs === 0 && failed === operations)
      ? []
      : [
          unavailableMs === 0
            ? `never longer than ${formatDuration(unavailableGapMs)} without a success`
            : `unavailable for ${unavailableWords(unavailableMs, times)}`,
        ]),
  ];
}

/** Explains whether p99 recovered after a fault. Undefined for results of older versions. */
export function recoveryWords(fault: Partial<FaultWindow>): string | undefined {
  const { recoveredMs, recoveryLimitMs, notRecovered, recoveryUnknown } = fault;
  const limit = recoveryLimitMs === undefined ? '' : ` (${formatDuration(recoveryLimitMs)} or less)`;
  if (recoveredMs === 0) return `p99 within 20% of its baseline${limit} as soon as the fault ended`;
  if (recoveredMs !== undefined)
    return `p99 back within 20% of its baseline${limit} ${formatDuration(recoveredMs)} after the fault ended`;
  if (notRecovered === true) return `p99 NOT BACK within 20% of its baseline${limit}`;
  return recoveryUnknown === undefined ? undefined : `whether p99 came back is unknown: ${recoveryUnknown}`;
}

/**
 * Returns the times until a new leader and the first write, and the longest gap between writes. Leaves out the times that do not
 * apply.
 */
export function recoveryTimes(
  { electionMs, firstWriteMs, longestWriteGapMs }: Partial<FaultWindow>,
  { roles, configuration }: Pick<ScenarioResult, 'roles' | 'configuration'>,
): (readonly [string, string])[] {
  const loads = Object.values((configuration['loads'] ?? {}) as Record<string, { workload?: { kind?: string } }>);
  const mayOnlyRead = loads.some(({ workload: { kind = '' } = {} }) => workloadKinds.has(kind) && workloadKind(kind).mayOnlyRead);
  const [one, many] = mayOnlyRead ? ['success', 'successes'] : ['write', 'writes'];
  return [
    ...(roles.some(({ role }) => role === 'leader') ? [['start to new leader', orNever(electionMs)] as const] : []),
    ...(longestWriteGapMs === undefined
      ? []
      : [
          [`start to first ${one}`, orNever(firstWriteMs)] as const,
          [`longest gap between ${many}`, formatDuration(longestWriteGapMs)] as const,
        ]),
  ];
}

function orNever(ms: number | undefined): string {
  return ms === undefined ? 'not seen' : formatDuration(ms);
}

/** Maximum number of error codes to show for each load. */
const MAX_ERROR_ROWS = 20;

function errors(scenario: ScenarioResult, style: Style, width: number): string[] {
  const ofLoads = [...Map.groupBy(failureRows(scenario), ({ load }) => load).values()];
  const all = ofLoads.flatMap((own) => own.slice(0, MAX_ERROR_ROWS));
  const rest = ofLoads.flatMap((own) => own.slice(MAX_ERROR_ROWS));
  if (all.length === 0) return [];
  const phases = phasesOfFailures(all);
  const rows = all.map(({ load, code, outcome, count, phases: counts }, at): (Cell | string)[] => [
    load === undefined || load === all[at - 1]?.load ? '' : labelLoad(load, scenario),
    code,
    { text: CERTAINTY[outcome], paint: outcome === 'info' ? style.doubtful : style.faint },
    formatCount(count),
    ...phases.map((phase) => formatCount(counts.get(phase) ?? 0)),
  ]);
  const heads = ['', '', '', 'all', ...phases].map((text) => ({ text, paint: style.faint }));
  const [head = '', ...lines] = table([heads, ...rows], { align: `lllr${'r'.repeat(phases.length)}`, width, elastic: 1 });
  const samples = all.map(({ sample }) => (sample === undefined ? [] : hang('        ', sample, width).map(style.faint)));
  const others = formatCount(sum(rest, ({ count }) => count));
  return [
    `  ${style.strong('errors')}`,
    head,
    ...lines.flatMap((line, at) => [line, ...(samples[at] ?? [])]),
    ...(rest.length === 0 ? [] : hang('    ', `and ${others} errors with rarer codes, which run.json and the page list`, width)),
  ];
}

/** Labels that say whether an operation with this outcome was applied. */
export const CERTAINTY = { ok: 'ok, applied', fail: 'fail, not applied', info: 'info, maybe applied' };

function instrument({ instrument: all, phases }: ScenarioResult, style: Style, width: number): string[] {
  const { lag, eventLoopDelay, cpu, generators = [] } = all;
  const facts = [
    `started late by ${lag.p99 === undefined ? '' : `p99 ${formatDuration(lag.p99)}, `}at most ${formatDuration(lag.max)}`,
    `event loop late by p99 ${formatDuration(eventLoopDelay.p99)}, at most ${formatDuration(eventLoopDelay.max)}`,
    `${cpu.toFixed(2)} cores`,
    ...worstMoment(generators, phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0),
  ];
  return [`  ${style.strong('load generator')}`, ...wrapFacts(facts, ' ·', width - 4).map((line) => `    ${line}`)];
}

/** Says when the generators were furthest behind their schedule after the warm-up, and which generator that was. */
function worstMoment(generators: readonly GeneratorInstrument[], warmupMs: number): string[] {
  const moments = generators
    .flatMap(({ generator, moments: all }) => all.map((moment) => ({ ...moment, generator, lagMax: moment.lagMax ?? 0 })))
    .filter(({ atMs }) => atMs >= warmupMs);
  const [first, ...others] = moments;
  if (first === undefined) return [];
  const worst = others.reduce((found, moment) => (moment.lagMax > found.lagMax ? moment : found), first);
  const who = generators.length === 1 ? '' : `generator ${worst.generator} of ${generators.length} `;
  return [`worst: ${who}at ${formatDuration(worst.atMs)}, ${formatDuration(worst.lagMax)} late`];
}
