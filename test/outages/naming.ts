// Translates the plain terms of outages.ts into the names in resilience.json. A term with an empty list has no name there, so
// nothing counts for it.

export const FAILURE_NAMES = {
  slowness: ['slow'],
  silence: ['silent'],
  restart: ['restart'],
  reset: ['reset'],
  'error statuses': [],
  'lost response': [],
  /** Old connections stay dead without a reset, while new ones work. */
  'dead connections': [],
  /** The dependency is down for a minute. */
  'long outage': [],
  /** The dependency restarts while no request uses the pool. */
  'idle restart': [],
  /** The dependency is down while its caller starts. */
  'down at the start': [],
} satisfies Record<string, string[]>;

export const WEAKNESS_NAMES = {
  hangs: ['hangs'],
  dies: ['dies'],
  'never recovers': ['no-recovery'],
  spreads: ['spreads'],
  leaks: ['leaks'],
  'retries in a storm': ['amplifies'],
  'needs an optional dependency': ['needs-optional'],
  /** The scenario's `verify` does not hold. */
  'breaks a rule': ['wrong-results'],
  'repeats a write': [],
  'ignores Retry-After': [],
  'uses stale connections': [],
  'fails to start': [],
} satisfies Record<string, string[]>;

export type Failure = keyof typeof FAILURE_NAMES;
export type WeaknessKind = keyof typeof WEAKNESS_NAMES;
