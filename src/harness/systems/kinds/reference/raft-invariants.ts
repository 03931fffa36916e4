// Checks reports from a cluster's nodes against Raft's guarantees (Ongaro, Ousterhout: In search of
// an understandable consensus algorithm, ATC 2014, figure 3).

import type { InvariantVerdict } from '../../running-system.ts';
import type { ClusterEvent } from './node-process.ts';

/**
 * An event that the invariant check reads. Each node's events are in order of time. The timestamps themselves are used only in
 * explanations.
 */
export type NodeEvent = Exclude<ClusterEvent, { type: 'traces' | 'got-snapshot' | 'log-cut' }>;

type Applied = NodeEvent & { readonly type: 'applied' };
type RoleChange = NodeEvent & { readonly type: 'role' };

/**
 * Checks these rules:
 * 1. A term has at most one leader.
 * 2. A node's term never falls, even over restarts, unless the node was wiped.
 * 3. A node's applied index never falls between restarts.
 * 4. Nodes with equal applied indexes have equal terms, checksums and databases.
 * 5. Terms never fall along the log.
 *
 * Returns `unknown` if no node reported a role or an applied entry.
 */
export function checkRaftInvariants(events: readonly NodeEvent[]): InvariantVerdict {
  const check = new InvariantCheck();
  let found: Finding | undefined;
  for (const event of events) found ??= check.add(event);
  found ??= check.finish();
  const { counts } = check;
  if (found !== undefined) return { checker: 'raft-invariants', counts, verdict: 'violated', ...found };
  if (counts.roles + counts.applied === 0) {
    return { checker: 'raft-invariants', counts, verdict: 'unknown', reason: 'no node reported a role or an applied entry' };
  }
  return { checker: 'raft-invariants', counts, verdict: 'valid' };
}

/** Checks Raft's invariants on a cluster's reports. Implements `RunningSystem.invariants`. */
export function invariantsOf(reports: readonly ClusterEvent[]): InvariantVerdict & { readonly operations: number } {
  const events = reports.filter((event) => event.type !== 'traces' && event.type !== 'got-snapshot' && event.type !== 'log-cut');
  return { ...checkRaftInvariants(events), operations: events.length };
}

interface Finding {
  readonly reason: string;
  readonly explanation: readonly string[];
}

class InvariantCheck {
  readonly counts = { nodes: 0, terms: 0, roles: 0, applied: 0, compared: 0 };
  readonly #nodes = new Set<string>();
  readonly #leaders = new Map<number, RoleChange>();
  readonly #latestRole = new Map<string, RoleChange>();
  /** Each node's latest 'applied' event since its last start. */
  readonly #latestApplied = new Map<string, Applied>();
  readonly #byIndex = new Map<number, Applied>();
  readonly #digested = new Map<number, Applied>();
  /** Nodes whose database was compared with another node's database at the same log entry, and matched. */
  readonly #compared = new Set<string>();
  #firstMs: number | undefined;

  add(event: NodeEvent): Finding | undefined {
    this.#firstMs ??= event.wallMs;
    this.#nodes.add(event.member);
    this.counts.nodes = this.#nodes.size;
    if (event.type === 'role') return this.#addRole(event);
    if (event.type === 'applied') return this.#addApplied(event);
    if (event.type !== 'rejoined' && event.type !== 'recovering') this.#latestApplied.delete(event.member);
    if (event.type === 'wiped') this.#latestRole.delete(event.member);
    return undefined;
  }

  /** Checks the terms along the log. This needs all indexes in order. */
  finish(): Finding | undefined {
    let before: Applied | undefined;
    for (const applied of [...this.#byIndex.values()].sort((a, b) => a.index - b.index)) {
      if (before !== undefined && applied.term < before.term) {
        return this.#finding(
          `the entry at ${applied.index} is of an earlier term than the one at ${before.index}`,
          before,
          applied,
        );
      }
      before = applied;
    }
    return undefined;
  }

  #addRole(event: RoleChange): Finding | undefined {
    this.counts.roles++;
    const before = this.#latestRole.get(event.member);
    this.#latestRole.set(event.member, event);
    if (before !== undefined && event.term < before.term) {
      return this.#finding(`the term of ${event.member} fell from ${before.term} to ${event.term}`, before, event);
    }
    if (event.role !== 'leader') return undefined;
    const leader = this.#leaders.get(event.term);
    if (leader !== undefined && leader.member !== event.member) {
      return this.#finding(`two leaders in term ${event.term}: ${leader.member} and ${event.member}`, leader, event);
    }
    this.#leaders.set(event.term, leader ?? event);
    this.counts.terms = this.#leaders.size;
    return undefined;
  }

  #addApplied(event: Applied): Finding | undefined {
    this.counts.applied++;
    const before = this.#latestApplied.get(event.member);
    this.#latestApplied.set(event.member, event);
    if (before !== undefined && event.index < before.index) {
      return this.#finding(`the applied index of ${event.member} fell from ${before.index} to ${event.index}`, before, event);
    }
    if (event.digest !== undefined) {
      const twin = this.#digested.get(event.index);
      if (twin === undefined) this.#digested.set(event.index, event);
      else if (twin.digest !== event.digest)
        return this.#finding(
          `the databases of ${twin.member} and ${event.member} differ after entry ${event.index}`,
          twin,
          event,
        );
      else if (twin.member !== event.member) this.counts.compared = this.#compared.add(twin.member).add(event.member).size;
    }
    const other = this.#byIndex.get(event.index);
    if (other === undefined) this.#byIndex.set(event.index, event);
    else if (other.term !== event.term) {
      return this.#finding(
        `the entry at ${event.index} has term ${other.term} on ${other.member} and ${event.term} on ${event.member}`,
        other,
        event,
      );
    } else if (other.checksum !== event.checksum) {
      return this.#finding(`${other.member} and ${event.member} applied different entries up to ${event.index}`, other, event);
    }
    return undefined;
  }

  #finding(reason: string, ...events: readonly NodeEvent[]): Finding {
    return { reason, explanation: events.map((event) => this.#line(event)) };
  }

  #line(event: NodeEvent): string {
    const at = `${((event.wallMs - (this.#firstMs ?? 0)) / 1000).toFixed(3)} s, ${event.member}: `;
    if (event.type === 'role') return `${at}${event.role} in term ${event.term}`;
    if (event.type === 'applied') {
      const database = event.digest === undefined ? '' : `, database ${event.digest.slice(0, 12)}`;
      return `${at}applied up to ${event.index}, of term ${event.term}, checksum ${event.checksum}${database}`;
    }
    return `${at}${event.type}`;
  }
}
