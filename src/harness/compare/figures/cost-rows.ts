// Pairs the accounts of two sides figure by figure. Each side may bring the accounts of several systems.

import { largestOf } from '../../../runtime/intervals.ts';
import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import {
  COST_FIGURES,
  COST_WORDS,
  type CostAccount,
  type CostUnit,
  type CostValue,
  isFaultFigure,
  unitOfCounter,
} from '../../result/parts/costs.ts';
import type { CostScale } from './cost-rule.ts';

/** One figure of an account, with the words that reports show. */
export interface ShownCost extends CostScale {
  readonly account: string;
  /** Such as 'bytes to disk', or the name of a counter. */
  readonly name: string;
  readonly unit: CostUnit;
  readonly cost: CostValue;
}

export interface CostRow extends Omit<ShownCost, 'cost'>, Pick<CostAccount, 'through' | 'fault'> {
  readonly base: CostValue;
  readonly head: CostValue;
  /** The service that accounts for most of a rise, if the system has several. */
  readonly service?: { readonly name: string; readonly base: number; readonly head: number } | undefined;
}

export interface PairedCosts {
  readonly rows: readonly CostRow[];
  /** The accounts that both sides have, but with requests that went to members of different roles. */
  readonly unlike: readonly CostAccount[];
  readonly onlyInBase: readonly CostAccount[];
  readonly onlyInHead: readonly CostAccount[];
}

export function listCosts(account: CostAccount): ShownCost[] {
  const { kind, operations, figures, counters = {} } = account;
  const common = { kind, operations, account: account.name };
  const perOperation = (name: string): string => (kind === 'fault' ? `${name} per operation` : name);
  const measured = COST_FIGURES.flatMap((figure): ShownCost[] => {
    const cost = figures[figure];
    const { name, unit } = COST_WORDS[figure];
    return cost === undefined ? [] : [{ ...common, figure, name: isFaultFigure(figure) ? name : perOperation(name), unit, cost }];
  });
  const counted = Object.entries(counters).map(([name, cost]): ShownCost => ({
    ...common,
    figure: 'counter',
    name,
    unit: unitOfCounter(name),
    cost,
  }));
  return [...measured, ...counted];
}

export function pairCosts(base: readonly CostAccount[], head: readonly CostAccount[]): PairedCosts {
  const ofBase = Map.groupBy(base, keyOf);
  const ofHead = Map.groupBy(head, keyOf);
  const rows = [...ofBase].flatMap(([key, before]) => pairAccounts(before, ofHead.get(key) ?? []));
  const paired = new Set(base.filter((each) => ofHead.has(keyOf(each))).map(({ name }) => name));
  const listUnpaired = (accounts: readonly CostAccount[]): CostAccount[] => [
    ...new Map(accounts.filter(({ name }) => !paired.has(name)).map((each) => [each.name, each])).values(),
  ];
  const isIn = (accounts: readonly CostAccount[]) => (each: CostAccount) => accounts.some(({ name }) => name === each.name);
  return {
    rows,
    unlike: listUnpaired(base).filter(isIn(head)),
    onlyInBase: listUnpaired(base).filter((each) => !isIn(head)(each)),
    onlyInHead: listUnpaired(head).filter((each) => !isIn(base)(each)),
  };
}

function keyOf({ name, through }: CostAccount): string {
  return JSON.stringify([name, through]);
}

function pairAccounts(base: readonly CostAccount[], head: readonly CostAccount[]): CostRow[] {
  const [first] = base;
  if (first === undefined || head.length === 0) return [];
  const shown = new Map([...base, ...head].flatMap(listCosts).map((each) => [each.name, each]));
  const counts = [base, head].map((accounts) => accounts.flatMap(({ operations }) => operations ?? []));
  const operations = counts.every(({ length }) => length > 0) ? Math.min(...counts.map(medianOf)) : undefined;
  return [...shown.values()].flatMap(({ cost: _cost, ...what }): CostRow[] => {
    const before = poolSamples(base, what);
    const scale = (each: number): number => each * findScale(what, base, head);
    const after = poolSamples(head, what).map(scale);
    if (before.length === 0 || after.length === 0) return [];
    const values = {
      base: summarise(what, before, poolCutOff(base, what)),
      head: summarise(what, after, poolCutOff(head, what).map(scale)),
    };
    const service = findService(what, base, head);
    // Idle moments of one system may all meet a periodic task, or all miss it. BASE's own range shows the size of such a task.
    const idleError = what.kind === 'idle' ? largestOf(before) - Math.min(...before) : findIdleError([...base, ...head], what);
    return [{ ...what, operations, idleError, through: first.through, fault: first.fault, ...values, service }];
  });
}

/** Other programs only add to the time of a single operation, so its lowest sample is the truest. */
function summarise({ figure }: Pick<ShownCost, 'figure'>, samples: number[], cutOff: number[]): CostValue {
  return {
    value: figure === 'aloneMs' ? Math.min(...samples) : medianOf(samples),
    samples,
    ...(cutOff.length > 0 && { cutOff }),
  };
}

function findIdleError(accounts: readonly CostAccount[], { figure }: Pick<ShownCost, 'figure'>): number {
  return figure === 'counter' ? 0 : largestOf(accounts.flatMap(({ figures }) => figures[figure]?.idleError ?? []));
}

function poolCutOff(accounts: readonly CostAccount[], { figure }: Pick<ShownCost, 'figure'>): number[] {
  return figure === 'counter' ? [] : accounts.flatMap(({ figures }) => figures[figure]?.cutOff ?? []);
}

/** An account leaves out the counters that did not grow. */
function poolSamples(accounts: readonly CostAccount[], { name, figure }: Pick<ShownCost, 'name' | 'figure'>): number[] {
  return accounts.flatMap((account) => {
    const all = listCosts(account);
    const own = all.find((each) => each.name === name);
    if (own !== undefined) return own.cost.samples;
    if (figure !== 'counter' || account.counters === undefined) return [];
    return Array.from({ length: Math.max(1, ...all.map(({ cost }) => cost.samples.length)) }, () => 0);
  });
}

/** A faster HEAD completes more operations while a member is away, and must not be blamed for the larger catch-up. */
function findScale({ figure }: Pick<ShownCost, 'figure'>, base: readonly CostAccount[], head: readonly CostAccount[]): number {
  if (figure !== 'catchUpBytes') return 1;
  const meanMissed = (accounts: readonly CostAccount[]): number =>
    sum(accounts, ({ missedOperations = 0 }) => missedOperations) / accounts.length;
  return meanMissed(head) > meanMissed(base) ? Math.max(1, meanMissed(base)) / meanMissed(head) : 1;
}

function findService(
  { figure }: Pick<ShownCost, 'figure'>,
  base: readonly CostAccount[],
  head: readonly CostAccount[],
): CostRow['service'] {
  if (figure === 'counter' || figure === 'aloneMs' || figure === 'loadedMs' || isFaultFigure(figure)) return undefined;
  const samplesOf = (accounts: readonly CostAccount[], name: string): number[] =>
    accounts.flatMap(({ services }) => services?.[name]?.[figure]?.samples ?? []);
  const changes = [...new Set(head.flatMap(({ services = {} }) => Object.keys(services)))].flatMap((name) => {
    const before = samplesOf(base, name);
    const after = samplesOf(head, name);
    return before.length === 0 || after.length === 0 ? [] : { name, base: medianOf(before), head: medianOf(after) };
  });
  return changes.toSorted((a, b) => b.head - b.base - (a.head - a.base))[0];
}
