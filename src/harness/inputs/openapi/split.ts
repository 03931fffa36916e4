// Splits the steps of a large document into short flows. Each flow creates and deletes the objects that it needs.

import { MAX_CHOICES } from '../../workloads/mix/mix.ts';
import { routeOf } from './routes.ts';
import type { FlowStep } from './steps.ts';

/** A document with more requests than this is large. */
export const MAX_SINGLE_FLOW = 40;
/** The requests of a short flow, without those that only provide or delete its objects. */
const SHORT_FLOW = 20;

export interface NamedFlow {
  readonly name: string;
  readonly steps: readonly FlowStep[];
}

/** Keeps the operations of one path together, because a GET may need the PUT before it without taking an id from it. */
export function splitSteps(steps: readonly FlowStep[]): NamedFlow[] {
  const own = steps.filter(({ deletes }) => deletes === undefined);
  for (let size = SHORT_FLOW; ; size *= 2) {
    const groups = groupByPath(own, size, 1);
    if (groups.length <= MAX_CHOICES)
      return groups.map((group, at) => ({ name: `flow ${at + 1}`, steps: completeSteps(group, steps) }));
  }
}

/** Returns the parts of the flows that are needed to try these operations. */
export function narrowFlows(flows: readonly NamedFlow[], operations: ReadonlySet<string>): NamedFlow[] {
  return flows.flatMap(({ name, steps }) => {
    const wanted = steps.filter(({ operation }) => operations.has(operation.name));
    const routes = wanted.map(({ operation }) => `${routeOf(operation.path)}/`);
    const prepares = ({ phase, operation }: FlowStep): boolean =>
      (phase === 'Create' || phase === 'Update') && routes.some((route) => route.startsWith(`${routeOf(operation.path)}/`));
    return wanted.length === 0 ? [] : [{ name, steps: completeSteps([...wanted, ...steps.filter(prepares)], steps) }];
  });
}

/** Splits by the path's segment at `depth`, and joins groups that fit together. */
function groupByPath(steps: readonly FlowStep[], size: number, depth: number): FlowStep[][] {
  const segmentOf = ({ operation }: FlowStep): string | undefined => routeOf(operation.path).split('/')[depth];
  if (steps.length <= size || steps.every((step) => segmentOf(step) === undefined)) return [[...steps]];
  const groups: FlowStep[][] = [];
  for (const branch of Map.groupBy(steps, segmentOf).values())
    for (const group of groupByPath(branch, size, depth + 1)) {
      const roomy = groups.find(({ length }) => length + group.length <= size);
      if (roomy === undefined) groups.push(group);
      else roomy.push(...group);
    }
  return groups;
}

/** Adds the steps that provide ids, and those that delete what is created. The result has the order of `all`. */
function completeSteps(wanted: readonly FlowStep[], all: readonly FlowStep[]): FlowStep[] {
  const deletions = Map.groupBy(all, ({ deletes }) => deletes);
  const chosen = new Set(wanted);
  for (const step of chosen) for (const other of [...step.needs, ...(deletions.get(step) ?? [])]) chosen.add(other);
  return all.filter((step) => chosen.has(step));
}
