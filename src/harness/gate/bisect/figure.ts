// Chooses the one figure that a bisection follows, and reads it from the results of gates.

import { subjectsOf } from '../../compare/rounds/judge-series.ts';
import type { Series } from '../../compare/rounds/play-rounds.ts';
import { worseningsOf } from '../../compare/rounds/round-needs.ts';
import { byImportance } from '../../report/text/comparison/change.ts';
import { gateChanges } from '../../report/text/gate/gate-changes.ts';
import type { BisectChange } from '../../result/documents/bisect.ts';
import type { CountComparison } from '../../result/documents/comparison.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { findRatio, isJudged, isMeasured, type MeasuredRow } from '../../result/documents/rows.ts';
import { askAbout } from '../../verdict/gate-questions.ts';
import type { GateOutcome } from '../prepared-gate.ts';

export type FigureReading =
  | { readonly kind: 'slower'; readonly rise: number; readonly change: BisectChange }
  /** `maxRise` is absent if `rise` is exact. */
  | { readonly kind: 'not slower' | 'undecided'; readonly rise: number; readonly maxRise?: number }
  | { readonly kind: 'broken'; readonly reason: string };

/** The rise of a figure that has no factor, such as a lost index. Any size serves, because such a figure has only two states. */
const RISE_WITHOUT_FACTOR = Math.LN2;

/** Returns the id by which accepted.json would list the figure. */
export function findFigureId(change: BisectChange): string {
  return 'row' in change ? change.row.id : `${change.count.benchmark} ${change.count.count}`;
}

/** Returns the id of the benchmark or the scenario. */
export function findExperiment(change: BisectChange): string {
  return 'row' in change ? change.row.experiment : change.count.benchmark;
}

/** Returns all that got worse. Counts come first, because they are exact and explain times. Times come before memory. */
export function listWorseFigures(gate: Gate): BisectChange[] {
  const counts = gate.counts.filter(({ verdict }) => verdict === 'more').map((count) => ({ count }));
  const rows = byImportance(gateChanges(gate))
    .map(({ row }) => row)
    .filter(isMeasured)
    .filter(({ verdict }) => verdict === 'slower');
  const isSideEffect = ({ type, measure }: MeasuredRow): number => Number(type === 'timed' && measure !== 'time');
  return [...counts, ...rows.toSorted((a, b) => isSideEffect(a) - isSideEffect(b)).map((row) => ({ row }))];
}

/** Returns the rise of each round. Empty for a figure that has no rounds. */
export function listRises(series: readonly Series[], id: string): number[] {
  const own = series.find(({ metric }) => metric.id === id);
  return own === undefined ? [] : worseningsOf(own.metric.better, [...own.first, ...own.rerun]);
}

export function findRise(change: BisectChange): number {
  return 'row' in change ? findRowRise(change.row) : findCountRise(change.count);
}

/** Returns the factor between two commits, above 1 for a change for the worse. Undefined if the figure has none. */
export function findFactor(change: BisectChange): number | undefined {
  const hasNone = 'row' in change ? change.row.base === 0 || !findRatio(change.row) : change.count.base.counted === 0;
  return hasNone ? undefined : Math.exp(findRise(change));
}

/** Reads from a gate the figure that got worse between the two ends. */
export function readFigure(outcome: GateOutcome, figure: BisectChange): FigureReading {
  const { gate } = outcome;
  const id = findFigureId(figure);
  const reading = 'row' in figure ? readRow(outcome, figure.row) : readCount(gate, id);
  const failure = gate.subjects.filter(isJudged).find(({ verdict }) => verdict === 'failed');
  const reason = gate.broken[0]?.error ?? failure?.reason ?? gate.exit.reasons[0] ?? `${id} was not measured`;
  return reading ?? { kind: 'broken', reason };
}

function readCount({ counts }: Gate, id: string): FigureReading | undefined {
  const count = counts.find((each) => findFigureId({ count: each }) === id);
  if (count === undefined) return undefined;
  const rise = findCountRise(count);
  return count.verdict === 'more' ? { kind: 'slower', rise, change: { count } } : { kind: 'not slower', rise };
}

function readRow({ gate, series = [] }: GateOutcome, figure: MeasuredRow): FigureReading | undefined {
  const own = series.filter(({ metric, first }) => metric.id === figure.id && first.length > 0);
  // The gate leaves out a figure that only repeats another one, such as a mean beside its median.
  const row = gate.subjects.find(({ id }) => id === figure.id) ?? subjectsOf(own, 'the budget')[0];
  if (row === undefined) return own.length > 0 || wasCompared(gate, figure) ? { kind: 'not slower', rise: 0 } : undefined;
  if (row.type === 'skipped') return { kind: 'not slower', rise: 0 };
  if (row.type === 'unmeasured' || row.verdict === 'failed') return undefined;
  const rise = findRowRise(row);
  // An exact count needs no limit here: several small steps may add up to the rise between the ends.
  const hasRisen = row.type === 'count' && row.verdict === 'same' && row.counted.atMost === undefined && rise > 0;
  if (row.verdict === 'slower' || hasRisen) return { kind: 'slower', rise, change: { row } };
  const kind = row.verdict === 'undecided' && row.harmless !== true ? 'undecided' : 'not slower';
  const interval = row.type === 'timed' ? row.first.interval : undefined;
  if (interval === undefined) return { kind, rise };
  return { kind, rise, maxRise: Math.log(row.better === 'lower' ? interval[1] : 1 / interval[0]) };
}

/** Whether a figure lacks its row only because it has not changed. */
function wasCompared(gate: Gate, figure: MeasuredRow): boolean {
  const rows = gate.subjects.filter(({ experiment }) => experiment === figure.experiment);
  if (rows.some(({ type }) => type === 'skipped')) return true;
  if (gate.scenarios?.some(({ notCompared }) => notCompared === 'unaffected') === true) return true;
  if (figure.type === 'timed' || rows.some(({ type, verdict }) => type === 'unmeasured' && verdict === 'failed')) return false;
  const { topic, name } = askAbout(figure);
  // A route that one commit lacks has no question.
  if (topic === 'route') return gate.questions.some((each) => each.name === name && /^(held|failed)$/.test(each.answer));
  return rows.length > 0 || gate.scenarios?.some(({ notCompared }) => notCompared === undefined) === true;
}

function findRowRise(row: MeasuredRow): number {
  const ratio = findRatio(row);
  if (ratio === undefined) return row.verdict === 'slower' ? RISE_WITHOUT_FACTOR : 0;
  return Math.log(row.better === 'lower' ? ratio : 1 / ratio);
}

/** A count of 0 stands for half a unit, so that it has a logarithm. */
function findCountRise({ base, head }: CountComparison): number {
  if (base.counted + head.counted === 0) return 0;
  return Math.log((head.counted || 0.5) / head.operations) - Math.log((base.counted || 0.5) / base.operations);
}
