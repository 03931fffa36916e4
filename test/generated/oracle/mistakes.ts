// Compares everything that the product has said about a trial with what the player did.

import { applyChanges } from '../model/changes.ts';
import type { Outcome } from '../model/outcome.ts';
import type { Trial } from '../model/trial.ts';
import { checkFindings } from './findings.ts';
import { checkGateRows } from './gate-rows.ts';
import { checkLedger, checkWeaknesses } from './jobs.ts';
import type { Mistake } from './mistake.ts';
import { checkRoutes, checkStoredCounts } from './routes.ts';
import { checkVerdict } from './verdict.ts';

export function findMistakes(trial: Trial, outcome: Outcome): Mistake[] {
  return [...checkVerdict(trial, outcome), ...checkFigures(trial, outcome)];
}

function checkFigures(trial: Trial, { journals, run, gate, weaknesses = [] }: Outcome): Mistake[] {
  const head = applyChanges(trial);
  // A command may start a further system only to read its environment.
  const journal = journals.findLast(({ requests }) => requests.length > 0);
  if (journal === undefined) return [{ category: 'error', check: 'the application got no request', detail: '' }];
  if (journals.some(({ hasCrashed }) => hasCrashed)) return [];
  switch (trial.command) {
    case 'survey':
      return [
        ...checkRoutes(head, run?.survey?.routes ?? [], journal),
        ...checkStoredCounts(head, run?.calls?.routes ?? [], journal),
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
