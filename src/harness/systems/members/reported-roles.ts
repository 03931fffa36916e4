import type { Clock } from '../../../runtime/clock.ts';
import type { Roles } from '../parts.ts';
import { LaunchError, type SystemEvent } from '../running-system.ts';
import { SystemWatch } from '../watch.ts';
import type { EventLog } from './event-log.ts';

export interface ReportedRolesOptions extends Pick<Roles, 'elects'> {
  /** For systems in which each service has a leader. Default: all members have one together. */
  readonly serviceOf?: (member: string) => string | undefined;
}

/** The part `roles` of a system whose events report them. Call it before any member starts. */
export function reportedRoles(log: EventLog<SystemEvent>, clock: Clock, { elects, serviceOf }: ReportedRolesOptions): Roles {
  /** By service, and under undefined for the whole system. */
  const leaders = new Map<string | undefined, { readonly member: string; readonly term: number }>();
  log.on((event) => {
    if (event.type !== 'role' && event.type !== 'exited') return;
    for (const group of new Set([undefined, serviceOf?.(event.member)])) {
      const before = leaders.get(group);
      if (event.type === 'role' && event.role === 'leader' && event.term >= (before?.term ?? 0)) leaders.set(group, event);
      else if (before?.member === event.member) leaders.delete(group);
    }
  });
  return {
    elects,
    leader: (service) => leaders.get(serviceOf && service)?.member,
    async waitForLeader(timeoutMs) {
      await log.until(() => leaders.has(undefined), clock, timeoutMs);
      const leader = leaders.get(undefined);
      if (leader !== undefined) return leader.member;
      const reason = new SystemWatch(log.all).surprises.join('; ') || "the members' logs say why";
      throw new LaunchError(`no leader was elected within ${timeoutMs} ms; ${reason}`);
    },
  };
}
