import type { WeaknessDetector } from '../detector.ts';
import { abandonsLink } from './abandons-link.ts';
import { amplifies } from './amplifies.ts';
import { dies } from './dies.ts';
import { dropsRequests } from './drops-requests.ts';
import { failsToStart } from './fails-to-start.ts';
import { failsVerdict } from './fails-verdict.ts';
import { grows } from './grows.ts';
import { hangs } from './hangs.ts';
import { ignoresRetryAfter } from './ignores-retry-after.ts';
import { keepsDeadConnections } from './keeps-dead-connections.ts';
import { leaks } from './leaks.ts';
import { multipliesDelay } from './multiplies-delay.ts';
import { needsOptional } from './needs-optional.ts';
import { noRecovery } from './no-recovery.ts';
import { repeatedWork } from './repeated-work.ts';
import { repeatsWrites } from './repeats-writes.ts';
import { retriesAtOnce } from './retries-at-once.ts';
import { spreads } from './spreads.ts';
import { staleConnections } from './stale-connections.ts';
import { staysOverloaded } from './stays-overloaded.ts';
import { staysReadOnly } from './stays-read-only.ts';
import { unfinishedWork } from './unfinished-work.ts';
import { wrongResults } from './wrong-results.ts';

/** Causes come before their consequences. */
// prettier-ignore
export const WEAKNESS_DETECTORS: readonly WeaknessDetector[] = [
  wrongResults,
  dies,
  failsToStart,
  staysOverloaded,
  spreads,
  staleConnections,
  noRecovery,
  abandonsLink,
  keepsDeadConnections,
  staysReadOnly,
  hangs,
  needsOptional,
  repeatsWrites,
  unfinishedWork,
  repeatedWork,
  ignoresRetryAfter,
  retriesAtOnce,
  amplifies,
  leaks,
  grows,
  multipliesDelay,
  dropsRequests,
  failsVerdict,
];
