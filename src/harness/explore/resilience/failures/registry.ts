import type { Failure } from '../failure.ts';
import { coldCache } from './cold-cache.ts';
import { deadConnections } from './dead-connections.ts';
import { deploy } from './deploy.ts';
import { downAtStart } from './down-at-start.ts';
import { errorStatus } from './error-status.ts';
import { idleRestart } from './idle-restart.ts';
import { longOutage } from './long-outage.ts';
import { lostResponse } from './lost-response.ts';
import { readOnly } from './read-only.ts';
import { reset } from './reset.ts';
import { restart } from './restart.ts';
import { silent } from './silent.ts';
import { slow } from './slow.ts';
import { stall } from './stall.ts';
import { surge } from './surge.ts';
import { tableLock } from './table-lock.ts';
import { workerKill, workerStop } from './worker-stops.ts';

/** In the order of the matrix. `slow` comes first, because it shows who uses a dependency. */
// prettier-ignore
export const FAILURES: readonly Failure[] = [
  slow,
  silent,
  restart,
  reset,
  errorStatus,
  lostResponse,
  deadConnections,
  readOnly,
  tableLock,
  longOutage,
  idleRestart,
  downAtStart,
  stall,
  coldCache,
  deploy,
  workerStop,
  workerKill,
  surge,
];

/** The failures of `--only basic`. The set is closed, so that a pipeline that uses it gets no new rows. */
export const BASIC_FAILURES: readonly Failure[] = [slow, silent, restart, reset, deploy];
