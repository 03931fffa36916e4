// The interface between the gate and its three kinds of subject: benchmarks, commands and scenarios.

import type { Random } from '../../../runtime/random.ts';
import type { Gate } from '../../result/documents/gate.ts';
import type { GateRow } from '../../result/documents/rows.ts';
import type { Question } from '../../result/parts/questions.ts';
import type { GateOptions } from '../gate-options.ts';
import type { AcceptedGap } from '../lists/accepted.ts';
import type { GateLists } from '../lists/listed-ids.ts';
import type { Experiment } from '../../compare/rounds/experiment.ts';
import type { Trees } from '../trees/trees.ts';
import type { Renaming } from './benchmarks/pairing.ts';

export interface GateContext extends GateOptions {
  readonly trees: Trees;
  /** The gate's temporary folder. */
  readonly folder: string;
  readonly gaps: readonly AcceptedGap[];
  readonly renamings: readonly Renaming[];
  /** The version of valgrind, if instructions are counted. */
  readonly valgrind: string | undefined;
  readonly cores: readonly number[];
  readonly random: Random;
  /** Disposed when the gate ends. */
  readonly cleanup: AsyncDisposableStack;
  /** Receives the contents of CPU profiles and of the files of tests, by their path beside gate.json. */
  readonly profiles: Map<string, string | Uint8Array>;
  readonly onStep: (step: string) => void;
}

/** Finds the subjects of one kind in both commits. */
export type SubjectKind = (context: GateContext, lists: GateLists) => Promise<SubjectListing> | SubjectListing;

export interface SubjectListing extends Partial<Pick<Gate, 'added' | 'removed' | 'broken' | 'skipped'>> {
  /** Whether no shard has anything of this kind. */
  readonly isEmpty: boolean;
  /** Whether BASE has benchmarks, whatever the shard and the filter select. */
  readonly isInBase?: boolean;
  /** Whether some benchmark is known to be in both commits, in any shard. */
  readonly hasPairs?: boolean;
  /** The benchmarks that the filter has left out. */
  readonly unselected?: readonly string[];
  /** accepted.json and thresholds.json, with this kind's other names replaced by its ids. */
  readonly lists: GateLists;
  /** Does the rest of the set-up, which does not count against the budget, except for `cost.spentMs`. */
  prepare(): Promise<SubjectGroup> | SubjectGroup;
}

/** The subjects of one kind that this gate measures. The gate calls the methods in the order in which they stand here. */
export interface SubjectGroup {
  /** The gate interleaves the rounds of all groups' experiments. */
  readonly experiments: readonly Experiment[];
  /** Subjects that need no measurement. */
  readonly unaffected?: readonly GateRow[];
  /**
   * For the default budget: the assumed time of one round of all experiments, or the measured time of all their rounds. `spentMs`
   * is the part of the budget that `prepare` has used.
   */
  readonly cost: { readonly roundMs?: number; readonly totalMs?: number; readonly spentMs?: number };
  /** Judges what needs no rounds. An experiment that has the id of such a subject is not timed. */
  count?(budgetMs: number): Promise<GateRow[]>;
  /** Completes the subjects of `count` with what was too rare then. */
  countRest?(counted: readonly GateRow[], budgetMs: number): Promise<readonly GateRow[]>;
  /** Adds what only this kind knows, before accepted.json applies. Returns the subjects of other kinds unchanged. */
  annotate?(subject: GateRow): GateRow;
  /** Checks the suspicions that the rounds have not settled, and returns further subjects. */
  confirm?(judged: readonly GateRow[]): Promise<readonly GateRow[]>;
  /** Adds causes to this kind's subjects that got slower. Changes no verdict. */
  explain?(subjects: readonly GateRow[]): Promise<readonly GateRow[]>;
  /** Returns the answers that belong to no subject. */
  answers?(): readonly Question[];
  /** Returns this kind's own fields of gate.json. @param timed the experiments of all kinds that had rounds */
  describe?(
    timed: readonly Experiment[],
  ): Partial<Pick<Gate, 'counting' | 'counts' | 'scenarios' | 'unread' | 'unreached' | 'untimed'>>;
}

/** A gate of a commit against itself, or with an injected slowdown, is a test of the gate. Such a gate must measure. */
export function measuresAll({ trees: { base, head }, ...options }: Omit<GateContext, 'random' | 'profiles'>): boolean {
  const isSelfTest = base.commit === head.commit && (options.base === 'HEAD' || !head.dirty);
  return options.all === true || options.injection !== undefined || isSelfTest;
}
