// What a player returns: the product's answer, and its own record of what the application did.

import type { Gate } from '../../../src/harness/result/documents/gate.ts';
import type { ScenarioResult } from '../../../src/harness/result/schema.ts';
import type { Usage } from './interpreter.ts';
import type { Trial } from './trial.ts';

export interface JournalEntry extends Usage {
  /** The key of the route. */
  readonly route: string;
  readonly number: number;
  readonly ms: number;
  /** Statements with which a real driver set up a connection, such as SET NAMES. Like BEGIN, they are not among `statements`. */
  readonly handshakes?: number;
}

/** The record of one system, from its start to its end. No code of the product takes part in it. */
export interface Journal {
  readonly side: 'base' | 'head';
  /** The statements of a request include the one that queues its job. */
  readonly requests: JournalEntry[];
  /** The jobs that ran to their end. Their statements do not include those to the queue. */
  readonly jobs: JournalEntry[];
  /** The ids that the database holds at the end, with their repeats, by the key of each table that is written. */
  readonly stored: Record<string, string[]>;
  hasCrashed: boolean;
}

export interface Outcome {
  readonly exitCode: number;
  /** The command's own reasons for that code. */
  readonly reasons: readonly string[];
  /** One journal for each system that the command started, in the order of their starts. */
  readonly journals: readonly Journal[];
  readonly run?: ScenarioResult;
  readonly gate?: Pick<Gate, 'subjects' | 'questions'>;
  /** The kinds of the weaknesses that `resilience` has named. */
  readonly weaknesses?: readonly string[];
}

export type Player = (trial: Trial) => Promise<Outcome>;
