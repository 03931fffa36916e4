// Reasons for which several failures leave a row out.

import type { Dependency } from '../row-plan.ts';
import type { Survey } from '../survey.ts';

/** Returns why a link showed no calls that a failure could change. @param plainReason the reason if the link is not encrypted */
export function whyNoCalls(dependency: Dependency, survey: Survey, plainReason: string): string {
  if (survey.isOnPackets) return ON_PACKETS;
  return survey.isEncrypted(dependency)
    ? 'the link is encrypted, so its calls cannot be changed. Turn TLS off for the test'
    : plainReason;
}

export function whyNoOpenConnection({ isShortLived }: Dependency): string | undefined {
  return isShortLived === true ? 'the caller keeps no connection open' : undefined;
}

export const ON_PACKETS = 'faults act on packets here, and not on links';
