// Turns the paired costs of two commits into subjects of the gate.

import { namesInShort } from '../../../../../runtime/numbers.ts';
import type { CostRow } from '../../../../compare/figures/cost-rows.ts';
import { findAllowance, findCertainty, findFactor } from '../../../../compare/figures/cost-rule.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';
import type { ClusterCostRow } from '../../../../result/documents/rows.ts';
import { formatCost, isLowerBound } from '../../../../result/parts/costs.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import { parsePattern } from '../../../lists/list-pattern.ts';
import { leastChangeFor, type Threshold } from '../../../lists/thresholds.ts';
import { SIDES } from '../../benchmarks/paired-round.ts';
import { nameScenarioRow } from '../scenario-rows.ts';

export interface CostRules {
  readonly scenario: string;
  readonly thresholds: readonly Threshold[];
  /** The members' own counters that the scenario or its kind of system names. */
  readonly namedCounters: ReadonlySet<string>;
  /** The duration of --min-change. */
  readonly minChangeMs?: number | undefined;
}

/** `possible`: beyond the limit, but the samples do not show that. Further ones may. */
export type CostTrend = 'certain' | 'likely' | 'possible' | 'fell' | 'same';

export interface JudgedCost {
  readonly row: CostRow;
  readonly id: string;
  readonly trend: CostTrend;
  readonly limit: number;
  readonly p: number;
  /** False for a member's own counter that nobody has named. */
  readonly decides: boolean;
  /** The smallest difference that counts. */
  readonly allowance: number;
  /** Whether the figure is a time that the end of a recovery has cut off before it could be judged. */
  readonly isCutOff: boolean;
  /** Present if the worst faults or the means show the rise. The row then has those values in place of the medians. */
  readonly rare?: { readonly remark: string | undefined; readonly isFarAbove: boolean };
}

const BY_SERIOUSNESS: readonly CostTrend[] = ['certain', 'likely', 'possible', 'fell', 'same'];
const MAX_CAUSES = 3;
const UNITS = { count: 'per operation', bytes: 'bytes', ms: 'ms' } as const;

/** Judges the median of each row. */
export function judgeCosts(rows: readonly CostRow[], rules: CostRules): JudgedCost[] {
  const judged = rows.map((row) => judgeCost(row, rules));
  // Operations that wait longer come in larger batches, and a member that stays away gets no traffic. Neither is a gain.
  const waits = judged.filter(
    (each) => each.row.unit === 'ms' && each.row.figure !== 'cpuMs' && (hasRisen(each) || each.isCutOff),
  );
  const isByWaiting = ({ row }: JudgedCost): boolean =>
    waits.some((each) => each.row.account === row.account || (each.row.kind === 'load' && row.kind === 'fault'));
  return judged.map((each) => (each.trend === 'fell' && isByWaiting(each) ? { ...each, trend: 'same' } : each));
}

/** Keeps one judgement for each figure. If requests went to members of several roles, the worst of those counts. */
export function keepWorst(judged: readonly JudgedCost[]): JudgedCost[] {
  const rank = ({ trend, isCutOff }: JudgedCost): number =>
    Math.min(BY_SERIOUSNESS.indexOf(trend), isCutOff ? BY_SERIOUSNESS.indexOf('possible') : Infinity);
  const byId = Map.groupBy(judged, ({ id }) => id);
  return [...byId.values()].flatMap((all) => all.toSorted((a, b) => rank(a) - rank(b)).slice(0, 1));
}

/** Whether the first trend is a rise, and surer than the second. */
export function isMoreSerious(trend: CostTrend, other: CostTrend): boolean {
  return hasRisen({ trend }) && BY_SERIOUSNESS.indexOf(trend) < BY_SERIOUSNESS.indexOf(other);
}

/** Returns the rows of single looks that have the same figure as `row`. */
export function findOwnRows(row: CostRow, looks: readonly (readonly CostRow[])[]): CostRow[] {
  return looks
    .flat()
    .filter(({ account, name, through }) => account === row.account && name === row.name && through === row.through);
}

