// One figure of BASE and HEAD as reports show it. `compare`, `history` and the gate describe their rows in this way, so that they
// share their sentences, their tables and their page.

import { formatNanoseconds, formatValue } from '../../../../runtime/numbers.ts';
import { fit } from '../../../../runtime/plain-text.ts';
import { sum } from '../../../../runtime/sum.ts';
import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import { placeOf } from '../../../result/code-places.ts';
import type { GateCause } from '../../../result/documents/causes.ts';
import type { RouteCount } from '../../../result/documents/rows.ts';
import { formatCost } from '../../../result/parts/costs.ts';
import { showFigure } from '../../../result/shown-names.ts';
import { asMarkedCell, type MarkedCell, numberColumn, type Row, type Table, unnamedColumn } from '../layout/block.ts';
import { type Phrase, phrase, plainText, quote, quoteName } from '../layout/phrase.ts';
import { planPhrase } from './plan-phrase.ts';
import type { ComparedRow, RequestQuantity } from '../../../result/documents/recorded-rows.ts';

/** The kinds of change, in the order of a report. A small change is certain, but within its limit. */
const DIRECTIONS = ['worse', 'failed', 'accepted', 'open', 'better', 'small', 'none'] as const;

type ShownQuantity = RequestQuantity | RouteCount['quantity'];

export interface Change {
  /** Absent for a count of a benchmark. */
  readonly row?: ComparedRow;
  /** The request or the benchmark. */
  readonly name: string;
  /** The figure, such as 'p50' or 'queries'. Empty for the time of a benchmark. */
  readonly figure: string;
  readonly quantity?: ShownQuantity | undefined;
  /** Whether the figure is a cost of a cluster. A cost explains the response times, so it comes before them. */
  readonly isCost?: boolean;
  /** Whether the machine or the load may have caused the change. Such a row comes after the others. */
  readonly isDoubtful?: boolean;
  /** Whether the row sums up other rows, which say more exactly what changed. */
  readonly isTotal?: boolean;
  readonly base: ShownValue;
  readonly head: ShownValue;
  /** HEAD / BASE. */
  readonly ratio: number | undefined;
  readonly direction: (typeof DIRECTIONS)[number];
  /** The verdict, such as 'more queries'. */
  readonly word: string;
  /** The columns that only one command has, by their headings. */
  readonly statistics?: Readonly<Record<string, string>>;
  readonly causes?: readonly GateCause[] | undefined;
  readonly note?: string | undefined;
  /** Whether a reviewer can skip the row. */
  readonly isFolded: boolean;
}

export interface ShownValue {
  readonly value: number | undefined;
  readonly text: string;
}

export const CHANGE_MARKS: Readonly<Record<Change['direction'], Omit<MarkedCell, 'text'>>> = {
  worse: { tone: 'bad', emoji: '❌' },
  failed: { tone: 'bad', emoji: '❌' },
  accepted: { tone: 'doubtful', emoji: '☑️' },
  better: { tone: 'good' },
  small: { tone: 'doubtful' },
  open: { tone: 'faint', emoji: '❔' },
  none: { tone: 'faint' },
};

/** The words for each quantity. Their order is that of a report: a count explains a time, and queries explain rows. */
export const QUANTITY_WORDS: Readonly<
  Record<ShownQuantity, { readonly figure: string; readonly worse: string; readonly better: string }>
> = {
  failures: { figure: 'failures', worse: 'more failures', better: 'fewer failures' },
  statements: { figure: showFigure('statements'), worse: 'more queries', better: 'fewer queries' },
  calls: { figure: 'calls', worse: 'more calls', better: 'fewer calls' },
  'repeated statements': { figure: showFigure('repeated statements'), worse: 'more queries', better: 'fewer queries' },
  'repeated calls': { figure: 'repeated calls', worse: 'more calls', better: 'fewer calls' },
  'round trips': { figure: 'round trips', worse: 'more round trips', better: 'fewer round trips' },
  'response bytes': { figure: 'response bytes', worse: 'larger response', better: 'smaller response' },
  rows: { figure: 'rows', worse: 'more rows', better: 'fewer rows' },
  'link bytes': { figure: 'bytes', worse: 'more traffic', better: 'less traffic' },
};

export const SMALL_CHANGE = 'within its limit';

