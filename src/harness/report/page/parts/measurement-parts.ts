// Tables of a scenario's numbers.

import { formatDuration } from '../../../../runtime/duration.ts';
import { failureRows, phasesOfFailures } from '../../text/figures/failures.ts';
import { operationNoun } from '../../text/figures/figure-row.ts';
import { countOf, groupsOf, listPercentiles, noteOf, numbers } from '../../text/figures/latency-table.ts';
import { formatCount, formatLatency, formatRate } from '../../../../runtime/numbers.ts';
import { loadsTable } from '../../text/figures/loads-table.ts';
import { kneeWords } from '../../text/figures/saturation-table.ts';
import { CERTAINTY } from '../../text/scenario-sections.ts';
import { observedText, shownThresholds, thresholdNote } from '../../text/verdict/threshold-table.ts';
import type { Instrument, Saturation, ScenarioResult } from '../../../result/schema.ts';
import { blockTable } from '../html/block-table.ts';
import { markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns } from '../html/tables.ts';
import { showLoad, showOperation } from '../../../result/shown-names.ts';
import { labelLoad } from '../../text/load-labels.ts';

/** With more rows than this, the table of latencies leaves single routes to the table of routes. */
const MAX_LATENCY_ROWS = 60;

export function latencyPart(scenario: ScenarioResult): Part {
  const all = groupsOf(scenario);
  const groups = all.length > MAX_LATENCY_ROWS ? all.filter(({ group }) => group === 'phase' || group === 'load') : all;
  if (groups.length === 0) return undefined;
  const heads = [...listPercentiles(groups).map(([name]) => name), 'max'];
  const columns = [
    { head: '' },
    { head: 'count', isNumber: true },
    ...numberColumns(heads, 'response time'),
    ...numberColumns(heads, 'service time'),
  ];
  const rows = groups.map((each, at) => ({
    ...(each.group !== groups[at - 1]?.group && at > 0 && { mood: 'first' }),
    cells: [
      markup`<span class="kind">${each.group}</span> ${each.label}`,
      formatCount(countOf(each.statistics)),
      ...numbers(each, 'responseTime', groups),
      ...numbers(each, 'serviceTime', groups),
    ],
  }));
  return markup`<section class="part"><h3>Latency</h3>${dataTable('Latency', columns, rows)}
<p class="note">${noteOf(groups)}</p></section>`;
}

/** Shows a table with a row for each load. Absent if there is only one load. */
export function loadsPart(scenario: ScenarioResult): Part {
  const loads = loadsTable(scenario);
  return loads.rows.length > 0 && markup`<section class="part"><h3>Loads</h3>${blockTable('Loads', loads)}</section>`;
}

