import type { RoleChange } from '../result/schema.ts';
import type { ClusterEvent } from './running-system.ts';

export class ClusterWatch {
  readonly #events: readonly ClusterEvent[];

  /** @param events of one cluster; the list may still grow */
  constructor(events: readonly ClusterEvent[]) {
    this.#events = events;
  }

  /** The highest term in which a node reported being leader, or 0. */
  get highestLeaderTerm(): number {
    return this.#events.reduce((highest, event) => (isLeader(event) ? Math.max(highest, event.term) : highest), 0);
  }

  /** Wall-clock ms at which a node first reported being leader within the given range. */
  firstLeaderBetween(fromWallMs: number, toWallMs: number): number | undefined {
    return this.#events.find((event) => isLeader(event) && event.wallMs >= fromWallMs && event.wallMs <= toWallMs)?.wallMs;
  }

  /** Messages about nodes that exited unexpectedly. */
  get surprises(): string[] {
    return this.#events
      .filter((event) => event.type === 'exited' && !event.expected)
      .map((event) => `node ${event.node} ended by itself (${event.type === 'exited' ? event.how : ''}); its log says why`);
  }

  /** Changes of roles, in ms since `originWallMs`. Negative before it. */
  roles(originWallMs: number): RoleChange[] {
    const down = new Set<string>();
    return this.#events.flatMap((event): RoleChange[] => {
      const { type, node, wallMs } = event;
      const atMs = wallMs - originWallMs;
      if (type === 'exited') {
        down.add(node);
        return [{ atMs, node, role: 'down', term: 0 }];
      }
      // Many members never report a role. Those that do may report it before they serve.
      if (type !== 'role' && type !== 'started') return [];
      const isBack = down.delete(node);
      if (type === 'role') return [{ atMs, node, role: event.role, term: event.term }];
      return isBack ? [{ atMs, node, role: 'up', term: 0 }] : [];
    });
  }
}

function isLeader(event: ClusterEvent): event is ClusterEvent & { type: 'role' } {
  return event.type === 'role' && event.role === 'leader';
}
