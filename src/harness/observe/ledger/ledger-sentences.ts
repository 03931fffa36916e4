// The words for a ledger, which the findings of a run and the rows of `resilience` share.

import { formatDuration } from '../../../runtime/duration.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import type { Effect, LedgerEntry, LedgerResult, UnsteadyWrite } from '../../result/parts/ledger.ts';
import { MIN_REQUESTS } from './learn-effects.ts';
import { isInsert } from './write-traits.ts';

export const USE_VERIFY = "A scenario's `verify` can check such work.";
const MAX_NAMED_ROUTES = 3;

export function quoteCall({ name }: Pick<Effect, 'name'>): string {
  return `\`${name.replaceAll('`', '')}\``;
}

export function nameCauses({ causes, isShared }: Effect): string {
  return causes.length > MAX_NAMED_ROUTES
    ? plural(causes.length, 'route')
    : causes.map(quoteCall).join(isShared ? ' or ' : ' and ');
}

/** Returns the entry of each service that has the largest share of this count, if it has any. Among equals, an INSERT says most. */
export function selectWorst(entries: readonly LedgerEntry[], count: (entry: LedgerEntry) => number): LedgerEntry[] {
  const rankInsert = ({ effect }: LedgerEntry): number => Number(isInsert(effect));
  const ranked = entries
    .filter((each) => count(each) > 0)
    .toSorted((a, b) => count(b) / b.expected - count(a) / a.expected || rankInsert(b) - rankInsert(a));
  return [...Map.groupBy(ranked, ({ effect }) => effect.from).values()].flatMap((own) => own.slice(0, 1));
}

export function describeUnfinished({ effect, missing, expected }: LedgerEntry, { waitedMs }: LedgerResult): string {
  return `\`${effect.from}\` has not done ${formatCount(missing)} of ${plural(expected, 'write')} for ${nameCauses(effect)}, ${formatDuration(waitedMs)} after the load`;
}

export function describeTotals(write: UnsteadyWrite, { accepted }: LedgerResult): string {
  return `${quoteCall(write)} succeeded ${plural(write.count, 'time')} for ${plural(accepted, 'request')}`;
}

export function describeDoubtful(write: UnsteadyWrite, ledger: LedgerResult): string {
  const errors = write.failed === undefined ? 'the worker logged an error' : `it failed ${plural(write.failed, 'time')}`;
  return `\`${write.from}\` may have lost work: ${describeTotals(write, ledger)}, and ${errors}`;
}

export function describeRepeated({ effect, twice, expected }: LedgerEntry): string {
  return `\`${effect.from}\` has done ${formatCount(twice)} of ${plural(expected, 'write')} for ${nameCauses(effect)} twice`;
}

export function describeCounts({ effect, expected, done }: LedgerEntry): string {
  return `the accepted requests of ${nameCauses(effect)} call for ${plural(expected, 'write')} to \`${effect.to}\`, and ${formatCount(done)} succeeded: ${quoteCall(effect)}`;
}

/** Names a write of the same jobs that was made more often. Undefined if there is none. */
export function describeHalfDone({ effect, missing, expected }: LedgerEntry, { entries }: LedgerResult): string | undefined {
  const further = entries.find(
    (each) => nameCauses(each.effect) === nameCauses(effect) && (each.missing + each.unsure) / each.expected < missing / expected,
  );
  return (
    further &&
    `some jobs are half done: ${quoteCall(further.effect)} succeeded ${formatCount(further.done)} of ${plural(further.expected, 'time')}`
  );
}

export function describeUnsure({ effect, unsure, expected }: LedgerEntry): string {
  return `${formatCount(unsure)} of ${plural(expected, 'write')} of ${quoteCall(effect)} by \`${effect.from}\` may be lost: they got no response, changed nothing, or may have been made in another form`;
}

/** Returns a sentence for each worker that has writes without a steady ratio. */
export function describeUnsteady({ unsteady, accepted, waitedMs }: LedgerResult): string[] {
  return [...Map.groupBy(unsteady, ({ from }) => from).values()]
    .flatMap((own) => own.slice(0, 1))
    .map((each) => {
      const counts = `Some background work of \`${each.from}\` is undecided: ${quoteCall(each)} succeeded ${plural(each.count, 'time')} for ${plural(accepted, 'request')}`;
      if (accepted < MIN_REQUESTS) return `${counts}. A ratio needs at least ${MIN_REQUESTS} requests, so give a higher rate.`;
      const why = each.isActive
        ? `had not stopped ${formatDuration(waitedMs)} after the load, so it is a timer or has a backlog`
        : 'so has no steady ratio, as with batched, debounced, delayed or lost work';
      return `${counts}, and ${why}. ${USE_VERIFY}`;
    });
}
