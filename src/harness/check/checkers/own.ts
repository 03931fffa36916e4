import { type Checker, undecidable } from './checker.ts';

/**
 * Placeholder checker for the history of a user-defined workload. The real checks are defined in the scenario that recorded the
 * history (see own-checks.ts).
 */
export const own: Checker = {
  model: 'own',
  examine: () => undecidable('these operations have custom checks, so only the scenario that recorded them can check them'),
};
