import { type Checker, undecidable } from './checker.ts';

/** Placeholder checker for the history of a user-defined workload. Only its scenario has the real checks (see own-checks.ts). */
export const own: Checker = {
  model: 'own',
  examine: () => undecidable('only the scenario that recorded these operations has their checks'),
};
