import type { Clock } from '../../../runtime/clock.ts';
import type { Roles } from '../parts.ts';
import { LaunchError, type SystemEvent } from '../running-system.ts';
import { SystemWatch } from '../watch.ts';
import type { EventLog } from './event-log.ts';

export interface ReportedRolesOptions extends Pick<Roles, 'elects' | 'answers'> {
  /** Maps members to services, if each service has its own leader. Default: the whole system has one leader. */
  readonly serviceOf?: (member: string) => string | undefined;
}

interface Claim {
  readonly member: string;
  readonly term: number;
}

/** Returns the part `roles`, which tracks the leader from a system's role events. Call it before any member starts. */
export function reportedRoles(
  log: EventLog<SystemEvent>,
  clock: Clock,
  { elects, serviceOf, answers }: ReportedRolesOptions,
): Roles {
  /** The members that claim to be leader, newest last. Keyed by service, and by undefined for the whole system. */
  const claims = new Map<string | undefined, readonly Claim[]>();
  const leaderOf = (group: string | undefined) => claims.get(group)?.at(-1)?.member;
  log.on((event) => {
    if (event.type !== 'role' && event.type !== 'exited') return;
    for (const group of new Set([undefined, serviceOf?.(event.member)])) {
      const before = claims.get(group) ?? [];
      const others = before.filter(({ member }) => member !== event.member);
      const leads = event.type === 'role' && event.role === 'leader' && event.term >= (before.at(-1)?.term ?? 0);
      // In a system with elections, a new leader's claim replaces all earlier claims. Without elections, earlier claims are kept,
      // because a primary that returns may call itself leader until it learns of its successor.
      claims.set(group, leads ? [...(elects ? [] : others), event] : others);
    }
  });
  return {
    elects,
    ...(answers && { answers }),
    leader: (service) => leaderOf(serviceOf && service),
    async waitForLeader(timeoutMs) {
      await log.until(() => leaderOf(undefined) !== undefined, clock, timeoutMs);
      const leader = leaderOf(undefined);
      if (leader !== undefined) return leader;
      const reasons = [...new SystemWatch(log.all).surprises, answers?.()?.text ?? []].flat();
      const reason = reasons.join('; ') || "see the nodes' logs for the reason";
      throw new LaunchError(`no leader was elected within ${timeoutMs} ms; ${reason}`);
    },
  };
}
