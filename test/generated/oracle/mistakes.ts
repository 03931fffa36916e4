// Compares everything that the product has said about a trial with what the player did.

import { known } from '../../../src/runtime/assert.ts';
import { applyChanges } from '../model/changes.ts';
import type { Outcome } from '../model/outcome.ts';
import type { Trial } from '../model/trial.ts';
import { checkFindings } from './findings.ts';
import { checkGateRows } from './gate-rows.ts';
import { checkLedger, checkWeaknesses } from './jobs.ts';
import type { Mistake } from './mistake.ts';
import { checkRoutes } from './routes.ts';
import { checkVerdict } from './verdict.ts';

export function findMistakes(trial: Trial, outcome: Outcome): Mistake[] {
  return [...checkVerdict(trial, outcome), ...checkFigures(trial, outcome)];
}

function checkFigures(trial: Trial, { journals, run, gate, weaknesses = [] }: Outcome): Mistake[] {
  const head = applyChanges(trial);
  const journal = known(journals.at(-1), 'the command has started a system');
  if (journals.some(({ hasCrashed }) => hasCrashed)) return [];
  switch (trial.command) {
    case 'survey':
      return [
        ...checkRoutes(head, run?.survey?.routes ?? [], journal),
        ...checkFindings(head, run?.diagnosis?.findings ?? [], journal),
      ];
    case 'drain':
      return checkLedger(head, run?.ledger, journal);
    case 'worker-stop':
      return checkWeaknesses(head, weaknesses, journals);
    case 'counts':
    case 'gate':
      return checkGateRows(trial, gate?.subjects ?? [], journals);
  }
}
