// The steps of a rising load, and its knee: the highest rate that the system sustained.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, formatLatency, formatRate, plural } from '../../../../runtime/numbers.ts';
import type { ScenarioResult, Saturation } from '../../../result/schema.ts';
import { showLoad, showOperation } from '../../../result/shown-names.ts';
import { kneeWords } from '../figures/knee.ts';
import {
  type Block,
  type Column,
  type Row,
  type Section,
  numberColumn,
  paragraph,
  section,
  textColumn,
} from '../layout/block.ts';
import { RANK } from '../layout/fit-screen.ts';
import { phrase, quote, series } from '../layout/phrase.ts';
import { thresholdMarks } from '../verdict/threshold-table.ts';

const COLUMNS: readonly Column[] = [
  textColumn(),
  ...['rate', 'offered', 'achieved', 'p50', 'p99'].map(numberColumn),
  { ...numberColumn('max'), only: 'page' },
  numberColumn('errors'),
  { ...numberColumn('dropped'), only: 'page' },
  textColumn(),
];

export function saturationSection({ saturation }: ScenarioResult): Section {
  if (saturation === undefined) return section('saturation', []);
  const { load, operation, limitMs, steps, outcome } = saturation;
  const name = operation === undefined ? showLoad(load) : `${showOperation(operation)} of ${showLoad(load)}`;
  const subtitle = phrase`${quote(name)}, per second; a step holds with p99 below ${formatDuration(limitMs)}`;
  const isGood = outcome === 'found' || outcome === 'not-reached';
  const shortening = {
    rank: RANK.figure,
    fixedRows: 1,
    more: (count: number) => `and ${plural(count, 'more step')} on the page`,
  };
  const blocks: Block[] = [
    { kind: 'table', indent: 4, elasticColumn: 7, columns: COLUMNS, rows: steps.map(describeStep), shortening },
    paragraph(kneeWords(saturation), { label: 'knee', indent: 4, tone: isGood ? undefined : 'doubtful' }),
  ];
  return section('saturation', blocks, { subtitle });
}

function describeStep(step: Saturation['steps'][number]): Row {
  // Doubts about the generator come first, because a narrow terminal cuts off the end.
  const doubt = step.generator === undefined || step.held ? [] : [`generator ${step.generator}`];
  return {
    cells: [
      { text: '', mark: thresholdMarks({ passed: step.held }) },
      ...[step.rate, step.offered, step.achieved].map((rate) => formatRate(rate)),
      ...[step.p50, step.p99, step.max].map((ms) => formatLatency(ms)),
      formatCount(step.errors),
      formatCount(step.dropped),
      {
        text: series([...doubt, ...step.reasons, ...(step.machine === undefined ? [] : [step.machine])]),
        tone: step.generator === undefined ? 'faint' : 'doubtful',
      },
    ],
  };
}
