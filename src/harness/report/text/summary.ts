// The terminal summary of a run: the measurements in k6's order, the verdicts, and what to do next.

import { medianOf } from '../../../runtime/median.ts';
import { plainTable, type Row } from './layout/block.ts';
import { dirname } from 'node:path';
import { isCountOnly } from '../../result/parts/microbenchmarks.ts';
import { formatBenchmarkCounts } from './figures/benchmark-counts.ts';
import type { Microbenchmark, Run } from '../../result/schema.ts';
import { headlineTable } from './figures/headline.ts';
import { terminalLines } from './layout/terminal-renderer.ts';
import { type NextStep, nextSteps } from './verdict/next-steps.ts';
import { formatBytes, formatCount, formatRate, formatShare, plural, instructionsText } from '../../../runtime/numbers.ts';
import { observerSection } from './causes/observer-section.ts';
import { outcomeOf } from './verdict/outcome.ts';
import { reasonsOf } from './verdict/reasons.ts';
import { scenarioSections } from './scenario-sections.ts';
import { hang, joinSections, layoutOf, plainDeep, rule, type Style, table, type TextOptions, wrapFacts } from './layout/text.ts';
import { fit } from '../../../runtime/plain-text.ts';
import { verdictLines } from './verdict/verdict-lines.ts';
import { describeCoverage } from '../../verdict/questions.ts';
import { explainSpread, explainUnsettled, formatMedian } from './figures/benchmark-spread.ts';

export interface SummaryOptions extends TextOptions {
  /** Path of the result, as shown to the user. */
  readonly path: string;
  /** Path of the result's page, if there is one. */
  readonly page?: string;
  /** Commands to suggest. Default: depends on the outcome of the run. */
  readonly next?: readonly NextStep[];
}

/** Returns text that ends in a newline. Text from the run cannot contain terminal escapes. */
export function renderSummary(original: Run, options: SummaryOptions): string {
  const run = plainDeep(original);
  const { style, width } = layoutOf(options);
  return joinSections([
    heading(run, style, width),
    ...run.scenarios.map((scenario) => scenarioSections(scenario, style, width, dirname(plainDeep(options.path)))),
    microbenchmarks(
      run.microbenchmarks.filter((each) => !isCountOnly(each)),
      style,
      width,
    ),
    countedBenchmarks(run.microbenchmarks.filter(isCountOnly), style, width),
    observerSection(run.observerCost, style, width),
    verdicts(run, style, width),
    ending(run, plainDeep({ ...options, next: options.next ?? nextSteps(run) }), style, width),
  ]);
}

function heading({ id, profile, status, unfinished, environment: on }: Run, style: Style, width: number): string[] {
  const facts = [
    on.cpuModel,
    plural(on.cores, 'core'),
    formatBytes(on.memoryBytes),
    `${on.platform} ${on.kernel}`,
    `node ${on.nodeVersion}`,
    ...(on.containerised ? ['in a container'] : []),
    ...(on.ci ? ['in CI'] : []),
    `load ${on.loadAverage.map((load) => load.toFixed(2)).join(' ')}`,
    ...(on.git === undefined ? [] : [commitText(on.git)]),
  ];
  const title = [`windtunnel ${id}`, ...(profile === undefined ? [] : [`profile ${profile}`])].join(' · ');
  return [
    style.strong(fit(title, width)),
    ...wrapFacts(facts, ' ·', width).map(style.faint),
    ...(unfinished === true
      ? [`${style.alarm(' UNFINISHED ')} ${style.bad('the run was killed, or is still running; this is all it saved')}`]
      : []),
    ...(status === 'interrupted' && unfinished !== true
      ? [`${style.alarm(' INTERRUPTED ')} ${style.bad('this is what had been measured until then')}`]
      : []),
  ];
}

/** Describes a commit, such as 'commit eb14d2c on main with changes'. */
export function commitText({ commit, branch, dirty }: { commit: string; branch?: string | undefined; dirty: boolean }): string {
  const where = branch === undefined ? '' : ` on ${branch}`;
  return `commit ${commit.slice(0, 7)}${where}${dirty ? ' with changes' : ''}`;
}

