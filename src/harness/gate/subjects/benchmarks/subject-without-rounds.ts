import type { GateSubject } from '../../../result/documents/gate.ts';

type Outcome = Pick<GateSubject, 'verdict' | 'reason' | 'remedy' | 'unaffected' | 'overtaken'>;

/** Returns the row of a benchmark that has no figures. */
export function subjectWithoutRounds(id: string, outcome: Outcome): GateSubject {
  const first = { rounds: [], judged: 0, pSlower: 1, pFaster: 1 };
  return { kind: 'microbenchmark', id, measure: 'time', unit: 'ns', better: 'lower', ...outcome, first, seconds: 0 };
}
