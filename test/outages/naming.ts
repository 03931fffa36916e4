// Translates the plain terms of outages.ts into the names in resilience.json.

export const FAILURE_NAMES = {
  slowness: ['slow'],
  silence: ['silent'],
  restart: ['restart'],
  reset: ['reset'],
  'error statuses': ['error-status'],
  'lost response': ['lost-response'],
  /** Old connections stay dead without a reset, while new ones work. */
  'dead connections': ['dead-connections'],
  switchover: ['read-only'],
  'locked table': ['table-lock'],
  /** The dependency is down for a minute. */
  'long outage': ['long-outage'],
  /** The dependency restarts while no request uses the pool. */
  'idle restart': ['idle-restart'],
  /** The dependency is down while its caller starts. */
  'down at the start': ['down-at-start'],
  surge: ['surge'],
  /** The dependency stalls for a few seconds under load. */
  stall: ['stall'],
  'cold cache': ['cold-cache'],
  'stopped worker': ['worker-stop'],
  'killed worker': ['worker-kill'],
} satisfies Record<string, string[]>;

/** The failures whose rows have no link. */
export const SYSTEM_FAILURES: readonly string[] = FAILURE_NAMES.surge;

export const WEAKNESS_NAMES = {
  hangs: ['hangs'],
  dies: ['dies'],
  'never recovers': ['no-recovery', 'keeps-dead-connections'],
  spreads: ['spreads'],
  leaks: ['leaks'],
  'grows without a limit': ['grows'],
  'stays overloaded': ['stays-overloaded'],
  'retries in a storm': ['amplifies', 'retries-at-once'],
  'needs an optional dependency': ['needs-optional'],
  /** The scenario's `verify` does not hold. */
  'breaks a rule': ['wrong-results'],
  'repeats a write': ['repeats-writes'],
  'leaves work undone': ['unfinished-work'],
  'does work twice': ['repeated-work'],
  'ignores Retry-After': ['ignores-retry-after'],
  'uses stale connections': ['stale-connections'],
  'stays read-only': ['stays-read-only'],
  'fails to start': ['fails-to-start'],
} satisfies Record<string, string[]>;

export type Failure = keyof typeof FAILURE_NAMES;
export type WeaknessKind = keyof typeof WEAKNESS_NAMES;
