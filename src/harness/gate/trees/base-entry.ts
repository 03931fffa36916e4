// The entry of accepted.json that lets a pull request pass although BASE cannot be installed, built or started.

/** The name of the entry. Other gaps never expire. */
export const BASE_GAP = 'BASE';

export const WITHOUT_BASE_ADVICE = `If this change adds or repairs the system, add { "benchmark": "${BASE_GAP}", "unanswered": true, "reason": "…" } to the list in results/accepted.json. That entry ends with its merge.`;

export function mayLackBase({ gaps }: { readonly gaps: readonly { readonly benchmark: string }[] }): boolean {
  return gaps.some(({ benchmark }) => benchmark === BASE_GAP);
}
