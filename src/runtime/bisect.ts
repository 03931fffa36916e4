/** Index of the first item that is late, or `high`. All items after a late one must be late too. */
export function firstWhere<T>(items: ArrayLike<T>, isLate: (item: T) => boolean, low = 0, high = items.length): number {
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isLate(items[middle] as T)) high = middle;
    else low = middle + 1;
  }
  return low;
}
