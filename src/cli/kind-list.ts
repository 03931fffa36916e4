// Lists the kinds of systems, executors, workloads and faults for `run --list`, with summaries.

import { executors } from '../harness/workloads/executors/registry.ts';
import { faultKinds } from '../harness/faults/kinds/registry.ts';
import { hang, styleOf } from '../harness/report/text/layout/text.ts';
import { workloadKinds } from '../harness/workloads/registry.ts';
import { systemKinds } from '../harness/systems/registry.ts';
import type { Descriptor } from '../harness/options/options.ts';
import type { ListOptions } from './scenario-list.ts';

/** Returns the list as text that begins with an empty line and ends in a newline. */
export function kindList({ width, colour }: ListOptions): string {
  const style = styleOf(colour);
  const groups: Readonly<Record<string, readonly Descriptor[]>> = {
    systems: systemKinds.all(),
    executors: executors.all(),
    workloads: workloadKinds.all(),
    faults: faultKinds.all(),
  };
  const all = Object.values(groups).flat();
  const column = Math.max(...all.map(({ kind }) => kind.length)) + 2;
  const lines = Object.entries(groups).flatMap(([title, kinds]) => [
    '',
    style.faint(title),
    ...kinds.flatMap(({ kind, summary }) => {
      const [first = '', ...rest] = hang(kind.padEnd(column), summary, width);
      return [style.strong(first.slice(0, kind.length)) + first.slice(kind.length), ...rest];
    }),
  ]);
  return `${lines.join('\n')}\n`;
}
