// All detectors.

import type { Detector } from '../detector.ts';
import { blockedThread } from './blocked-thread.ts';
import { exception } from './exception.ts';
import { exhaustedPool } from './exhausted-pool.ts';
import { gcPauses } from './gc-pauses.ts';
import { growingMemory } from './growing-memory.ts';
import { lock } from './lock.ts';
import { nPlusOne } from './n-plus-one.ts';
import { retryStorm } from './retry-storm.ts';
import { saturatedCpu } from './saturated-cpu.ts';
import { slowDownstream } from './slow-downstream.ts';
import { slowStatement } from './slow-statement.ts';
import { slowStep } from './slow-step.ts';
import { tooFewWorkers } from './too-few-workers.ts';

/**
 * Each sees only the time that those before it left, so causes stand before their symptoms: a
 * collector keeps the processor busy, a busy processor makes statements seem slow, and a lock
 * exhausts a pool.
 */
export const DETECTORS: readonly Detector[] = [
  retryStorm,
  nPlusOne,
  gcPauses,
  saturatedCpu,
  blockedThread,
  lock,
  exhaustedPool,
  tooFewWorkers,
  slowStatement,
  slowDownstream,
  slowStep,
  growingMemory,
  exception,
];
