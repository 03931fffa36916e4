// Defines consistency models by the cycles that they forbid. See A. Adya: Weak consistency (1999),
// A. Cerone, A. Gotsman: Analysing snapshot isolation (JACM 2018), and D. Terry et al.: Session
// guarantees for weakly consistent replicated data (PDIS 1994).

import type { ConsistencyModel } from '../../history/promises.ts';
import type { Gravity } from './data.ts';
import { PROCESS, REAL_TIME, RW, WR, WW, type Walk } from './dependency-graph.ts';

/** Two transactions of one process must keep their order if the earlier and the later one read or write as given here. */
export type SessionOrder = readonly [earlier: 'reads' | 'writes', later: 'reads' | 'writes'];

export interface Forbidden {
  /** Kinds of edges in forbidden cycles. */
  readonly mask: number;
  readonly walk: Walk;
  /** For session guarantees: a cycle is forbidden only if it depends on one of these orders within a process. */
  readonly sessions?: readonly SessionOrder[];
  /** The classes of anomalies that the model forbids even without a cycle. */
  readonly gravity: readonly Gravity[];
}

const DATA = WW | WR;
const RYW: SessionOrder = ['writes', 'reads'];
const MR: SessionOrder = ['reads', 'reads'];
const MW: SessionOrder = ['writes', 'writes'];
const WFR: SessionOrder = ['reads', 'writes'];
const session = (...sessions: readonly SessionOrder[]): Forbidden => ({
  mask: DATA | RW | PROCESS,
  walk: 'single',
  sessions,
  gravity: ['all', 'committed'],
});

export const FORBIDDEN: Readonly<Record<ConsistencyModel, Forbidden>> = {
  'strict-serializable': { mask: DATA | RW | PROCESS | REAL_TIME, walk: 'free', gravity: ['all', 'committed', 'snapshot'] },
  'strong-session-serializable': { mask: DATA | RW | PROCESS, walk: 'free', gravity: ['all', 'committed', 'snapshot'] },
  serializable: { mask: DATA | RW, walk: 'free', gravity: ['all', 'committed', 'snapshot'] },
  // Without predicate reads, which these histories lack, repeatable read equals serializable.
  'repeatable-read': { mask: DATA | RW, walk: 'free', gravity: ['all', 'committed', 'snapshot'] },
  'snapshot-isolation': { mask: DATA | RW, walk: 'apart', gravity: ['all', 'committed', 'snapshot'] },
  'read-committed': { mask: DATA, walk: 'free', gravity: ['all', 'committed'] },
  'read-uncommitted': { mask: WW, walk: 'free', gravity: ['all'] },
  causal: session(RYW, MR, MW, WFR),
  'read-your-writes': session(RYW),
  'monotonic-reads': session(MR),
  'monotonic-writes': session(MW),
  'writes-follow-reads': session(WFR),
};
