// What an operation, an idle second and a fault cost the members. The screen has a line for each, and the page all figures.

import { plural } from '../../../../runtime/numbers.ts';
import {
  COST_WORDS,
  type CostAccount,
  type CostFigure,
  FAULT_FIGURES,
  formatCost,
  isLowerBound,
  nameAccount,
  unitOfCounter,
  WORK_FIGURES,
} from '../../../result/parts/costs.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { type Block, paragraph, plainTable, type Section, section, sentenceList, separate } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';

const HEADS: Readonly<Record<CostFigure, string>> = {
  bytes: 'sent',
  messages: 'messages',
  connections: 'connections',
  diskBytes: 'to disk',
  cpuMs: 'CPU time',
  memoryBytes: 'memory',
  logBytes: 'logged',
  aloneMs: 'alone',
  loadedMs: 'mean time',
  unavailableMs: 'no service',
  longestGapMs: 'longest gap',
  responseMs: 'response time',
  elections: 'elections',
  catchUpBytes: 'catch-up',
  catchUpMs: 'caught up in',
};

/** More columns of counters would not fit a page. */
const MAX_COUNTER_COLUMNS = 6;

const LEGEND =
  'Sums over all members, for one operation or for the idle second. Bytes, messages and connections are those between members. Memory is what stayed, and alone is the time of a single operation.';

export function costSection({ costs }: ScenarioResult): Section {
  if (costs === undefined || costs.accounts.length === 0) return section('costs', []);
  const { accounts, notSeen } = costs;
  const faults = accounts.filter(({ kind }) => kind === 'fault');
  const workRows = accounts.flatMap((account) => {
    const name = account.kind === 'fault' ? `under ${nameAccount(account)}` : nameAccount(account);
    const services = Object.entries(account.services ?? {}).map(([service, figures]) => ({
      name: `${name}, in ${service}`,
      figures,
    }));
    return [{ name, figures: account.figures }, ...services];
  });
  const faultRows = faults.map((account) => ({ name: nameAccount(account), figures: account.figures }));
  const parts = [
    [
      ...figureTable('costs', [...WORK_FIGURES, 'aloneMs', 'loadedMs'], workRows),
      paragraph(LEGEND, { indent: 4, tone: 'faint' }),
    ],
    figureTable('until recovery from', FAULT_FIGURES, faultRows),
    counterTable(accounts),
    sentenceList(
      '·',
      notSeen.map(({ what, reason }) => `not counted: ${what}, because ${reason}`),
    ),
  ];
  return section('costs', separate(parts), { titleIn: 'table' });
}

function figureTable(
  title: string,
  all: readonly CostFigure[],
  rows: readonly { readonly name: string; readonly figures: CostAccount['figures'] }[],
): Block[] {
  const seen = all.filter((figure) => rows.some(({ figures }) => figures[figure] !== undefined));
  const cells = rows.map(({ name, figures }) => [quote(name), ...seen.map((figure) => formatFigure(figures, figure) ?? '–')]);
  return seen.length === 0
    ? []
    : [
        plainTable(
          title,
          seen.map((figure) => HEADS[figure]),
          cells,
        ),
      ];
}

function counterTable(accounts: readonly CostAccount[]): Block[] {
  const read = accounts.filter(({ counters }) => counters !== undefined).slice(0, MAX_COUNTER_COLUMNS);
  const names = [...new Set(read.flatMap(({ counters = {} }) => Object.keys(counters)))].toSorted();
  // A counter that an account leaves out did not grow.
  const rows = names.map((name) => [
    quote(name),
    ...read.map(({ counters }) => formatCost(counters?.[name]?.value ?? 0, unitOfCounter(name))),
  ]);
  return names.length === 0
    ? []
    : [{ ...plainTable("the members' own counters", read.map(nameAccount), rows), keepsNames: true }];
}

function formatFigure(figures: CostAccount['figures'], figure: CostFigure): string | undefined {
  const cost = figures[figure];
  return cost && `${isLowerBound(cost) ? 'at least ' : ''}${formatCost(cost.value, COST_WORDS[figure].unit)}`;
}

/** Returns the screen's lines on a cluster's faults. Other systems have only the page's section. */
export function describeFaultCosts({ costs }: ScenarioResult): string[] {
  const accounts = costs?.isCluster === true ? costs.accounts.filter(({ kind }) => kind === 'fault') : [];
  return accounts.flatMap((account) => {
    const { figures } = account;
    const elections = figures.elections?.value;
    const unavailable = figures.unavailableMs?.value ? formatFigure(figures, 'unavailableMs') : undefined;
    const gap = formatFigure(figures, 'longestGapMs');
    const catchUp = figures.catchUpBytes?.value ? formatFigure(figures, 'catchUpBytes') : undefined;
    const facts = [
      unavailable && `${unavailable} without service`,
      gap === unavailable ? undefined : `longest gap ${gap}`,
      elections === undefined ? undefined : plural(elections, 'election'),
      catchUp && `${catchUp} to catch up${figures.catchUpMs?.value ? ` in ${formatFigure(figures, 'catchUpMs')}` : ''}`,
      catchUp === undefined && figures.catchUpMs?.cutOff ? `${formatFigure(figures, 'catchUpMs')} to catch up` : undefined,
    ].filter((each) => each !== undefined);
    return facts.length === 0 ? [] : `${account.name} cost: ${facts.join(', ')}`;
  });
}

/** Returns the screen's lines on a cluster's operations. The load stands in for single operations that were not sent. */
export function describeOperationCosts({ costs }: ScenarioResult): string[] {
  if (costs?.isCluster !== true) return [];
  const ofKind = (kind: CostAccount['kind']): CostAccount[] => costs.accounts.filter((each) => each.kind === kind);
  const operations = ofKind('operation').length > 0 ? ofKind('operation') : ofKind('load');
  // A full screen keeps only the first line, so that is the dearest operation.
  const dearestFirst = operations.toSorted((a, b) => (b.figures.bytes?.value ?? 0) - (a.figures.bytes?.value ?? 0));
  return [...dearestFirst, ...ofKind('idle')].flatMap((account) => {
    const { figures } = account;
    const messages = formatFigure(figures, 'messages');
    const facts = [
      figures.bytes &&
        `${formatFigure(figures, 'bytes')}${messages === undefined ? '' : ` in ${messages} messages`} between members`,
      figures.diskBytes && `${formatFigure(figures, 'diskBytes')} to disk`,
      figures.cpuMs && `${formatFigure(figures, 'cpuMs')} of CPU time`,
    ].filter((each) => each !== undefined);
    const name = account.kind === 'load' ? 'an operation under load' : nameAccount(account);
    return facts.length === 0 ? [] : `${name}: ${facts.join(', ')}`;
  });
}
