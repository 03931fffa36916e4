/** A candidate is not suggested if it differs from the typed word in more than this share of the letters. */
const MAX_DISTANCE_SHARE = 0.4;

/** Returns the most similar candidate, or undefined if none is similar. Ignores case. */
function closest(word: string, candidates: readonly string[]): string | undefined {
  let best: string | undefined;
  let bestDistance = Number.POSITIVE_INFINITY;
  for (const candidate of candidates) {
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase());
    if (distance < bestDistance) [best, bestDistance] = [candidate, distance];
  }
  return bestDistance <= Math.max(1, Math.floor(word.length * MAX_DISTANCE_SHARE)) ? best : undefined;
}

/** Returns the end of a message, such as `; did you mean 'rate'?`, or nothing. */
export function didYouMean(word: string, candidates: readonly string[]): string {
  const suggestion = closest(word, candidates);
  return suggestion === undefined ? '' : `; did you mean '${suggestion}'?`;
}

/**
 * Returns the name that is nearest to a name of several words. Unless only one letter differs, a longer name with all those
 * words comes first: 'POST /graphql GetCart' is the nearest to 'POST /graphql'.
 */
export function findNearestName(name: string, candidates: readonly string[]): string | undefined {
  const similar = closest(name, candidates);
  if (similar !== undefined && editDistance(name, similar) <= 1) return similar;
  const words = name.split(' ');
  const longer = candidates.filter((candidate) => words.every((word) => candidate.split(' ').includes(word)));
  return longer.toSorted((a, b) => a.length - b.length)[0] ?? similar;
}

/** Like `didYouMean`, for a name of several words. */
export function didYouMeanName(name: string, candidates: readonly string[]): string {
  const suggestion = findNearestName(name, candidates);
  return suggestion === undefined ? '' : `; did you mean '${suggestion}'?`;
}

/** Like `didYouMean`, but stricter, because short flags differ in few letters: --json and --on, --proxy and --proto. */
export function didYouMeanFlag(flag: string, flags: readonly string[]): string {
  const bare = (each: string): string => each.replace(/^-+/, '').toLowerCase();
  const name = bare(flag);
  const isNear = (other: string): boolean =>
    name.length < 4
      ? other.startsWith(name) && other.length === name.length + 1
      : editDistance(name, other) <= (name.length < 8 ? 1 : 2);
  return name.length < 2
    ? ''
    : didYouMean(
        flag,
        flags.filter((each) => isNear(bare(each))),
      );
}

/** Optimal string alignment: insertions, deletions, substitutions and swaps count 1 each. */
export function editDistance(a: string, b: string): number {
  let beforePrevious: number[] = [];
  let previous = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 1; row <= a.length; row++) {
    const current = [row];
    for (let column = 1; column <= b.length; column++) {
      const substitution = (previous[column - 1] as number) + (a[row - 1] === b[column - 1] ? 0 : 1);
      let distance = Math.min(substitution, (previous[column] as number) + 1, (current[column - 1] as number) + 1);
      if (row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1])
        distance = Math.min(distance, (beforePrevious[column - 2] as number) + 1);
      current.push(distance);
    }
    [beforePrevious, previous] = [previous, current];
  }
  return previous[b.length] as number;
}
