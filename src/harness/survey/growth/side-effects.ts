// A request that computes for longer also collects more background work of the other services, such as their health checks.

/** A generous limit on what an idle service uses. PostgreSQL with a health check each second was seen to add a tenth of this. */
const MAX_BACKGROUND_CORES = 0.1;

/**
 * Leaves out each change of a route's CPU time that is beside a much larger one in the same direction.
 * @param gainOf returns the change of one service's CPU time, or NaN for an item that is no such change
 */
export function dropSideEffects<Item>(items: readonly Item[], gainOf: (item: Item) => number): Item[] {
  return items.filter((item) => !items.some((other) => (MAX_BACKGROUND_CORES * gainOf(other)) / gainOf(item) > 1));
}
