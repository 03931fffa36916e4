// Lets a threshold name routes as earlier releases did. 'POST /graphql' then selects all operations of that path together.

import type { LoadRoute } from '../../../result/parts/routes.ts';
import type { ThresholdTags } from '../../../scenario/thresholds.ts';
import type { Measurements } from '../figures/operation-figures.ts';

export function listRenamedRoutes({ routes }: Measurements, { load, operation }: ThresholdTags): LoadRoute[] {
  if (operation === undefined || routes === undefined) return [];
  return routes.list().filter((route) => route.formerName === operation && (load ?? route.load) === route.load);
}

/** Returns measurements in which these routes have their former names. */
export function withFormerNames(measurements: Measurements, routes: readonly LoadRoute[]): Measurements {
  if (routes.length === 0) return measurements;
  const nameOf = (load: string, name: string): string =>
    routes.find((route) => route.load === load && route.name === name)?.formerName ?? name;
  const rename = <Cell extends { readonly load: string; readonly operation: string }>(cells: readonly Cell[] = []): Cell[] =>
    cells.map((cell) => ({ ...cell, operation: nameOf(cell.load, cell.operation) }));
  const { lag, samples, whole = measurements } = measurements;
  return {
    whole,
    measured: () => measurements.measured(),
    failures: () => measurements.failures(),
    droppedByPhase: () => measurements.droppedByPhase(),
    steps: () => rename(measurements.steps?.()),
    stepFailures: () => rename(measurements.stepFailures?.()),
    ...(lag && { lag }),
    ...(samples && {
      samples: { cells: () => samples.cells().map((cell) => ({ ...cell, name: nameOf(cell.load, cell.name) })) },
    }),
  };
}
