// Transactions on registers. The order of their values is only partly known, so dependencies do not show all errors. So the
// verdict comes from a search for one order of all transactions.

import { nameOf } from '../../history/value.ts';
import { checkLinearizability } from '../linearizability/linearizability.ts';
import { describeValue, keyOf, type Model } from '../models/model.ts';
import { objectModel, roleOfChange } from '../models/object-model.ts';
import type { Operation } from '../operation.ts';
import { lineOf } from '../output/operation-line.ts';
import type { CheckerVerdict } from '../verdict.ts';
import type { TransactionOptions } from './check-transactions.ts';
import { checkTransactions } from './check-transactions.ts';
import type { ConsistencyModel } from '../../history/promises.ts';
import { CONSISTENCY_MODELS, SESSION_GUARANTEES } from '../../history/promises.ts';
import { RegisterTransactions, type RegisterTransactionsOptions } from './registers.ts';
import { stepsOf } from './steps.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude } from '../conclude.ts';

/** Work limit for the search: roughly steps times registers. Takes a few seconds. */
const MAX_WORK = 10_000_000;

type State = Readonly<Record<string, unknown>>;

/** Like checkTransactions. Also `unknown` if values repeat and the search takes too long. */
export async function checkRegisterTransactions(
  operations: readonly Operation[],
  options: TransactionOptions & RegisterTransactionsOptions,
): Promise<CheckerVerdict> {
  const data = new RegisterTransactions(options);
  const found = await checkTransactions(operations, data, options);
  if (found.verdict === 'unknown') return found;
  const { consistency = 'strict-serializable' } = options;
  const search = (asked: readonly Operation[]) =>
    checkLinearizability(asked, {
      model: multiRegisterModel(options),
      maxSteps: Math.max(1, Math.floor(MAX_WORK / (100 + data.counts.keys))),
      ...(options.signal !== undefined && { signal: options.signal }),
    });
  // An order that respects real time is valid for every weaker model too.
  const strict = found.verdict === 'valid' ? await search(operations) : undefined;
  if (strict?.verdict === 'valid') return found;
  const sessions = await checkSessions(operations, options);
  const known = CONSISTENCY_MODELS.filter((model) => (IN_SESSIONS.includes(model) ? sessions : found).satisfies?.includes(model));
  if (IN_SESSIONS.includes(consistency)) return { ...sessions, satisfies: known };
  if (found.verdict === 'violated') return { ...found, satisfies: known };
  // Without real time, all transactions may overlap. That makes the search expensive, so it runs only if the requested model
  // needs it, or if the history is small.
  const isWanted = SERIAL.includes(consistency);
  const serial = isWanted || operations.length <= MAX_SERIAL ? await search(withoutTime(operations)) : undefined;
  const shown = serial?.verdict === 'valid' ? [...SERIAL, ...WEAKER] : WEAKER;
  const satisfies = known.filter((model) => shown.includes(model));
  const examined = { checker: found.checker, counts: found.counts, satisfies };
  const result = consistency === 'strict-serializable' ? strict : isWanted ? serial : undefined;
  if (result?.verdict === 'violated') {
    const { witness, stuck } = result.explanation;
    const explanation = witness.slice(0, 32).map(({ operation, text }) => lineOf(operation, text));
    const reason = `not ${consistency}: no order of all transactions explains these ${witness.length}`;
    return { ...examined, verdict: 'violated', reason, explanation, culprit: stuck.operation };
  }
  const reason = 'there are too many orders of the transactions to try';
  const gap = result?.verdict === 'unknown' && { unexamined: operations.length, reason, remedy: REMEDIES.smallerHistory };
  return { ...examined, ...conclude(undefined, [gap]) };
}

/** Models that keep the order of a client's own operations, and so of the values it writes. */
const IN_SESSIONS: readonly ConsistencyModel[] = ['strong-session-serializable', ...SESSION_GUARANTEES];

function checkSessions(
  operations: readonly Operation[],
  options: TransactionOptions & RegisterTransactionsOptions,
): Promise<CheckerVerdict> {
  const { consistency } = options;
  const isAsked = consistency !== undefined && IN_SESSIONS.includes(consistency);
  const data = new RegisterTransactions({ ...options, inSessionOrder: true });
  return checkTransactions(operations, data, { ...options, consistency: isAsked ? consistency : 'causal' });
}

const SERIAL: readonly ConsistencyModel[] = ['serializable', 'repeatable-read'];
/** The consistency models that the dependency graph alone can decide, without a search for an order. */
const WEAKER = CONSISTENCY_MODELS.slice(CONSISTENCY_MODELS.indexOf('snapshot-isolation'));
/** Up to this many transactions, serializability is always checked. */
const MAX_SERIAL = 100;

function withoutTime(operations: readonly Operation[]): Operation[] {
  return operations.map((operation, at) => ({
    ...operation,
    calledAt: at,
    returnedAt: Number.isFinite(operation.returnedAt) ? operations.length + at : operation.returnedAt,
  }));
}

function multiRegisterModel({ initial = null, nilIsUnknown = false }: RegisterTransactionsOptions): Model {
  return objectModel<State>({
    name: 'registers',
    initial: {},
    role: (operation) => {
      const isRead = stepsOf(operation).every(([f]) => f === 'r');
      if (isRead) return operation.outcome === 'ok' ? 'required' : 'ignored';
      return roleOfChange(operation);
    },
    observes: (operation) => stepsOf(operation).every(([f]) => f === 'r'),
    step: (state, operation) => {
      let next = state;
      for (const [f, key, value] of stepsOf(operation)) {
        const name = nameOf(key);
        if (f === 'w') next = { ...next, [name]: value };
        else if (operation.outcome === 'ok' && !(value === null && nilIsUnknown)) {
          const held = Object.hasOwn(next, name) ? next[name] : initial;
          if (keyOf(held) !== keyOf(value)) return undefined;
        }
      }
      return next;
    },
    describe: (operation) => describeValue(stepsOf(operation), 200),
  });
}
