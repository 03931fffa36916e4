// Describes the faults and loads of a plan, for the progress lines and the summary.

import { plural } from '../../../runtime/numbers.ts';
import { subjectOf } from '../../faults/scheduling/begin-fault.ts';
import type { SearchSpace, Plan, Template } from './plan.ts';

/** Options to omit from a fault's description, because the description already begins with the fault's kind and target. */
const NAMED = new Set(['kind', 'like', 'target', 'between', 'shape']);

/** Returns a text such as 'partition isolate-leader (mode cut, clients)'. */
export function describeFault({ fault, written }: Template): string {
  const options = Object.entries(written)
    .filter(([name, value]) => !NAMED.has(name) && value !== undefined && value !== false)
    .map(([name, value]) => (value === true ? name : `${name} ${String(value)}`));
  return `${fault.kind} ${subjectOf(fault)}${options.length === 0 ? '' : ` (${options.join(', ')})`}`;
}

export function describeLoadSizes({ sizes }: Plan, { loads }: Pick<SearchSpace, 'loads'>): Record<string, string> {
  const describeSize = (name: string, size: number): string =>
    loads[name]?.isOpen === true ? `${size}/s` : plural(size, 'user');
  return Object.fromEntries(Object.entries(sizes).map(([name, size]) => [name, describeSize(name, size)]));
}
