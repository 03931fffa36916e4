import type { Counts } from './benchmark.ts';

/** Returns what a benchmark's `count` has returned. @throws RangeError that names the invalid field */
export function checkCounts(counts: Counts | undefined): Counts {
  if (!counts?.counted) throw new RangeError(`count() must return { operations, counted }, not ${JSON.stringify(counts)}`);
  const { operations, counted, tolerances = {} } = counts;
  if (!Number.isSafeInteger(operations) || operations < 1)
    throw new RangeError(`the operations of count() must be a whole number >= 1, not ${operations}`);
  for (const [name, value] of Object.entries(counted))
    if (!Number.isSafeInteger(value) || value < 0)
      throw new RangeError(`the count '${name}' must be a whole number >= 0, not ${value}. Round it, or use a smaller unit`);
  for (const [name, share] of Object.entries(tolerances)) {
    if (!Object.hasOwn(counted, name))
      throw new RangeError(`'${name}' has a tolerance, but is not counted. The counts are: ${Object.keys(counted).join(', ')}`);
    if (!(Number.isFinite(share) && share >= 0 && share <= 1))
      throw new RangeError(`the tolerance of '${name}' must be a share from 0 to 1, such as 0.1 for 10 %, not ${share}`);
  }
  return counts;
}
