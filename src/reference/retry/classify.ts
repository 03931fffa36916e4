/**
 * What a failed attempt means:
 * - 'definite': it was not applied, and may be repeated.
 * - 'maybe': it may have been applied, so only an idempotent operation is repeated.
 * - 'fatal': it was not applied, and repeating it cannot help.
 * - 'fatal-maybe': it may have been applied, and repeating it cannot help.
 */
export type Classification = 'definite' | 'maybe' | 'fatal' | 'fatal-maybe';

/** Reads `maybeApplied` and `retryable`. Without them, an error is 'maybe'. */
export function classifyByProperties(error: unknown): Classification {
  const said = propertiesOf(error);
  if (said['retryable'] === false) return said['maybeApplied'] === false ? 'fatal' : 'fatal-maybe';
  return said['maybeApplied'] === false ? 'definite' : 'maybe';
}

export function retryAfterByProperty(error: unknown): number | undefined {
  const { retryAfterMs } = propertiesOf(error);
  return typeof retryAfterMs === 'number' ? retryAfterMs : undefined;
}

function propertiesOf(error: unknown): Record<string, unknown> {
  return typeof error === 'object' && error !== null ? (error as Record<string, unknown>) : {};
}
