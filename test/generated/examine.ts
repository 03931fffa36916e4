// Plays a trial, and returns the product's mistakes.

import { errorMessage } from '../../src/runtime/error-message.ts';
import type { Player } from './model/outcome.ts';
import type { Trial } from './model/trial.ts';
import type { Mistake } from './oracle/mistake.ts';
import { findMistakes } from './oracle/mistakes.ts';
import { checkRule, RULES } from './oracle/rules.ts';
import { playVirtual } from './virtual/play-virtual.ts';

/** A rule costs a second play, so each is checked on one of this many seeds. */
const SEEDS_PER_RULE = 20;

/** Never rejects. @param playReal if given, its mistakes count, and the virtual player must get the same exit code */
export async function examine(trial: Trial, playReal?: Player): Promise<Mistake[]> {
  try {
    const outcome = await playVirtual(trial);
    if (playReal === undefined) {
      const rule = RULES[trial.seed % SEEDS_PER_RULE];
      return [
        ...findMistakes(trial, outcome),
        ...(rule === undefined ? [] : await checkRule(rule, { trial, outcome }, playVirtual)),
      ];
    }
    const real = await playReal(trial);
    const detail = `exit code ${real.exitCode}, but ${outcome.exitCode} in virtual time`;
    const disagreement: Mistake = { category: 'broken rule', check: 'both players agree', detail };
    return [...findMistakes(trial, real), ...(real.exitCode === outcome.exitCode ? [] : [disagreement])];
  } catch (error) {
    return [{ category: 'error', check: 'the play throws', detail: errorMessage(error) }];
  }
}
