// The names of the consistency guarantees that a system can promise. check/ has their meanings.

/** Isolation levels, strongest first. Each level implies the ones after it. */
export const ISOLATION_LEVELS = [
  'strict-serializable',
  'strong-session-serializable',
  'serializable',
  'repeatable-read',
  'snapshot-isolation',
  'read-committed',
  'read-uncommitted',
] as const;

/** The isolation levels that preserve a bank's total, but do not promise real-time order. */
export const WHOLE_SNAPSHOTS = ['serializable', 'repeatable-read', 'snapshot-isolation'] as const;

/** Session guarantees, which restrict what one client may see. The first guarantee implies the others. */
export const SESSION_GUARANTEES = [
  'causal',
  'read-your-writes',
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
] as const;

export const CONSISTENCY_MODELS = [...ISOLATION_LEVELS, ...SESSION_GUARANTEES] as const;
export type ConsistencyModel = (typeof CONSISTENCY_MODELS)[number];

/** Delivery guarantees of queues and logs. The first guarantee implies the others. */
export const DELIVERIES = ['exactly-once', 'at-least-once', 'at-most-once'] as const;
export type Delivery = (typeof DELIVERIES)[number];

/** Guarantees of locks, strongest first. */
export const EXCLUSIONS = ['exclusive', 'fenced', 'leased'] as const;
export type Exclusion = (typeof EXCLUSIONS)[number];

export const CONSISTENCIES = [...CONSISTENCY_MODELS, ...DELIVERIES, ...EXCLUSIONS] as const;
export type Consistency = (typeof CONSISTENCIES)[number];

/** Aliases of consistency models. The first two are the usual names for operations on single objects. */
export const CONSISTENCY_ALIASES = {
  linearizable: 'strict-serializable',
  sequential: 'strong-session-serializable',
  'strong-serializable': 'strict-serializable',
} as const;

export type ConsistencyName = Consistency | keyof typeof CONSISTENCY_ALIASES;
export const CONSISTENCY_NAMES = [...CONSISTENCIES, ...Object.keys(CONSISTENCY_ALIASES)] as readonly ConsistencyName[];

export function consistencyNamed(name: ConsistencyName): Consistency {
  return Object.hasOwn(CONSISTENCY_ALIASES, name)
    ? CONSISTENCY_ALIASES[name as keyof typeof CONSISTENCY_ALIASES]
    : (name as Consistency);
}
