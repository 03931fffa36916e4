import type { Failure } from '../failure.ts';
import { deploy } from './deploy.ts';
import { downAtStart } from './down-at-start.ts';
import { idleRestart } from './idle-restart.ts';
import { longOutage } from './long-outage.ts';
import { reset } from './reset.ts';
import { restart } from './restart.ts';
import { silent } from './silent.ts';
import { slow } from './slow.ts';

/** In the order of the matrix. `slow` comes first, because it shows who uses a dependency. */
// prettier-ignore
export const FAILURES: readonly Failure[] = [
  slow,
  silent,
  restart,
  reset,
  longOutage,
  idleRestart,
  downAtStart,
  deploy,
];
