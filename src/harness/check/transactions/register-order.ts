// Transactions on registers. The order of their values is only partly known, so dependencies do not show all errors. A
// consistency model therefore holds only if a search finds an order that it allows.

import { CONSISTENCY_MODELS, type ConsistencyModel, ISOLATION_LEVELS, SESSION_GUARANTEES } from '../../history/promises.ts';
import { conclude, type SearchOutcome } from '../conclude.ts';
import { Deadline, type Effort } from '../deadline.ts';
import { checkLinearizability } from '../linearizability/linearizability.ts';
import type { Operation } from '../operation.ts';
import { REMEDIES } from '../remedies.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import { type Access, ReadsFrom } from './accesses.ts';
import { checkTransactions, type TransactionOptions } from './check-transactions.ts';
import { FORBIDDEN } from './consistency.ts';
import { PROCESS, REAL_TIME, RW } from './dependency-graph.ts';
import type { OrderOutcome } from './playback.ts';
import { multiRegisterModel, withoutTime } from './register-model.ts';
import { RegisterTransactions, type RegisterTransactionsOptions } from './registers.ts';
import { searchSchedule } from './schedule-search.ts';
import { searchSessionOrder } from './session-search.ts';

type Options = TransactionOptions & RegisterTransactionsOptions;

/** Steps for the requested model, if no other limit is set. They take about a minute. */
const MAX_STEPS = 2_000_000_000;
/** Steps for all other models, which only add detail to the verdict: so many, and so many more for each transaction. */
const DETAIL_STEPS = 1_000_000;
const DETAIL_STEPS_EACH = 100;
/** Steps for each transaction, to prepare a search. */
const SET_UP_STEPS = 20;
/** Steps for trying the writers that repeated values leave open, and for the general search. They take a few seconds. */
const AMBIGUOUS_STEPS = 10_000_000;
/** Maximum number of transactions in an explanation. */
const SHOWN = 32;
/** Models that keep the order of a client's own operations, and so of the values it writes. */
const IN_SESSIONS: ReadonlySet<ConsistencyModel> = new Set(['strong-session-serializable', ...SESSION_GUARANTEES]);

interface Answer {
  readonly outcome: SearchOutcome;
  readonly involved?: readonly Operation[];
}

/** Like checkTransactions. Also `unknown` if the search for an order gives up. */
export async function checkRegisterTransactions(operations: readonly Operation[], options: Options): Promise<CheckerVerdict> {
  const { consistency = 'strict-serializable' } = options;
  const deadline = new Deadline(options);
  const data = new RegisterTransactions({ ...options, inSessionOrder: IN_SESSIONS.has(consistency) });
  const found = await checkTransactions(operations, data, options);
  if (found.satisfies === undefined) return found;
  const readsFrom = new ReadsFrom(operations, options);
  const holding = new Set<ConsistencyModel>();
  const detailEffort: Effort = { steps: 0 };
  let answer: Answer = { outcome: 'found' };
  // The requested model comes first, so that the others cannot use up its time.
  for (const model of new Set([consistency, ...CONSISTENCY_MODELS])) {
    // The order of a client's own writes shows cycles that only the models with sessions forbid.
    const isPossible =
      found.satisfies.includes(model) ||
      (IN_SESSIONS.has(consistency) && !IN_SESSIONS.has(model) && model !== 'strict-serializable');
    if (holding.has(model) || !isPossible || deadline.isTimeOver) continue;
    const effort = model === consistency ? { steps: 0 } : detailEffort;
    // If the requested model holds, the stronger ones are worth less time.
    const detailSteps = DETAIL_STEPS + (holding.has(consistency) ? 0 : DETAIL_STEPS_EACH * operations.length);
    const steps = model === consistency ? MAX_STEPS : detailSteps;
    if (model !== consistency && model !== 'read-uncommitted' && effort.steps + SET_UP_STEPS * operations.length > steps)
      continue;
    const limits = { ...options, ...deadline.limitsLeft, maxSteps: Math.min(steps, options.maxSteps ?? steps) };
    // Read uncommitted forbids only what the dependencies show.
    const own = model === 'read-uncommitted' ? undefined : await searchOrder(operations, readsFrom, model, limits, effort);
    if (model === consistency) answer = own ?? answer;
    if (own === undefined ? found.satisfies.includes(model) : own.outcome === 'found')
      for (const each of impliedBy(model)) holding.add(each);
  }
  const satisfies = CONSISTENCY_MODELS.filter((model) => holding.has(model));
  if (found.verdict === 'violated') return { ...found, satisfies };
  const involved = answer.involved?.toSorted((a, b) => a.calledAt - b.calledAt).slice(0, SHOWN);
  const describe = (operation: Operation): string =>
    data.describe(operations.findIndex(({ index }) => index === operation.index));
  const proof =
    involved &&
    contradicted(`not ${consistency}: no order of all transactions explains these ${involved.length}`, involved, describe);
  const unexamined = operations.length;
  const gap = readsFrom.isAmbiguous
    ? {
        unexamined,
        reason:
          'values were written more than once, so the checker cannot tell which write each read saw, and there are too many orders to try',
        remedy: REMEDIES.uniqueValues,
      }
    : {
        unexamined,
        reason: 'the checker found no order of the transactions, and no proof that there is none',
        remedy: deadline.isTimeOver ? REMEDIES.moreTime : REMEDIES.smallerHistory,
      };
  return { checker: found.checker, counts: found.counts, satisfies, ...conclude(proof, [!holding.has(consistency) && gap]) };
}