function microbenchmarks(all: readonly Microbenchmark[], style: Style, width: number): string[] {
  if (all.length === 0) return [];
  const isCounted = all.some(({ instructions }) => instructions !== undefined);
  const heads = ['median', '±', 'ops/s', 'samples', 'heap/op', ...(isCounted ? ['instructions/op'] : [])];
  const rows = all.map((each): Row['cells'] => {
    const { id, nanoseconds, samples, operationsPerSecond = 0, heapBytesPerOperation } = each;
    if (each.status === 'idle') return [`  ${id}`, { text: 'no work', tone: 'faint' }];
    if (each.status === 'failed' || nanoseconds === undefined)
      return [
        { text: `✗ ${id}`, tone: 'bad' },
        { text: 'failed', tone: 'bad' },
      ];
    return [
      `  ${id}`,
      { text: formatMedian(each), tone: 'strong' },
      formatShare(spreadOf(nanoseconds)),
      formatRate(operationsPerSecond),
      formatCount(samples),
      heapBytesPerOperation === undefined ? '–' : formatBytes(heapBytesPerOperation),
      ...(isCounted ? [countedText(each)] : []),
    ];
  });
  const failures = all.filter(({ status }) => status === 'failed');
  const uncounted = [...Map.groupBy(all, ({ notCounted }) => notCounted)].flatMap(([why, of]) =>
    why === undefined ? [] : hang('  ', `not counted: ${of.map(({ id }) => id).join(', ')}: ${why}`, width).map(style.doubtful),
  );
  return [
    rule('microbenchmarks', style, width),
    ...terminalLines([plainTable('', heads, rows)], style, width),
    ...uncounted,
    ...failures.flatMap(({ id, error }) => hang('    ', `${id}: ${error ?? 'no reason given'}`, width).map(style.bad)),
    `  ${style.faint(explainSpread(all))}`,
    ...explainUnsettled(all).flatMap((text) => hang('  ', text, width).map(style.doubtful)),
    ...(all.some(({ status }) => status === 'idle')
      ? hang(
          '  ',
          'no work: a call takes as long as one that does nothing. Perhaps it was optimised away: return its result.',
          width,
        ).map(style.faint)
      : []),
  ];
}

export function countedText({ instructions }: Microbenchmark): string {
  return instructions === undefined ? '–' : instructionsText(medianOf(instructions));
}

/** Returns the wider half of the median's 95 % interval, as a share of the median. */
export function spreadOf({ median, interval95: [low, high] }: NonNullable<Microbenchmark['nanoseconds']>): number {
  return Math.max(high - median, median - low) / median;
}

function countedBenchmarks(all: readonly Microbenchmark[], style: Style, width: number): string[] {
  if (all.length === 0) return [];
  return [
    rule('counts per operation', style, width),
    ...all.flatMap((each) => [`  ${style.strong(fit(each.id, width - 2))}`, ...hang('    ', formatBenchmarkCounts(each), width)]),
  ];
}

function verdicts({ scenarios }: Run, style: Style, width: number): string[] {
  if (scenarios.length === 0) return [];
  return [
    rule('verdicts', style, width),
    ...scenarios.flatMap((scenario) => [
      `  ${style.strong(fit(scenario.name, width - 2))}`,
      ...reasonsOf(scenario).flatMap((sentence) => hang('    ', sentence, width)),
      ...terminalLines([headlineTable(scenario)], style, width),
      ...verdictLines(scenario, style, width),
    ]),
  ];
}

function ending(run: Run, { path, page, next = [] }: SummaryOptions, style: Style, width: number): string[] {
  const { passed, words, reasons } = outcomeOf(run);
  const outcome = passed ? style.good(`✓ ${words}`) : style.bad(`✗ ${words}`);
  const indent = 2 + 'result  '.length;
  const whole = next.map(({ command, why }) => [
    { text: command, paint: style.strong },
    { text: why, paint: style.faint },
  ]);
  // Never truncate a command, so that it can be copied. If a command and its explanation do not fit on one line, the explanation
  // goes on the next line.
  const isTight = next.some(({ command, why }) => indent + command.length + 2 + why.length > width);
  const lines = isTight
    ? whole.flatMap((cells) => cells.map(({ text, paint }) => ' '.repeat(indent) + paint(text)))
    : table(whole, { align: 'll', indent, width });
  return [
    `  ${outcome} ${style.faint(`(exit code ${run.exit.code})`)}`,
    ...reasons.flatMap((reason) => hang('    - ', reason, width)),
    ...hang('  ', describeCoverage(run.questions), width).map(style.faint),
    '',
    `  ${style.faint('result')}  ${path}`,
    ...(page === undefined ? [] : [`  ${style.faint('page')}    ${page}`]),
    ...lines.map((line, at) => (at === 0 ? `  ${style.faint('next')}    ${line.slice(10)}` : line)),
  ];
}
