import type { RoleChange } from '../result/schema.ts';
import type { SystemEvent } from './running-system.ts';

export class SystemWatch {
  readonly #events: readonly SystemEvent[];

  /** @param events the events of one system. The list may still grow. */
  constructor(events: readonly SystemEvent[]) {
    this.#events = events;
  }

  /** The highest term in which a member reported being leader, or 0. */
  get highestLeaderTerm(): number {
    return this.#events.reduce((highest, event) => (isLeader(event) ? Math.max(highest, event.term) : highest), 0);
  }

  /** Messages about members that exited unexpectedly. */
  get surprises(): string[] {
    return this.#events.flatMap((event) => {
      if (event.type !== 'exited') return [];
      if (event.failedStart === 'late') return [`${event.member} was not ready in time; its log may say why`];
      return event.expected ? [] : [`${event.member} ended by itself (${event.how}); its log says why`];
    });
  }

  /** Members that ended by themselves or did not start, and have not come back since. */
  get fallen(): string[] {
    const fallen = new Set<string>();
    for (const event of this.#events) {
      if (event.type === 'started') fallen.delete(event.member);
      else if (event.type === 'exited' && (!event.expected || event.failedStart)) fallen.add(event.member);
    }
    return [...fallen];
  }

  /** Messages about simulated disks that failed by themselves. */
  get diskFailures(): string[] {
    return this.#events.flatMap((event) =>
      event.type === 'disk-failed' ? [`the simulated disk of ${event.member} failed: ${event.reason}`] : [],
    );
  }

  /** Changes of roles, in ms since `originWallMs`. Earlier changes have negative times. */
  roles(originWallMs: number): RoleChange[] {
    const down = new Set<string>();
    return this.#events.flatMap((event): RoleChange[] => {
      const { type, member, wallMs } = event;
      const atMs = wallMs - originWallMs;
      if (type === 'exited') {
        down.add(member);
        return [{ atMs, node: member, role: 'down', term: 0 }];
      }
      // Besides 'role', use 'started' to show that a member is up again: many members never report a role. A member that does
      // report a role may report it before 'started'.
      if (type !== 'role' && type !== 'started') return [];
      const isBack = down.delete(member);
      if (type === 'role') return [{ atMs, node: member, role: event.role, term: event.term }];
      return isBack ? [{ atMs, node: member, role: 'up', term: 0 }] : [];
    });
  }
}

function isLeader(event: SystemEvent): event is SystemEvent & { type: 'role' } {
  return event.type === 'role' && event.role === 'leader';
}
