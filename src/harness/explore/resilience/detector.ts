// Defines a detector of one weakness. Each has a file in detectors/, and a line in the registry there. A detector is a pure
// function of a test's run. It may add reasons to that run, but a run with a failing reason is never a pass.

import type { HARMS } from '../../result/documents/resilience.ts';
import type { Reason } from '../../result/parts/reasons.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { RowEvidence } from './evidence.ts';
import type { OperationId } from './operations.ts';
import type { Extras } from './row-plan.ts';

/** The part of the system that a detection or a suspicion is about. */
export interface Scope {
  /** Absent if the weakness is that of a member. */
  readonly operation?: OperationId;
  /** The service that has the weakness, if no operation has it. */
  readonly service?: string;
}

export interface Detection extends Scope {
  /** Tells several weaknesses of one kind and scope apart. It is the same in every run that shows the weakness. */
  readonly key?: string;
  /** Default: the detector's remedy. */
  readonly remedy?: string;
  /** A few words for the matrix. */
  readonly label: string;
  /** The conclusion. Names are in backticks. */
  readonly sentence: string;
  readonly evidence: readonly string[];
  /** Set if the evidence has a member's error line. Otherwise the caller's is added. */
  readonly quotesLog?: true;
  /**
   * certain: no busy machine can cause the evidence. likely: on a busy machine, a second run must show it too. possible: a
   * second run must always show it too.
   */
  readonly certainty: 'certain' | 'likely' | 'possible';
  /** Thresholds with which `windtunnel run` fails for this weakness. Absent if no threshold can tell. */
  readonly thresholds?: Scenario['thresholds'];
}

/** The ways in which a row can be run again for longer. */
export const LONGER_RUNS = ['watchesLonger', 'watchesLongest', 'failsTwice'] as const satisfies (keyof Extras)[];
export type LongerRun = (typeof LONGER_RUNS)[number];

/** A sign that proves nothing yet, and the run that would tell. The last three fill the fields of `RowEvidence`. */
export interface Suspicion extends Scope {
  readonly needs: LongerRun | 'control' | 'counted' | 'endures';
}

/** unproven: a fault has no proof. too-short: the load ended before the time for recovery. */
export type RunFlaw = 'unproven' | 'too-short';

export interface WeaknessDetector {
  /** Name in reports and in --accept. */
  readonly kind: string;
  readonly harm: (typeof HARMS)[number];
  readonly remedy: string;
  /** Kinds of later detectors that would only report its consequences. */
  readonly explains?: readonly string[];
  /** Whether its weakness can have caused that of a later detector. Default: if both have the same operation, or one has none. */
  causes?(effect: Scope & { readonly kind: string }, evidence: RowEvidence): boolean;
  /** Whether the detection names this reason of the run. A failing reason that nobody names is a weakness of its own. */
  names?(reason: Reason, detection: Detection, evidence: RowEvidence): boolean;
  /** Set if its evidence comes from the time after the failure, when a backlog may keep the machine busy. */
  readonly watchesAfterwards?: true;
  /** Flaws of a run that the weakness itself causes, and that another run would have too. */
  readonly excuses?: readonly RunFlaw[];
  /** @param unnamed the run's failing reasons that no earlier detector has named */
  detect(evidence: RowEvidence, unnamed: readonly Reason[]): readonly (Detection | Suspicion)[];
}

/** Returns the key of a threshold on one operation's failures or response times. */
export function thresholdKey(what: 'failed' | 'time', { load, operation, isStep }: OperationId, phase: string): string {
  const metric = what === 'failed' ? `${isStep ? 'requests' : 'operations'}_failed` : `${isStep ? 'request' : 'service'}_time`;
  // A threshold's tags cannot hold these characters, so such an operation is judged with its whole load.
  const tag = /[,{}]/.test(operation) ? '' : `,operation:${operation}`;
  return `${metric}{load:${load}${tag},phase:${phase}}`;
}
