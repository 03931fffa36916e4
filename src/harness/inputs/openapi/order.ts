// Puts the steps of a flow in order, and finds the objects that no step deletes.

import { routeOf } from './routes.ts';
import { type FlowStep, PHASES } from './steps.ts';

/**
 * Orders by phase. Within a phase the steps of one object are adjacent.
 * @param steps each after those that it needs
 */
export function orderSteps(steps: readonly FlowStep[]): FlowStep[] {
  const positions = new Map(steps.map((step, at) => [step, at]));
  const newest = ({ needs }: FlowStep) => Math.max(-1, ...[...needs].map((each) => positions.get(each) ?? 0));
  const length = ({ operation }: FlowStep) => routeOf(operation.path).length;
  // A list must be read early if an object is created with an id from it.
  const early = new Set(steps.filter(({ phase }) => phase === 'Create').flatMap(({ needs }) => [...needs]));
  return PHASES.flatMap((phase) => {
    const own = steps.filter((step) => (early.has(step) ? 'Create' : step.phase) === phase);
    if (phase === 'Create') return own;
    // Delete the newest objects first, and the parts of an object before the object.
    return own.toSorted((a, b) => (phase === 'Delete' ? newest(b) - newest(a) || length(b) - length(a) : newest(a) - newest(b)));
  });
}

/** Returns the steps that create an object which is deleted neither itself nor with its parent. */
export function findNeverDeleted(steps: readonly FlowStep[]): FlowStep[] {
  const deleted = new Set(steps.map(({ deletes }) => deletes));
  return steps.filter((step) => step.isCreator && ![step, ...step.needs].some((each) => deleted.has(each)));
}