/** Applies thresholds.json and --min-change to a figure's usual limit. Returns the highest value of HEAD that passes. */
export function findCostLimit(
  { account, name, unit }: CostRow,
  usual: { readonly factor: number; readonly allowance: number },
  { scenario, thresholds, minChangeMs = 0 }: CostRules,
): ((base: number) => number) & { readonly isOwn: boolean } {
  const id = makeId(scenario, `${account}:`, name);
  const forFigures = thresholds.filter(({ benchmark }) => parsePattern(benchmark).isForFigures);
  // An entry that ends with the figure replaces its factor. A wider entry may be meant for times, so it only loosens the rule.
  const own = leastChangeFor(
    id,
    forFigures.filter(({ benchmark }) => benchmark.endsWith(name)),
  );
  const wider = leastChangeFor(id, forFigures) ?? leastChangeFor(scenario, thresholds) ?? 0;
  const factor = own === undefined ? Math.max(usual.factor, Math.exp(wider)) : Math.exp(own);
  const allowance = Math.max(usual.allowance, unit === 'ms' ? minChangeMs : 0);
  return Object.assign((base: number) => Math.max(base * factor, base + allowance), { isOwn: own !== undefined });
}

function judgeCost(row: CostRow, rules: CostRules): JudgedCost {
  const { base, head, figure, name } = row;
  const { scenario, namedCounters } = rules;
  const id = makeId(scenario, `${row.account}:`, name);
  const allowance = findAllowance(row);
  const limitOf = findCostLimit(row, { factor: findFactor(row), allowance }, rules);
  const decides = figure !== 'counter' || limitOf.isOwn || (row.kind !== 'fault' && namedCounters.has(name));
  const limit = limitOf(base.value);
  const mayExceed = head.cutOff?.some((each) => each <= limit) === true && Number.isFinite(limit);
  const judged = { row, id, limit, allowance, decides, isCutOff: row.unit === 'ms' && mayExceed };
  if (head.value > limit) {
    if (isLowerBound(base)) return { ...judged, isCutOff: row.unit === 'ms', trend: 'same', p: 1 };
    const { certainty, p } = findCertainty(figure, base.samples, head.samples, limitOf);
    // A heap grows in steps, so the medians of equal code often differ by any factor.
    return { ...judged, trend: figure === 'memoryBytes' && certainty === 'possible' ? 'same' : certainty, p };
  }
  const hasFallen =
    head.cutOff === undefined &&
    base.value > limitOf(head.value) &&
    findCertainty(figure, head.samples, base.samples, limitOf).certainty !== 'possible';
  return { ...judged, trend: hasFallen ? 'fell' : 'same', p: 1 };
}

export function hasRisen({ trend }: Pick<JudgedCost, 'trend'>): boolean {
  return trend !== 'same' && trend !== 'fell';
}

/**
 * Lists the figures that decide, unless they are 0 in both commits. The counters that rose explain the figures of their account.
 * @param isLastWord whether no timed rounds follow, so that a likely rise must not pass
 */
export function toCostSubjects(judged: readonly JudgedCost[], scenario: string, isLastWord: boolean): ClusterCostRow[] {
  const shown = judged.filter(
    ({ decides, row, limit }) => decides && row.base.value + row.head.value > 0 && Number.isFinite(limit),
  );
  return shown.map((each): ClusterCostRow => {
    const { row, id, trend, limit, p } = each;
    const { base, head } = row;
    const atLeast = SIDES.filter((side) => (each.rare ? row[side].cutOff?.includes(row[side].value) : isLowerBound(row[side])));
    const causes = trend === 'certain' || trend === 'likely' ? findCauses(each, judged) : [];
    // A rise from nothing has no ratio, but accepted.json needs one.
    const floor = Math.min(each.allowance, Math.max(base.value, head.value));
    const ratio =
      base.value >= floor && head.value > 0 ? head.value / base.value : Math.max(floor, head.value) / Math.max(floor, base.value);
    return {
      type: 'cost',
      ...nameScenarioRow({ topic: 'cost', name: id }, { experiment: makeId(scenario), part: row.account, figure: row.name }),
      measure: 'cost',
      unit: UNITS[row.unit],
      better: 'lower',
      ...describeTrend(each, isLastWord),
      base: base.value,
      head: head.value,
      ratio,
      pSlower: p,
      cost: {
        account: row.account,
        figure: row.name,
        ...(row.through && { through: row.through }),
        limit,
        samples: { base: base.samples, head: head.samples },
        ...(atLeast.length > 0 && { atLeast }),
      },
      ...(causes.length > 0 && { causes }),
    };
  });
}

