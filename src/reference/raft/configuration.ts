// The members of a cluster. A configuration is an entry of the log (dissertation 4.1), so it is
// encoded here.

import { known } from '../../runtime/assert.ts';
import type { Configuration, Entry, NodeId } from './protocol.ts';

/** All nodes that receive the log. */
export function membersOf({ voters, outgoing = [], learners = [] }: Configuration): ReadonlySet<NodeId> {
  return new Set([...voters, ...outgoing, ...learners]);
}

export function isVoter({ voters, outgoing = [] }: Configuration, id: NodeId): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/** A voter that becomes a learner is none until the change is complete. */
export function isLearner(configuration: Configuration, id: NodeId): boolean {
  return configuration.learners?.includes(id) === true && !isVoter(configuration, id);
}

/**
 * Whether both have the same voters and learners, in any order. False while either is in
 * transition.
 */
export function isSameConfiguration(a: Configuration, b: Configuration): boolean {
  if (a.outgoing !== undefined || b.outgoing !== undefined) return false;
  return isSameSet(a.voters, b.voters) && isSameSet(a.learners ?? [], b.learners ?? []);
}

export function isSameSet(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}

export function encodeConfiguration({ voters, outgoing, learners }: Configuration): Uint8Array {
  return Buffer.from(JSON.stringify({ voters, outgoing, learners: learners?.length === 0 ? undefined : learners }));
}

/** Undefined if the bytes are not a configuration. */
export function decodeConfiguration(bytes: Uint8Array): Configuration | undefined {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch {
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const { voters, outgoing, learners } = value as Record<string, unknown>;
  if (!isNames(voters) || !(outgoing === undefined || isNames(outgoing)) || !(learners === undefined || isNames(learners)))
    return undefined;
  return { voters, ...(outgoing && { outgoing }), ...(learners && { learners }) };
}

function isNames(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((name) => typeof name === 'string') && new Set(value).size === value.length;
}

/** 'voters a b c, before a b, learners d' */
export function formatConfiguration({ voters, outgoing, learners }: Configuration): string {
  const before = outgoing === undefined ? '' : `, before ${outgoing.join(' ')}`;
  return `voters ${voters.join(' ')}${before}${learners === undefined ? '' : `, learners ${learners.join(' ')}`}`;
}

/** A configuration that holds from the entry at `index` on. */
export interface DatedConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/**
 * The configurations of a log. The first one also holds for everything before it.
 *
 * Only the latest can be uncommitted, because a leader waits for it before it appends another. So
 * the last two are enough to roll back the latest.
 */
export class Configurations {
  readonly #dated: DatedConfiguration[];

  /** @param dated at least one, oldest first */
  constructor(dated: readonly DatedConfiguration[]) {
    this.#dated = [...dated];
  }

  get latest(): DatedConfiguration {
    return known(this.#dated.at(-1), 'there is always one');
  }

  get lastTwo(): readonly DatedConfiguration[] {
    return this.#dated.slice(-2);
  }

  /** The configuration after the entry at `index`. */
  at(index: number): Configuration {
    return (this.#dated.findLast((each) => each.index <= index) ?? known(this.#dated[0], 'there is always one')).configuration;
  }

  /** Replaces everything from the index of the first entry on. */
  append(entries: readonly Entry[]): void {
    const [first] = entries;
    if (first === undefined) return;
    this.truncateFrom(first.index);
    for (const { index, kind, data } of entries) {
      if (kind !== 'configuration') continue;
      this.#dated.push({ index, configuration: known(decodeConfiguration(data), `entry ${index} is a configuration`) });
    }
  }

  truncateFrom(index: number): void {
    while (this.#dated.length > 1 && this.latest.index >= index) this.#dated.pop();
  }

  /** The log now begins after `index`, which is committed. */
  forget(index: number): void {
    this.#dated.splice(
      0,
      this.#dated.findLastIndex((each) => each.index <= index),
    );
  }
}
