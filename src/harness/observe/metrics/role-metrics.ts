// Exposes the role of each member, as the events of its system tell it.

import type { RoleChange } from '../../result/schema.ts';
import type { SystemEvent } from '../../systems/running-system.ts';
import { SystemWatch } from '../../systems/watch.ts';
import type { SeriesReaders } from './series-readers.ts';

type Role = RoleChange['role'];

export class RoleMetrics {
  readonly #registry: SeriesReaders;
  readonly #roles = new Map<string, Role>();
  /** A member has a series only for the roles that it has had. */
  readonly #exposed = new Set<string>();
  #eventCount = 0;

  constructor(registry: SeriesReaders) {
    this.#registry = registry;
  }

  /** @param events all events of the system so far */
  update(events: readonly SystemEvent[]): void {
    if (events.length === this.#eventCount) return;
    this.#eventCount = events.length;
    // The first start of a member is no change of its role.
    for (const { type, member } of events) if (type === 'started') this.#roles.set(member, 'up');
    for (const { node, role } of new SystemWatch(events).roles(0)) this.#roles.set(node, role);
    for (const [member, role] of this.#roles) this.#expose(member, role);
  }

  #expose(member: string, role: Role): void {
    const key = `${role} ${member}`;
    if (this.#exposed.has(key)) return;
    this.#exposed.add(key);
    this.#registry.collect('distributed_member_role', { member, role }, () => Number(this.#roles.get(member) === role));
  }
}
