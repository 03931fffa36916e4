// Table of the steps of a rising load, and its knee: the highest rate that the system sustained.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { Saturation, ScenarioResult } from '../../../result/schema.ts';
import { formatCount, formatLatency, formatRate } from '../../../../runtime/numbers.ts';
import { numberColumn, textColumn, type Row } from '../layout/block.ts';
import { terminalLines } from '../layout/terminal-renderer.ts';
import { hang, type Style } from '../layout/text.ts';
import { showLoad, showOperation } from '../../../result/shown-names.ts';

/** Returns the table of saturation steps. Empty if the scenario does not look for the highest sustained rate (the knee). */
export function saturationTable({ saturation }: ScenarioResult, style: Style, width: number): string[] {
  if (saturation === undefined) return [];
  const { load, operation, limitMs, steps } = saturation;
  const columns = [textColumn(), ...['rate', 'offered', 'achieved', 'p50', 'p99', 'errors'].map(numberColumn), textColumn()];
  const rows = steps.map((step): Row['cells'] => {
    // Doubts about the generator come first, because a narrow terminal cuts off the end.
    const doubt = step.generator === undefined || step.held ? [] : [`generator ${step.generator}`];
    const why = [...doubt, ...step.reasons].join(', ');
    return [
      { text: step.held ? '✓' : '✗', tone: step.held ? 'good' : 'bad' },
      formatRate(step.rate),
      formatRate(step.offered),
      formatRate(step.achieved),
      formatLatency(step.p50),
      formatLatency(step.p99),
      formatCount(step.errors),
      { text: why, tone: step.generator === undefined ? 'faint' : 'doubtful' },
    ];
  });
  const of = operation === undefined ? showLoad(load) : `${showOperation(operation)} of ${showLoad(load)}`;
  const title = `  ${style.strong('saturation')} ${style.faint(`${of}, per second; a step holds with p99 below ${formatDuration(limitMs)}`)}`;
  const isGood = saturation.outcome === 'found' || saturation.outcome === 'not-reached';
  return [
    title,
    ...terminalLines(
      [{ kind: 'table', indent: 4, elasticColumn: 7, columns, rows: rows.map((cells) => ({ cells })) }],
      style,
      width,
    ),
    ...hang('    knee  ', kneeWords(saturation), width).map(isGood ? (line) => line : style.doubtful),
  ];
}

/** Names the knee (the highest rate that the system sustained), or says why it is unknown. */
export function kneeWords({ outcome, knee = 0, steps }: Saturation): string {
  const rate = `${formatRate(knee)}/s`;
  const first = formatRate(Math.min(...steps.map((step) => step.rate)));
  const words: Record<Saturation['outcome'], string> = {
    found: `${rate}: the highest step that held`,
    'not-reached': `not reached: the highest step, ${rate}, still held; let the steps go higher`,
    'generator-limited':
      knee === 0
        ? 'unknown: the load generator could not keep up, before any step had passed'
        : `at least ${rate}: at higher rates the load generator could not keep up`,
    'below-first-step': `below ${first}/s: no step held; begin with lower rates`,
    'not-measured': 'unknown: no step was run to its end',
  };
  return words[outcome];
}
