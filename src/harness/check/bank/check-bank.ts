// Checks accounts that only transfers change. As in Jepsen's `bank` checker, the total never changes, and no balance is negative.
// In addition, one order of all transfers must explain every read, and overdraw no account. This finds wrong transfers that keep
// the total, and balances that go back in time.

import { known } from '../../../runtime/assert.ts';
import { mostAtOnce } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { conclude, type Gap, noEvidence } from '../conclude.ts';
import { Deadline, type Effort, type SearchLimits } from '../deadline.ts';
import { checkLinearizability } from '../linearizability/linearizability.ts';
import { HistoryStructureError, type Operation } from '../operation.ts';
import { REMEDIES } from '../remedies.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import {
  type BalancesRead,
  balancesOf,
  type BankHistory,
  type BankStart,
  coinsIn,
  describeBankOperation,
  END,
  findFinalRead,
  isAnsweredRead,
  isUnanswered,
  type Money,
  moneyOf,
  type Timed,
  type Transfer,
  transfersOf,
} from './accounts.ts';
import { type Impossibility, Ledger } from './ledger.ts';
import { bankModel, STEPS_PER_TRY, toOperation } from './model.ts';
import { OrderSearch } from './order-search.ts';
import { redistributeTransfers } from './redistribute.ts';
import { move } from './sums.ts';

interface BankOptions extends SearchLimits {
  /** If true, the order need not keep real time. A final read must still include all transfers. */
  readonly allowsStaleReads?: boolean;
}

/** Rounds of the search for an order. If one stretch stays wrong, they take about half a minute. */
const MAX_ROUNDS = 128;
/** Most healthy histories need no more rounds than this, so the searches for a proof begin only then. */
const ROUNDS_BEFORE_PROOFS = 2;
/** Steps for one subset sum in the first round. They take about a millisecond. */
const SUM_STEPS = 30_000;
/** Steps that the general search gets at least. They take less than a second, and decide a small history. */
const MIN_GENERAL_EFFORT = 10_000_000;
/** If the initial balances are unknown, all possibilities are tried only if at most this many transfers overlap the first read. */
const MAX_UNDECIDED = 8;

/**
 * Checks `transfer` ({ from, to, amount }) and `read-all` operations, in the order of their invocation. A `read-all` returns an
 * array, or an object by account. `counts.unexplained` counts the reads for which the searches found neither an order nor a proof.
 * @param start initial balances; undefined: derived from the first read
 * @throws HistoryStructureError for other functions or values; the signal's reason when aborted
 */
export async function checkBank(
  operations: readonly Operation[],
  start: BankStart | undefined,
  options: BankOptions = {},
): Promise<CheckerVerdict> {
  const other = operations.find(({ f }) => f !== 'transfer' && f !== 'read-all');
  if (other !== undefined)
    throw new HistoryStructureError(other.index, `an operation on a bank must be transfer or read-all, not ${other.f}`);
  const money = moneyOf(operations, start);
  const transfers = transfersOf(operations, money);
  const { starts, isComplete } =
    start === undefined
      ? possibleStarts(operations, transfers, money)
      : { starts: [[...start.values()].map((each) => each * money.coins)], isComplete: true };
  const count = (f: string, outcome: string) => operations.filter((each) => each.f === f && each.outcome === outcome).length;
  const counts = { transfers: count('transfer', 'ok'), unknown: count('transfer', 'unknown'), reads: count('read-all', 'ok') };
  const reads = readsOf(operations, money, sum(known(starts[0], 'there is at least one start')));
  const decide = async (): Promise<Answer> => {
    if ('reason' in reads) return reads;
    const gap = reads.length === 0 ? noEvidence('no read-all succeeded', REMEDIES.moreReads) : undefined;
    // Without a read, the transfers can still overdraw an account whose initial balance is known.
    if (gap !== undefined && (start === undefined || transfers.every(isUnanswered))) return gap;
    const histories = starts.map((each) => ({ start: each, transfers, reads }));
    return (await new BankCheck(money, options).decide(histories, isComplete)) ?? gap;
  };
  const answer = await decide();
  const proof =
    answer !== undefined && 'involved' in answer
      ? { ...contradicted(answer.reason, answer.involved, describeBankOperation), culprit: answer.involved.at(-1) }
      : undefined;
  const gap = answer !== undefined && 'unexamined' in answer && answer;
  const unexplained = gap === false ? 0 : gap.unexamined;
  return {
    checker: 'bank',
    counts: { ...counts, unexplained, ...(answer === undefined && { lost: 0 }) },
    ...conclude(proof, [gap]),
  };
}

