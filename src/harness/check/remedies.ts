// Says how to get a verdict from a checker that is undecided.

export const REMEDIES = {
  moreOperations: 'Fix any failing operations, and record a longer history',
  moreReads: 'Make sure that the load reads, and that its reads succeed',
  finalRead: 'Make sure that the system can be read after the load, and record the history again',
  moreTime: 'To allow more time, use npx --no-install windtunnel check with a longer --time-limit',
  uniqueValues: 'Record the history with a new value for each operation',
  fewerClients: 'Record the history with fewer clients or more reads',
  smallerHistory: 'Record the history with fewer clients or more keys',
} as const;

/** Returns the reason for a verdict, followed by its remedy. A result has no `remedy` if its reason includes one. */
export function withRemedy({ reason = '', remedy }: { readonly reason?: string | undefined; readonly remedy?: string }): string {
  return remedy === undefined ? reason : `${reason}. ${remedy}`;
}
