// Turns periods of work into accounts. Each period is one sample.

import { medianOf } from '../../../runtime/median.ts';
import { type CostAccount, type CostValue, FAULT_FIGURES, type FaultFigure, WORK_FIGURES } from '../../result/parts/costs.ts';
import { isShownCounter } from './own-counters.ts';
import { addWork, type MemberWork, type Work } from './work.ts';

/** An account keeps the counters that grew most. */
export const MAX_COUNTERS = 100;

const DIGITS = 4;

export interface CostSample extends Pick<CostAccount, 'kind' | 'name' | 'through' | 'fault' | 'missedOperations'> {
  readonly work: Work;
  /** The successful operations of the period. Undefined for an idle period, whose figures are for one second. */
  readonly operations: number | undefined;
  /** The figures that are no work of the members. */
  readonly totals?: Partial<Record<FaultFigure | 'aloneMs' | 'loadedMs', number>>;
  /** The totals that were still growing at the end of the period. */
  readonly cutOff?: readonly FaultFigure[];
}

export interface AccountOptions {
  readonly serviceOf: (member: string) => string;
  /** The figures that read 0 on this machine or in this system, whatever the members do. */
  readonly blindTo: readonly (keyof MemberWork)[];
}

export function makeAccounts(samples: readonly CostSample[], options: AccountOptions): CostAccount[] {
  const alike = Map.groupBy(samples, ({ kind, name, through }) => JSON.stringify([kind, name, through]));
  const idle = samples.filter(({ kind }) => kind === 'idle');
  return [...alike.values()].flatMap((own) => {
    const [first] = own;
    if (first === undefined) return [];
    const account = makeAccount(first, own, options);
    return first.kind === 'idle' ? account : withIdleErrors(account, own, idle);
  });
}

/**
 * A task that comes every two seconds is in some idle periods and not in others. The idle cost that is subtracted is then too high or
 * too low in all samples of a system alike, which no test of the samples can see.
 */
function withIdleErrors(account: CostAccount, own: readonly CostSample[], idle: readonly CostSample[]): CostAccount {
  const seconds = own.flatMap(({ work, operations }) => (operations ? work.durationMs / 1_000 / operations : []));
  if (seconds.length === 0) return account;
  const perSecond = idle.map((sample) =>
    divide(
      sumMembers(sample.work, () => true),
      unitsOf(sample),
    ),
  );
  const figures = { ...account.figures };
  for (const figure of WORK_FIGURES) {
    const cost = figures[figure];
    const rates = perSecond.flatMap((each) => each[figure] ?? []);
    const range = Math.max(...rates) - Math.min(...rates);
    // No idle cost is subtracted from memory.
    if (cost !== undefined && figure !== 'memoryBytes' && range > 0)
      figures[figure] = { ...cost, idleError: round(range * medianOf(seconds)) };
  }
  return { ...account, figures };
}

function makeAccount({ kind, name, through, fault }: CostSample, samples: readonly CostSample[], options: AccountOptions) {
  const divisible = samples.filter(({ operations }) => operations !== 0);
  const readWork = (isMeant: (member: string) => boolean): CostAccount['figures'] => {
    const rows = divisible.map((sample) => divide(sumMembers(sample.work, isMeant), unitsOf(sample)));
    return summarise(
      WORK_FIGURES.filter((each) => !options.blindTo.includes(each)),
      rows,
    );
  };
  const services = [...new Set(samples.flatMap(({ work }) => [...work.members.keys()].map(options.serviceOf)))];
  const byService = services.map((service) => [service, readWork((member) => options.serviceOf(member) === service)] as const);
  const operations = samples.flatMap((sample) => sample.operations ?? []);
  const missed = samples.flatMap((sample) => sample.missedOperations ?? []);
  const counters = summariseCounters(kind === 'fault' ? samples : divisible);
  return {
    kind,
    name,
    ...(through && { through }),
    ...(fault && { fault }),
    ...(operations.length > 0 && { operations: Math.round(medianOf(operations)) }),
    ...(missed.length > 0 && { missedOperations: Math.round(medianOf(missed)) }),
    figures: { ...summariseTotals(samples), ...readWork(() => true) },
    ...(services.length > 1 && { services: Object.fromEntries(byService) }),
    ...(counters && { counters }),
  } satisfies CostAccount;
}

function summariseTotals(samples: readonly CostSample[]): CostAccount['figures'] {
  const totals = summarise(
    [...FAULT_FIGURES, 'aloneMs', 'loadedMs'],
    samples.map((sample) => sample.totals ?? {}),
  );
  for (const figure of FAULT_FIGURES) {
    const cost = totals[figure];
    const bounds = samples.flatMap((sample) => (sample.cutOff?.includes(figure) ? (sample.totals?.[figure] ?? []) : []));
    if (cost !== undefined && bounds.length > 0) cost.cutOff = toCostValue(bounds).samples;
  }
  return totals;
}

function unitsOf({ operations, work }: CostSample): number {
  return operations ?? work.durationMs / 1_000;
}

function sumMembers({ members }: Work, isMeant: (member: string) => boolean): MemberWork {
  return addWork([...members].flatMap(([member, work]) => (isMeant(member) ? work : [])));
}

function divide(work: MemberWork, units: number): MemberWork {
  return Object.fromEntries(Object.entries(work).map(([figure, total]) => [figure, total / units]));
}

function summarise<Name extends string>(
  names: readonly Name[],
  rows: readonly Partial<Record<Name, number>>[],
): Partial<Record<Name, CostValue>> {
  const values: Partial<Record<Name, CostValue>> = {};
  for (const name of names) {
    const samples = rows.flatMap((row): number[] => {
      const sample = row[name];
      return sample !== undefined && Number.isFinite(sample) ? [sample] : [];
    });
    if (samples.length > 0) values[name] = toCostValue(samples);
  }
  return values;
}

/** The counters of a fault are totals, because a new term or a snapshot belongs to no operation. */
function summariseCounters(samples: readonly CostSample[]): CostAccount['counters'] {
  const read = samples.flatMap((sample) =>
    sample.work.counters ? { grown: sample.work.counters, units: sample.kind === 'fault' ? 1 : unitsOf(sample) } : [],
  );
  if (read.length === 0) return undefined;
  const names = new Set(read.flatMap(({ grown }) => [...grown.keys()]).filter(isShownCounter));
  const all = [...names].flatMap((name) => {
    const values = read.map(({ grown, units }) => (grown.get(name) ?? 0) / units).filter(Number.isFinite);
    return values.some((value) => value > 0) ? [[name, toCostValue(values)] as const] : [];
  });
  const kept = all.toSorted(([, a], [, b]) => b.value - a.value).slice(0, MAX_COUNTERS);
  return Object.fromEntries(kept.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** A sample can be below 0 after the idle cost is subtracted, or if memory was freed. */
function toCostValue(given: readonly number[]): CostValue {
  const samples = given.map((each) => round(Math.max(0, each)));
  return { value: round(medianOf(samples)), samples };
}

function round(value: number): number {
  return Number(value.toPrecision(DIGITS));
}