/** Undefined if there is an order. */
type Answer = Impossibility | Gap | undefined;

/** Returns the successful reads, or the first one that is wrong by itself. */
function readsOf(operations: readonly Operation[], money: Money, total: number): BalancesRead[] | Impossibility {
  const { names, coins } = money;
  const reads: BalancesRead[] = [];
  for (const operation of operations.filter(({ f, outcome }) => f === 'read-all' && outcome === 'ok')) {
    const involved = [operation];
    const balances = balancesOf(operation, money);
    if (typeof balances === 'string') return { reason: balances, involved };
    if (sum(balances) !== total) return { reason: `the total is ${sum(balances) / coins}, not ${total / coins}`, involved };
    const negative = balances.findIndex((each) => each < 0);
    if (negative >= 0) return { reason: `account ${names[negative]} holds ${(balances[negative] as number) / coins}`, involved };
    reads.push({ operation, calledAt: operation.calledAt, returnedAt: operation.returnedAt, balances });
  }
  return reads;
}

/** Returns initial balances that are consistent with the first read. At least one. */
function possibleStarts(operations: readonly Operation[], transfers: readonly Transfer[], money: Money) {
  const first = operations.filter(isAnsweredRead).toSorted((a, b) => a.returnedAt - b.returnedAt)[0];
  const seen = money.names.map((name) => coinsIn((first?.output as Record<string, unknown> | undefined)?.[name], money) ?? 0);
  if (first === undefined) return { starts: [seen], isComplete: true };
  const undone = (start: readonly number[], transfer: Transfer) => move([...start], transfer, -1);
  const settled = transfers.filter(({ returnedAt }) => returnedAt < first.calledAt);
  const underWay = transfers.filter(({ calledAt, returnedAt }) => returnedAt > first.calledAt && calledAt < first.returnedAt);
  let starts = [settled.reduce(undone, seen as readonly number[])];
  for (const transfer of underWay.slice(0, MAX_UNDECIDED)) starts = starts.flatMap((start) => [start, undone(start, transfer)]);
  return { starts, isComplete: underWay.length <= MAX_UNDECIDED };
}

class BankCheck {
  readonly #money: Money;
  readonly #options: BankOptions;
  readonly #effort: Effort = { steps: 0 };
  readonly #deadline: Deadline;

  constructor(money: Money, options: BankOptions) {
    this.#money = money;
    this.#options = options;
    this.#deadline = new Deadline(options, this.#effort);
  }