/** Allows a line break in names such as 'response_time{phase:recovery}'. */
function breakable(metric: string): Part {
  return metric.split(/(?=\{)/).map((piece, at) => [at > 0 && markup`<wbr>`, piece]);
}

export function thresholdPart(scenario: ScenarioResult): Part {
  const thresholds = shownThresholds(scenario);
  if (thresholds.length === 0) return undefined;
  const rows = thresholds.map((result) => {
    const { label, threshold, passed, undecided, aborted, isDefault, onlyWarns } = result;
    const note = thresholdNote(result);
    const [mood, symbol, word] = passed
      ? ['good', '✓', 'held']
      : onlyWarns === true
        ? ['doubtful', '!', 'warning']
        : undecided === true
          ? ['doubtful', '?', 'undecided']
          : ['bad', '✗', 'not held'];
    return {
      cells: [
        [
          markup`<strong class="${mood}"><span aria-hidden="true">${symbol}</span><span class="unseen">${word}:</span></strong> `,
          breakable(label),
          isDefault === true && markup` <span class="note">default</span>`,
        ],
        threshold,
        markup`<strong class="${passed ? '' : mood}">${observedText(result)}</strong>`,
      ],
      ...((aborted || note !== undefined) && {
        below: [
          aborted && markup`<p class="reason">It ended the run.</p>`,
          note !== undefined && markup`<p class="note">${note}</p>`,
        ],
      }),
    };
  });
  const columns = [{ head: 'metric' }, { head: 'threshold' }, { head: 'observed', isNumber: true }];
  return markup`<section class="part"><h3>Thresholds</h3>${dataTable('Thresholds', columns, rows)}</section>`;
}

/** Shows the table of errors, with a column for each phase if the result has phases. */
export function errorPart(scenario: ScenarioResult): Part {
  const all = failureRows(scenario);
  if (all.length === 0) return undefined;
  const title = operationNoun(scenario) === 'iteration' ? 'Failed iterations' : 'Errors';
  const phases = phasesOfFailures(all);
  const hasLoads = all.some(({ load }) => load !== undefined);
  const rows = all.map(({ load, code, outcome, count, phases: counts, sample, stack }) => ({
    cells: [
      ...(hasLoads ? [labelLoad(load ?? '', scenario)] : []),
      code,
      CERTAINTY[outcome],
      formatCount(count),
      ...phases.map((name) => formatCount(counts.get(name) ?? 0)),
    ],
    ...(sample !== undefined && {
      below: [
        markup`<p class="note">${sample}</p>`,
        stack !== undefined &&
          markup`<details class="note"><summary>where it was thrown</summary>${stack.split('\n').map((frame) => markup`<code>${frame}</code><br>`)}</details>`,
      ],
    }),
  }));
  const columns = [
    ...(hasLoads ? [{ head: 'load' }] : []),
    { head: 'code' },
    { head: 'outcome' },
    { head: 'count', isNumber: true },
    ...numberColumns(phases, 'by phase'),
  ];
  return markup`<section class="part"><h3>${title}</h3>${dataTable(title, columns, rows)}</section>`;
}

/**
 * Shows the steps of a rising load, and the knee: the highest rate that the system sustained. `chart` is the chart of those
 * steps.
 */
export function saturationPart(saturation: Saturation, chart: Part): Part {
  const { load, operation, limitMs, steps, outcome } = saturation;
  const of = operation === undefined ? showLoad(load) : `${showOperation(operation)} of ${showLoad(load)}`;
  const columns = [{ head: 'step' }, ...numberColumns(['offered', 'achieved', 'p50', 'p99', 'max', 'errors', 'dropped'])];
  const rows = steps.map((step) => {
    const mood = step.held ? 'good' : 'bad';
    const why = [...step.reasons, ...(step.generator === undefined ? [] : [`generator: ${step.generator}`])].join(', ');
    return {
      cells: [
        markup`<strong class="${mood}"><span aria-hidden="true">${step.held ? '✓' : '✗'}</span><span class="unseen">${step.held ? 'held' : 'not held'}:</span></strong> ${formatRate(step.rate)}/s`,
        formatRate(step.offered),
        formatRate(step.achieved),
        formatLatency(step.p50),
        formatLatency(step.p99),
        formatLatency(step.max),
        formatCount(step.errors),
        formatCount(step.dropped),
      ],
      ...(why !== '' && { below: markup`<p class="note">${why}</p>` }),
    };
  });
  const isGood = outcome === 'found' || outcome === 'not-reached';
  return markup`<section class="part"><h3>Saturation <span class="note">of ${of}; a step holds with p99 below ${formatDuration(limitMs)}</span></h3>
<p class="knee">Knee: <strong class="${isGood ? '' : 'doubtful'}">${kneeWords(saturation)}</strong></p>
<div class="columns">${chart}${dataTable('Steps', columns, rows)}</div></section>`;
}

export function instrumentTable(instrument: Instrument): Part {
  const { generators = [] } = instrument;
  const columns = [
    { head: '' },
    ...numberColumns(['p50', 'p99', 'max'], 'started late'),
    ...numberColumns(['p99', 'max'], 'event loop late'),
    ...numberColumns(['cores', 'dropped']),
  ];
  const cells = (name: string, { lag, eventLoopDelay, cpu, dropped }: Omit<Instrument, 'generators'>) => [
    name,
    formatLatency(lag.p50),
    formatLatency(lag.p99),
    formatDuration(lag.max),
    formatDuration(eventLoopDelay.p99),
    formatDuration(eventLoopDelay.max),
    cpu.toFixed(2),
    formatCount(dropped),
  ];
  const each = generators.length > 1 ? generators.map((one) => ({ cells: cells(`generator ${one.generator}`, one) })) : [];
  return dataTable('Load generator', columns, [{ cells: cells(each.length > 0 ? 'worst' : 'generator', instrument) }, ...each]);
}