/** Returns the model, and those that hold if it does. */
function impliedBy(model: ConsistencyModel): readonly ConsistencyModel[] {
  const levels: readonly ConsistencyModel[] = ISOLATION_LEVELS;
  if (model === 'causal') return SESSION_GUARANTEES;
  if (!levels.includes(model)) return [model];
  if (model === 'repeatable-read') return impliedBy('serializable');
  return (FORBIDDEN[model].mask & PROCESS ? CONSISTENCY_MODELS : levels).slice(levels.indexOf(model));
}

async function searchOrder(
  operations: readonly Operation[],
  readsFrom: ReadsFrom,
  model: ConsistencyModel,
  limits: Options & { readonly maxSteps: number },
  effort: Effort,
): Promise<Answer> {
  const maxSteps = readsFrom.isAmbiguous
    ? Math.min(limits.maxSteps, AMBIGUOUS_STEPS + DETAIL_STEPS_EACH * operations.length)
    : limits.maxSteps;
  const deadline = new Deadline({ ...limits, maxSteps }, effort);
  if (readsFrom.isAmbiguous && ['strict-serializable', 'serializable', 'repeatable-read'].includes(model)) {
    const answer = await searchLinearization(model === 'strict-serializable' ? operations : withoutTime(operations), {
      ...limits,
      maxSteps,
    });
    // The proof's operations have the times that the search was given.
    const recorded = new Set(answer.involved?.map(({ index }) => index));
    if (answer.outcome === 'impossible') return { ...answer, involved: operations.filter(({ index }) => recorded.has(index)) };
    if (answer.outcome === 'found') return answer;
  }
  let involved: readonly Operation[] | undefined;
  for (const accesses of readsFrom.possibilities()) {
    if (await deadline.hasPassed()) return { outcome: 'gave up' };
    effort.steps += SET_UP_STEPS * operations.length;
    if (!Array.isArray(accesses)) {
      involved ??= [accesses];
      continue;
    }
    const answer = await searchKnownReads(accesses, model, deadline, effort);
    if (answer.outcome !== 'impossible') return answer;
    involved ??= answer.involved.map((at) => (accesses[at] as Access).operation);
  }
  return { outcome: 'impossible', involved: involved ?? [] };
}

function searchKnownReads(
  accesses: readonly Access[],
  model: ConsistencyModel,
  deadline: Deadline,
  effort: Effort,
): Promise<OrderOutcome> {
  const { mask, walk, sessions } = FORBIDDEN[model];
  if (sessions !== undefined || (mask & RW) === 0) return searchSessionOrder(accesses, sessions ?? [], deadline, effort);
  const hasSnapshots = walk === 'apart';
  if (mask & REAL_TIME) return searchSchedule(accesses, { keeps: 'real time', hasSnapshots }, deadline, effort);
  return searchSchedule(accesses, { keeps: mask & PROCESS ? 'sessions' : 'nothing', hasSnapshots }, deadline, effort);
}

async function searchLinearization(
  operations: readonly Operation[],
  limits: Options & { readonly maxSteps: number },
): Promise<Answer> {
  // One of its steps copies all registers, and may try all transactions that overlap.
  const overlapping = operations.filter(({ calledAt }) => calledAt < (operations[0] as Operation).returnedAt).length;
  const maxSteps = Math.max(1, limits.maxSteps / (20 + overlapping));
  const result = await checkLinearizability(operations, { ...limits, model: multiRegisterModel(limits), maxSteps });
  if (result.verdict !== 'violated') return { outcome: result.verdict === 'valid' ? 'found' : 'gave up' };
  return { outcome: 'impossible', involved: result.explanation.witness.map(({ operation }) => operation) };
}
