/** Acts on all members. If one fails, calls `undo` for those that succeeded, and rethrows. */
export async function toEach<T>(
  members: readonly string[],
  act: (member: string) => Promise<T>,
  undo: (member: string) => Promise<unknown>,
): Promise<T[]> {
  // Starts on all members before waiting, so that no member sees another one fail first.
  const done = await Promise.allSettled(members.map(act));
  const failed = done.find((each) => each.status === 'rejected');
  if (failed === undefined) return done.map((each) => (each as PromiseFulfilledResult<T>).value);
  await Promise.allSettled(members.filter((_, at) => done[at]?.status === 'fulfilled').map(undo));
  throw failed.reason;
}

/** Acts on all members, even if some fail. Then rejects with the first failure. */
export async function forAll(members: readonly string[], act: (member: string) => Promise<unknown>): Promise<void> {
  const done = await Promise.allSettled(members.map(act));
  const failed = done.find((each) => each.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