/** Formats a ratio as '+5.2%', or as 'x2.1' if it is 2 or more. */
export function changeText(ratio: number | undefined): string {
  if (ratio === undefined) return '–';
  if (ratio >= 2) return `x${ratio.toFixed(ratio >= 9.95 ? 0 : 1)}`;
  const percent = 100 * (ratio - 1);
  const digits = Math.abs(percent) < 0.05 ? '0.0' : Math.abs(percent).toFixed(1);
  return `${percent <= -0.05 ? '-' : '+'}${digits}%`;
}

/** Formats the size of a change. Failures often rise from 0, where a ratio says nothing. */
function sizeText({ quantity, base, ratio }: Change): string {
  return changeText(quantity === 'failures' || base.value === 0 ? undefined : ratio);
}

/** Sorts the worst first. Rows without a change keep their order. */
export function byImportance<Each extends Change>(changes: readonly Each[]): Each[] {
  const order = [...Object.keys(QUANTITY_WORDS), 'plan', 'cost', 'other', 'doubtful'];
  const classify = ({ quantity, isCost, isDoubtful, causes }: Change): string => {
    if (causes?.[0]?.plan !== undefined) return 'plan';
    if (isDoubtful === true) return 'doubtful';
    return quantity ?? (isCost === true ? 'cost' : 'other');
  };
  const rankOf = (each: Change): number => 2 * order.indexOf(classify(each)) + Number(each.isTotal === true);
  const sizeOf = ({ quantity, base, head, direction, ratio = head.value || 1 }: Change): number =>
    direction === 'open' ? ratio : Math.abs(quantity === 'failures' ? (head.value ?? 0) - (base.value ?? 0) : Math.log(ratio));
  // A route that computes also slows down the routes that wait behind it, at times by a larger factor.
  const hasCode = ({ causes = [] }: Change): number => Number(causes.some(({ code }) => code !== undefined));
  return changes.toSorted(
    (a, b) =>
      DIRECTIONS.indexOf(a.direction) - DIRECTIONS.indexOf(b.direction) ||
      (a.direction === 'none' ? 0 : rankOf(a) - rankOf(b) || hasCode(b) - hasCode(a) || sizeOf(b) - sizeOf(a)),
  );
}

/** Returns the change that a report begins with. An improvement leads only if nothing is open or has failed. */
export function findLargest<Each extends Change>(changes: readonly Each[]): Each | undefined {
  const shown = byImportance(changes.filter(({ isFolded }) => !isFolded));
  const isSettled = shown.every(({ direction }) => direction !== 'open' && direction !== 'failed');
  return shown[0]?.direction === 'worse' || isSettled ? shown[0] : undefined;
}

/** Describes a change with its main cause, as in '`GET /orders`: 1 → 21 queries, of which 20 are `SELECT ...`'. */
export function changeSentence(change: Change): Phrase {
  const { name, figure, quantity, base, head, causes: [cause] = [] } = change;
  if (cause?.plan !== undefined) return causePhrase(cause);
  const size = sizeText(change) === '–' ? '' : ` (${sizeText(change)})`;
  const isCount = quantity !== undefined && !['failures', 'response bytes', 'link bytes'].includes(quantity);
  const values = `${base.text} → ${head.text}`;
  const start = phrase`${quoteName(name)}${isCount ? `: ${values} ${figure}${change.isTotal === true ? ' on average' : ''}` : [figure && ' ', figure, `: ${values}${size}`]}`;
  if (cause === undefined) return start;
  if (!isCount || cause.unit !== 'calls' || cause.head < cause.base) return phrase`${start}; ${causePhrase(cause)}`;
  const before = cause.base === 0 ? '' : ` (${formatValue(cause.base)} before)`;
  return phrase`${start}, of which ${formatValue(cause.head)} ${cause.head === 1 ? 'is' : 'are'} ${nameCause(cause)}${before}`;
}

