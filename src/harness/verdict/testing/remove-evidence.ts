// Supports the property that no command passes because evidence is missing.

import { Random } from '../../../runtime/random.ts';

/** Takes one piece of evidence out of a result, in place. */
export type Removal<Result> = (result: Result, random: Random) => unknown;

const ROUNDS = 60;
const MAX_REMOVALS = 4;

/** Yields copies of a result that lack more and more evidence, each with the names of its removals. */
export function* withLessEvidence<Result>(
  whole: Result,
  removals: Readonly<Record<string, Removal<Result>>>,
): Generator<readonly [Result, string]> {
  const random = new Random(1);
  for (let round = 0; round < ROUNDS; round++) {
    const result = structuredClone(whole);
    const names: string[] = [];
    while (names.length < MAX_REMOVALS) {
      const [name, remove] = random.pick(Object.entries(removals));
      remove(result, random);
      names.push(name);
      yield [result, `without ${names.join(', ')}`];
    }
  }
}

export function removeOne(list: unknown[] | undefined, random: Random): void {
  list?.splice(Math.floor(random.float() * list.length), 1);
}
