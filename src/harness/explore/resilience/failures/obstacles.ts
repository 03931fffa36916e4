// Reasons for which several failures leave a row out.

import { MAX_KEPT_CALLS } from '../../../links/recorder/call-log.ts';
import { areRegular, writesAmong } from '../call-lists.ts';
import type { Dependency } from '../row-plan.ts';
import type { RunEvidence } from '../run-evidence.ts';
import type { Survey } from '../survey.ts';

const UNREAD = 'Windtunnel cannot read this protocol, so its writes cannot be told from its reads';

/** Returns why a link showed no calls that a failure could change. @param plainReason the reason if the link is not encrypted */
export function whyNoCalls(dependency: Dependency, survey: Survey, plainReason: string): string {
  if (survey.isOnPackets) return ON_PACKETS;
  return survey.isEncrypted(dependency)
    ? 'the link is encrypted, so its calls cannot be changed. Turn TLS off for the test'
    : plainReason;
}

export function whyNoCommits(dependency: Dependency, survey: Survey): string | undefined {
  const hasCommits = areRegular(writesAmong(survey.statementsOf(dependency)));
  const reason = survey.hasUnreadTraffic(dependency) ? UNREAD : 'no regular writes were seen';
  return hasCommits ? undefined : whyNoCalls(dependency, survey, reason);
}

/** Whether the link carries one of these protocols, or its protocol cannot be seen. */
export function maySpeak(protocols: readonly string[], dependency: Dependency, survey: Survey): boolean {
  const isHidden = survey.isOnPackets || survey.isEncrypted(dependency);
  return isHidden || survey.figuresOf(dependency).some(({ protocol }) => protocols.includes(protocol));
}

export function whyStatementsCut({ statements, fault }: RunEvidence): string | undefined {
  const isCut = (statements[MAX_KEPT_CALLS - 1]?.startMs ?? Infinity) < fault.endMs;
  return isCut ? 'the services sent too many writes to record: lower --rate' : undefined;
}

export function whyNoOpenConnection({ isShortLived }: Dependency): string | undefined {
  return isShortLived === true ? 'the caller keeps no connection open' : undefined;
}

export const ON_PACKETS = 'this test needs proxies between the services, but faults act on packets here';
