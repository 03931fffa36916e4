// Formats the validation of the gate as a table.

import {
  CONTROLS,
  type Rate,
  type SwappedSides,
  type ValidationRow,
  type ValidationSummary,
} from '../../../result/documents/gate-validation.ts';
import { formatShare } from '../../../../runtime/numbers.ts';
import { type Block, GAP, paragraph, plainTable } from '../layout/block.ts';
import { terminalLines } from '../layout/terminal-renderer.ts';
import { styleOf } from '../layout/text.ts';

export function renderValidation({ rows, alarms, alarmedGates, swapped }: ValidationSummary): string {
  const heads = ['benchmarks', 'slower', 'faster', 'same', 'undecided', 'seconds each', ...CONTROLS];
  const cells = rows.map((row) => [
    row.name,
    String(row.benchmarks),
    ...(['slower', 'faster', 'same', 'undecided'] as const).map((word) => share(row.words[word], row)),
    row.seconds.toFixed(1),
    ...CONTROLS.map((control) => share(row.controls[control], row)),
  ]);
  const falseAlarms = `False alarms, either way: ${rate(alarms)} of benchmarks, ${rate(alarmedGates)} of gates.`;
  const blocks: Block[] = [plainTable('', heads, cells), GAP, paragraph(falseAlarms)];
  if (!Number.isNaN(swapped.gates)) blocks.push(paragraph(swappedSides(swapped)));
  // The table is wider than a screen, and its names must not be cut.
  return `${terminalLines(blocks, styleOf(false), Infinity).join('\n')}\n`;
}

function share(count: number, { benchmarks }: ValidationRow): string {
  return `${count} (${formatShare(count / benchmarks)})`;
}

/**
 * Describes the rate of false alarms that was found by randomly swapping BASE and HEAD. This is an estimate, because the
 * simulated gates are not independent.
 */
function swappedSides({ draws, benchmarks, gates }: SwappedSides): string {
  return `With BASE and HEAD of the same code swapped by chance in every round, ${draws} times: ${formatShare(benchmarks)} of benchmarks, ${formatShare(gates)} of gates.`;
}

/** Formats a rate, such as '0 of 480 (below 0.63% with 95% confidence)'. */
function rate({ count, of, below }: Rate): string {
  return `${count} of ${of} (below ${formatShare(below)} with 95% confidence)`;
}