/** Describes a cause for one request, as in '`SELECT ...` 200us → 31ms'. */
export function causePhrase(cause: GateCause): Phrase {
  const { kind, unit, base, head } = cause;
  if (cause.plan !== undefined) return planPhrase(nameCause(cause), cause.plan, cause);
  if (unit === 'ms' && base === 0 && (kind === 'statement' || kind === 'call'))
    return phrase`${nameCause(cause)} is a new ${kind === 'statement' ? 'query' : 'call'}, and takes ${formatNanoseconds(head * 1e6)}`;
  if (unit === 'count') return phrase`${nameCause(cause)} ${formatCost(base, unit)} → ${formatCost(head, unit)}`;
  const values = [base, head]
    .map((value) => (unit === 'ms' && value > 0 ? formatNanoseconds(value * 1e6) : formatValue(value)))
    .join(' → ');
  return phrase`${nameCause(cause)} ${values}${unit === 'ms' ? '' : ` ${head === 1 ? unit.slice(0, -1) : unit}`}`;
}

const MAX_CAUSE_LENGTH = 160;

type NamedCause = Pick<GateCause, 'kind' | 'name' | 'service' | 'code' | 'issuedAt'>;

export function nameCause(cause: NamedCause): Phrase {
  if (cause.issuedAt === undefined) return nameWithoutLine(cause);
  const { file, line, foundBy, caller } = cause.issuedAt;
  const from =
    caller === undefined || placeOf(caller) === `${file}:${line}` ? '' : phrase`, called from ${quoteName(placeOf(caller))}`;
  return phrase`${nameWithoutLine(cause)} (${foundBy === 'diff' ? 'probably ' : ''}${quoteName(`${file}:${line}`)}${from})`;
}

function nameWithoutLine({ kind, name, service, code }: NamedCause): Phrase {
  if (code?.file !== undefined) {
    const library = code.library === undefined ? '' : phrase`, with ${quoteName(code.library)}`;
    return phrase`${quoteName(code.name)} (${quoteName(placeOf(code))}${library}) in ${quoteName(service)}`;
  }
  const shown = quoteName(kind === 'statement' ? shortenStatement(name) : fit(name, MAX_CAUSE_LENGTH));
  return kind === 'statement' || service === '' ? shown : phrase`${shown} ${kind === 'call' ? 'to' : 'in'} ${quoteName(service)}`;
}

function listStatistics(changes: readonly Change[]): string[] {
  return [...new Set(changes.flatMap(({ statistics = {} }) => Object.keys(statistics)))];
}

/** @param headline the change whose main cause the report has named already */
export function changesTable(title: string, changes: readonly Change[], foldedUnder: string, headline?: Change): Table {
  const statistics = listStatistics(changes);
  const toRow = (each: Change): Row => ({
    cells: [
      quote(each.name),
      each.figure,
      each.base.text,
      each.head.text,
      { text: sizeText(each), pageTone: CHANGE_MARKS[each.direction].tone },
      ...statistics.map((head) => each.statistics?.[head] ?? ''),
      { text: each.word, ...CHANGE_MARKS[each.direction] },
    ],
    note: { name: `${each.name} ${each.figure}`.trim(), text: each.note },
    details: each.causes?.slice(each === headline ? 1 : 0).map(causePhrase),
    foldedUnder: each.isFolded ? foldedUnder : undefined,
  });
  const rows = byImportance(changes).map(toRow);
  // Counts add a column and long verdicts, so a narrow terminal drops statistics to keep each row on one line.
  const hasCounts = changes.some(({ quantity }) => quantity !== undefined && quantity !== 'failures');
  const widths = ['', '', 'BASE', 'HEAD', 'change', ...statistics, ''].map(
    (head, at) => 2 + Math.max(head.length, ...rows.map(({ cells }) => plainText(asMarkedCell(cells[at] ?? '').text).length)),
  );
  const widthWith = (count: number): number => sum(widths) - sum(widths.slice(count - statistics.length - 1, -1));
  return {
    kind: 'table',
    title,
    keepsNames: true,
    columns: [
      unnamedColumn('name'),
      unnamedColumn('figure'),
      ...['BASE', 'HEAD', 'change'].map(numberColumn),
      ...statistics.map((head, at) => ({
        ...numberColumn(head),
        isSecondary: true,
        minScreenWidth: hasCounts ? widthWith(at + 1) : 0,
      })),
      unnamedColumn('verdict'),
    ],
    rows,
    nameRows: listNames,
  };
}

export function listNames(names: readonly string[]): string {
  return names.length > 3 ? `${names.slice(0, 2).join(', ')} and ${names.length - 2} more` : names.join(', ');
}