/** Names the members' own counters that rose in an account whose figures did not. */
export function describeRisenCounters(judged: readonly JudgedCost[]): string[] {
  const risen = judged.filter(({ trend }) => trend === 'certain' || trend === 'likely');
  const explained = new Set(risen.filter(({ decides }) => decides).map(({ row }) => row.account));
  const others = risen.filter(({ row }) => !explained.has(row.account));
  const [first] = others;
  if (first === undefined) return [];
  const changes = others.map(
    ({ row: { account, name, unit, base, head } }) =>
      `${account}: ${name} ${formatCost(base.value, unit)} → ${formatCost(head.value, unit)}`,
  );
  const entry = `{ "benchmark": ${JSON.stringify(first.id)}, "change": "25%" }`;
  return [
    `Counters of the members rose (${namesInShort(changes)}). One fails the gate only if results/thresholds.json names it, as in ${entry}.`,
  ];
}

function describeTrend(
  { trend, rare, isCutOff, row }: JudgedCost,
  isLastWord: boolean,
): Pick<ClusterCostRow, 'verdict' | 'reason' | 'remedy' | 'notRequired' | 'suspected'> {
  if (trend === 'certain') return { verdict: 'slower', ...(rare?.remark && { reason: rare.remark }) };
  if (isCutOff && trend !== 'likely') {
    if (row.base.cutOff)
      return { verdict: 'undecided', notRequired: true, reason: 'BASE did not recover while the gate watched' };
    return {
      verdict: 'undecided',
      reason: 'HEAD did not recover while the gate watched',
      remedy: 'Try the scenario on HEAD with `run`.',
    };
  }
  if (trend === 'fell') return { verdict: 'faster' };
  if (trend === 'same') return { verdict: 'same' };
  if (trend === 'likely' && isLastWord)
    return {
      verdict: 'undecided',
      suspected: true,
      reason: `${rare?.remark ? `${rare.remark}; ` : ''}too few samples could confirm it`,
      remedy: 'Run the gate again, or let it go on to the times.',
    };
  return { verdict: 'undecided', notRequired: true, reason: 'its samples differ too much among themselves to show a change' };
}

function findCauses({ row }: JudgedCost, all: readonly JudgedCost[]): GateCause[] {
  const ofAccount = all.filter((each) => each.row.account === row.account && each.row.figure === 'counter' && each.row !== row);
  // The counter whose factor is nearest to that of the figure probably counts the same thing.
  const factorOf = (each: CostRow): number =>
    Math.log((each.head.value + findAllowance(each)) / (each.base.value + findAllowance(each)));
  const distance = (each: JudgedCost): number => Math.abs(factorOf(each.row) - factorOf(row));
  const counters = ofAccount
    .filter(({ trend }) => trend === 'certain' || trend === 'likely')
    .toSorted((a, b) => distance(a) - distance(b))
    .map(({ row: { name, base, head } }): GateCause => ({ ...OF_COUNTER, name, base: base.value, head: head.value }));
  const { service } = row;
  const ofService = service && { ...OF_COUNTER, name: row.name, service: service.name, base: service.base, head: service.head };
  return [...counters.slice(0, MAX_CAUSES), ...(ofService ? [ofService] : [])];
}

const OF_COUNTER = { kind: 'counter', service: '', unit: 'count' } as const;
