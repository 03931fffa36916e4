// Lists the kinds of systems, executors, workloads and faults for `run --list`, with summaries.

import { executors } from '../harness/workloads/executors/registry.ts';
import { faultKinds } from '../harness/faults/kinds/registry.ts';
import { type Block, GAP, paragraph, type Row, textColumn } from '../harness/report/text/layout/block.ts';
import { terminalLines } from '../harness/report/text/layout/terminal-renderer.ts';
import { styleOf } from '../harness/report/text/layout/text.ts';
import { workloadKinds } from '../harness/workloads/registry.ts';
import { systemKinds } from '../harness/systems/registry.ts';
import type { Descriptor } from '../harness/options/options.ts';
import type { ListOptions } from './scenario-list.ts';

/** Returns the list as text that begins with an empty line and ends in a newline. */
export function kindList({ width, colour }: ListOptions): string {
  const groups: Readonly<Record<string, readonly Descriptor[]>> = {
    systems: systemKinds.all(),
    executors: executors.all(),
    workloads: workloadKinds.all(),
    faults: faultKinds.all(),
  };
  const all = Object.values(groups).flat();
  const minWidth = Math.max(...all.map(({ kind }) => kind.length));
  const columns = [{ ...textColumn(), minWidth }, textColumn()];
  const blocks: Block[] = [];
  for (const [title, kinds] of Object.entries(groups)) {
    const rows = kinds.map(({ kind, summary }): Row => ({ cells: [{ text: kind, tone: 'strong' }, summary] }));
    blocks.push(GAP, paragraph(title, { indent: 0, tone: 'faint' }), { kind: 'table', asList: 'wrap', indent: 0, columns, rows });
  }
  return `${terminalLines(blocks, styleOf(colour), width).join('\n')}\n`;
}
