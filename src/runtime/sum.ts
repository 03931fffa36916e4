/** Adds numbers, or the number that `valueOf` returns for each item. Returns 0 if there are none. */
export function sum(numbers: Iterable<number>): number;
export function sum<Item>(items: Iterable<Item>, valueOf: (item: Item) => number): number;
export function sum<Item>(items: Iterable<Item>, valueOf: (item: Item) => number = Number): number {
  let total = 0;
  for (const item of items) total += valueOf(item);
  return total;
}

export function meanOf(numbers: readonly number[]): number {
  return sum(numbers) / numbers.length;
}