  /**
   * @param histories the same operations, after each of the possible initial balances
   * @param isComplete whether no other initial balances are possible
   */
  async decide(histories: readonly BankHistory[], isComplete: boolean): Promise<Answer> {
    const answers: (Impossibility | Gap)[] = [];
    for (const history of histories) {
      const answer = await this.#decideOne(history);
      if (answer === undefined) return undefined;
      answers.push(answer);
    }
    const gap = answers.find((answer) => 'unexamined' in answer);
    if (gap !== undefined || isComplete) return gap ?? answers[0];
    // The violations may come from wrong guesses of the initial balances. What follows from two reads holds for any.
    const history = this.#asAllowed(known(histories[0], 'there is at least one start'));
    const ledger = new Ledger(history, this.#money, this.#effort);
    for (const read of history.reads) {
      if (await this.#deadline.hasPassed()) break;
      const proof = ledger.refute(read, SUM_STEPS, false);
      if (proof !== undefined) return proof;
    }
    const reason = `the initial balances are unknown, because more than ${MAX_UNDECIDED} transfers overlap the first read`;
    return { unexamined: history.reads.length, reason, remedy: REMEDIES.smallerHistory };
  }

  /** Returns the history with the times that an order must keep under the consistency model. */
  #asAllowed(history: BankHistory): BankHistory {
    return this.#options.allowsStaleReads === true ? withoutRealTime(history) : history;
  }

  /** Searches in turns for an order, and for a proof that there is none. */
  async #decideOne(recorded: BankHistory): Promise<Answer> {
    const allowed = this.#asAllowed(recorded);
    const ledger = new Ledger(allowed, this.#money, this.#effort);
    const outOfBounds = ledger.findOutOfBounds();
    if (outOfBounds !== undefined) return outOfBounds;
    // Systems that serve stale reads still apply their transfers in real time, which makes the order far easier to find.
    const reads = recorded.reads.map((read) =>
      allowed === recorded || read.operation.isFinal ? read : { ...read, calledAt: -1 },
    );
    const search = new OrderSearch({ ...recorded, reads }, this.#effort);
    const final = findFinalRead(recorded);
    for (let round = 0; round < MAX_ROUNDS && !(await this.#deadline.hasPassed()); round++) {
      const mayRedistribute = allowed !== recorded && round % 2 === 0;
      if (mayRedistribute && redistributeTransfers(search, final, this.#effort) !== undefined) return undefined;
      const before = this.#effort.steps;
      for (const _ of search.repair(round)) if (this.#deadline.isDue && (await this.#deadline.hasPassed())) break;
      const wrong = search.findWrongPeriods();
      if (wrong.length === 0) return undefined;
      if (round < ROUNDS_BEFORE_PROOFS) continue;
      const suspects = new Set(wrong.map(({ read }) => read?.operation));
      const proof = await this.#refute(ledger, allowed.reads, suspects, round, (this.#effort.steps - before) / 4);
      if (proof !== undefined) return proof;
      // The general search starts again each time, so it runs ever more seldom.
      const general = Number.isInteger(Math.log2(round)) ? await this.#searchAllOrders(allowed) : 'gave up';
      if (general !== 'gave up') return general;
    }
    const unexamined = search.findWrongPeriods().length;
    if (unexamined === 0) return undefined;
    const reason = `the checker found no order of the transfers that explains ${unexamined} of the ${reads.length} reads, and no proof that there is none`;
    return { unexamined, reason, remedy: this.#deadline.isTimeOver ? REMEDIES.moreTime : REMEDIES.fewerClients };
  }

  /** Tries the last read, the suspects, and then the reads after them, because a lost transfer is missing from all later reads. */
  async #refute(
    ledger: Ledger,
    reads: readonly BalancesRead[],
    suspects: ReadonlySet<Operation | undefined>,
    round: number,
    maxSteps: number,
  ): Promise<Impossibility | undefined> {
    const suspected = reads.filter(({ operation }) => suspects.has(operation));
    const later = reads.slice(reads.indexOf(suspected[0] as BalancesRead));
    const until = this.#effort.steps + Math.max(maxSteps, 10 * SUM_STEPS);
    for (const read of reads.slice(-1).concat(suspected, later)) {
      if (this.#effort.steps > until || (await this.#deadline.hasPassed())) break;
      const proof = ledger.refute(read, SUM_STEPS * round);
      if (proof !== undefined) return proof;
    }
    return undefined;
  }

  async #searchAllOrders({ start, transfers, reads }: BankHistory): Promise<Impossibility | 'gave up' | undefined> {
    // A step tries each read in flight.
    const inFlight = mostAtOnce(reads.map(({ calledAt, returnedAt }) => ({ fromMs: calledAt, toMs: returnedAt })));
    const effort = Math.min(this.#deadline.stepsLeft, Math.max(MIN_GENERAL_EFFORT, this.#effort.steps / 8));
    const maxSteps = effort / (STEPS_PER_TRY + inFlight * start.length);
    if (maxSteps < 2 * (transfers.length + reads.length) || this.#deadline.isOver) return 'gave up';
    const timed = [...transfers, ...reads].sort((a, b) => a.calledAt - b.calledAt);
    const result = await checkLinearizability(timed.map(toOperation), {
      ...this.#deadline.limitsLeft,
      model: bankModel(start),
      maxSteps,
    });
    this.#effort.steps += STEPS_PER_TRY * result.steps;
    if (result.verdict !== 'violated') return result.verdict === 'valid' ? undefined : 'gave up';
    const indexes = new Set(result.explanation.witness.map(({ operation }) => operation.index));
    const involved = timed.map(({ operation }) => operation).filter(({ index }) => indexes.has(index));
    return { reason: 'no single order of the transfers explains all reads without an overdraft', involved };
  }
}

/** Lets all operations overlap. Only the last final read still follows the transfers that had returned before it. */
function withoutRealTime(history: BankHistory): BankHistory {
  const final = findFinalRead(history);
  const untimed = <Each extends Timed>(timed: Each): Each => ({ ...timed, calledAt: 0, returnedAt: END });
  const transfers = history.transfers.map((transfer) => {
    if (isUnanswered(transfer)) return { ...transfer, calledAt: 0 };
    return transfer.returnedAt < (final?.calledAt ?? -1) ? { ...transfer, calledAt: 0, returnedAt: 1 } : untimed(transfer);
  });
  const reads = history.reads.filter((read) => read !== final).map(untimed);
  return { ...history, transfers, reads: final === undefined ? reads : [...reads, { ...final, calledAt: 2, returnedAt: END }] };
}
