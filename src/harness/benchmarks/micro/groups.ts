// Finds the benchmarks of a file that are alternatives to each other, so that a report can rank them.

/** The place in a file where a benchmark was declared, such as a `describe` block or a tinybench `Bench`. */
export interface DeclaredGroup {
  /** Tells apart groups with the same title. Compared by identity. */
  readonly identity: unknown;
  /** Names of the group and of those around it. Empty for a group without a name. */
  readonly path: readonly string[];
}

/** Returns the name of each benchmark's group, which is unique in the file. A benchmark that is alone in its group gets none. */
export function nameGroups(declared: readonly (DeclaredGroup | undefined)[]): (string | undefined)[] {
  const members = Map.groupBy(
    declared.filter((each) => each !== undefined),
    ({ identity }) => identity,
  );
  const names = new Map<unknown, string>();
  const taken = new Set<string>();
  for (const [identity, [first, second]] of members) {
    if (first === undefined || second === undefined) continue;
    const title = first.path.join(' > ') || `group ${names.size + 1}`;
    let name = title;
    for (let number = 2; taken.has(name); number++) name = `${title} (${number})`;
    taken.add(name);
    names.set(identity, name);
  }
  return declared.map((each) => each && names.get(each.identity));
}
