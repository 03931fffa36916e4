import type { Failure } from '../failure.ts';
import { deploy } from './deploy.ts';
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
  deploy,
];
