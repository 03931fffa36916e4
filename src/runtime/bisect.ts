/**
 * Binary search. Returns the index of the first item for which `isLate` holds, or `high`. If `isLate` holds for an item, it must
 * hold for all later items.
 */
export function firstWhere<T>(items: ArrayLike<T>, isLate: (item: T) => boolean, low = 0, high = items.length): number {
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isLate(items[middle] as T)) high = middle;
    else low = middle + 1;
  }
  return low;
}
