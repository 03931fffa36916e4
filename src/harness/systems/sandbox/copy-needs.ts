// Remembers the applications that have failed at something that an overlay cannot do. Their later starts get a copy of the project.

/** The commands of those applications. */
export const needCopy: Set<string> = new Set();

let endedRepeats = 0;

/**
 * Does the work once more if it fails, and an application has turned out to need a copy meanwhile.
 * @param hasFailed gets the outcome, and whether a smaller step, such as a start, has been repeated for that reason meanwhile
 */
export async function withCopyIfNeeded<T>(
  work: () => Promise<T>,
  hasFailed: (outcome: PromiseSettledResult<T>, wasStepRepeated: boolean) => boolean,
): Promise<T> {
  const needsBefore = needCopy.size;
  const repeatsBefore = endedRepeats;
  const [outcome] = await Promise.allSettled([work()]);
  if (needCopy.size > needsBefore && hasFailed(outcome, endedRepeats > repeatsBefore))
    return work().finally(() => endedRepeats++);
  if (outcome.status === 'rejected') throw outcome.reason;
  return outcome.value;
}
