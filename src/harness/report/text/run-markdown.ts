// A run as Markdown, for job summaries and pull requests. It has what the screen has.

import type { Microbenchmark, Run, ScenarioResult } from '../../result/schema.ts';
import { figuresOf, timesLegend } from './figures.ts';
import { codeSpan, folded, grid } from './markdown.ts';
import { formatCount, formatNanoseconds, formatRate } from '../../../runtime/numbers.ts';
import { outcomeOf } from './outcome.ts';
import { ownFigures } from './own-metric-lines.ts';
import { describeWarnings } from './reason-sentences.ts';
import { briefReasonsOf, faultDoubts } from './reasons.ts';
import { failureName, scenarioFacts, shownFailures } from './screen-parts.ts';
import { redirectedLoads } from './redirects.ts';
import { unsteadyLoads } from './steadiness.ts';
import { commitText } from './summary.ts';
import { plainDeep } from './text.ts';
import { fit } from '../../../runtime/plain-text.ts';
import { askedThresholds, observedText, thresholdNote } from './threshold-table.ts';
import { askedVerdicts } from './verdict-lines.ts';

/** GitHub refuses a job summary of more than 1 MiB. */
const MAX_ROWS = 50;
const MAX_BENCHMARKS = 500;
const LONGEST_TEXT = 400;

/** Ends in a newline. Text from the run cannot become markup, a link or a mention. */
export function renderRunMarkdown(original: Run): string {
  const run = plainDeep(original);
  const { passed, words, reasons } = outcomeOf(run);
  const { git, cores } = run.environment;
  const facts = [run.id, ...(git === undefined ? [] : [commitText(git)])].map(quoted);
  const blocks = [
    `## ${passed ? '✅' : '❌'} Windtunnel: ${words}`,
    list(reasons.map(quoted)),
    ...run.scenarios.flatMap(scenarioBlocks),
    microbenchmarks(run.microbenchmarks),
    `<sub>${[`exit code ${run.exit.code}`, ...facts, `${cores} ${cores === 1 ? 'core' : 'cores'}`].join(' · ')}</sub>`,
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

function scenarioBlocks(scenario: ScenarioResult): string[] {
  const { name, invalid, status, diagnosis, notes = [] } = scenario;
  const { heads, rows } = figuresOf(scenario);
  const thresholds = askedThresholds(scenario).toSorted((a, b) => Number(a.passed) - Number(b.passed));
  const sentences = [
    ...redirectedLoads(scenario),
    ...briefReasonsOf(scenario),
    ...faultDoubts(scenario),
    ...unsteadyLoads(scenario),
    ...notes,
  ];
  return [
    `### ${quoted(name)}`,
    scenarioFacts(scenario).join(' · '),
    invalid.length > 0 ? '**INVALID:** do not use these numbers.' : '',
    status === 'complete' ? '' : `**${status.toUpperCase()}:** not all of it was run.`,
    tableOf(
      heads,
      rows.map((row) => [quoted(row.name), ...row.values]),
    ),
    quoted(timesLegend(scenario)),
    tableOf(
      ['threshold', 'observed', 'note'],
      thresholds.map((each) => [
        `${each.passed ? '✅' : each.undecided === true ? '❔' : '❌'} ${quoted(`${each.metric} ${each.threshold}`)}`,
        observedText(each),
        quoted(thresholdNote(each) ?? ''),
      ]),
    ),
    tableOf(
      ['error', 'count', 'message'],
      shownFailures(scenario).map((row) => [
        quoted(failureName(row, scenario)),
        formatCount(row.count),
        quoted(row.sample ?? ''),
      ]),
    ),
    list([
      ...askedVerdicts(scenario).map(({ symbol, words }) => `${symbol} ${quoted(words)}`),
      ...describeWarnings(scenario).map((sentence) => `**Warning:** ${quoted(sentence)}`),
      ...(diagnosis?.findings ?? []).map(({ sentence }) => `**Finding:** ${quoted(sentence)}`),
      ...sentences.map(quoted),
      ...ownFigures(scenario).map((each) => `${each.symbol} ${quoted(each.name)}: ${each.facts.join(', ')}`),
    ]),
  ];
}

function microbenchmarks(all: readonly Microbenchmark[]): string {
  if (all.length === 0) return '';
  const rows = all.map(({ id, status, nanoseconds, operationsPerSecond = 0 }) =>
    nanoseconds === undefined
      ? [quoted(id), status === 'idle' ? 'no work' : 'failed', '']
      : [quoted(id), formatNanoseconds(nanoseconds.median), formatRate(operationsPerSecond)],
  );
  return folded(`Microbenchmarks: ${formatCount(all.length)}`, tableOf(['benchmark', 'median', 'ops/s'], rows, MAX_BENCHMARKS));
}

function tableOf(heads: readonly string[], rows: readonly (readonly string[])[], most = MAX_ROWS): string {
  return rows.length === 0 ? '' : grid(heads, rows.slice(0, most)) + rest(rows.length - most);
}

function list(items: readonly string[]): string {
  return (
    items
      .slice(0, MAX_ROWS)
      .map((item) => `- ${item}`)
      .join('\n') + rest(items.length - MAX_ROWS)
  );
}

function rest(count: number): string {
  return count > 0 ? `\n\nThe page has ${formatCount(count)} more.` : '';
}

function quoted(text: string): string {
  return text === '' ? '' : codeSpan(fit(text, LONGEST_TEXT));
}
