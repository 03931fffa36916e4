/** The smallest majority of `count` nodes. Any two majorities have a node in common. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}
