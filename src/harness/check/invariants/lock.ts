// Checks locks with leases and fencing tokens. A client believes that it holds the lock from the response to its acquire until it
// calls release, or is closed. The system guarantees the lock only until the lease ends, at the earliest one lease time after the call of the
// acquire. M. Kleppmann describes how a client can outlast its lease, and how fencing tokens make that safe, in Designing
// Data-Intensive Applications (2017), chapter 8.

import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { type Exclusion, EXCLUSIONS } from '../../history/promises.ts';
import { showName } from '../../history/value.ts';
import { CUT_OFF } from '../../result/parts/subjects.ts';
import { describeValue } from '../models/model.ts';
import { HistoryStructureError, type Operation } from '../operation.ts';
import type { OperationStore } from '../linearizability/operation-store.ts';
import { type CheckerVerdict, type Finding, judged } from '../verdict.ts';
import { REMEDIES } from '../remedies.ts';

/** Tolerances for a lease: the system's clock may run 1 % faster than ours, and may round by 2 ms. */
const DRIFT = 0.01;
const ROUNDING_MS = 2;
/** A lock counts as stuck after this many refusals in a row, over this much more time than two leases. */
const MIN_REFUSALS = 20;
const MIN_STUCK_MS = 1_000;

/** An acquire that was granted. Operations are given as rows of the store. */
interface Holder {
  readonly row: number;
  readonly token: number | undefined;
  readonly calledAt: number;
  readonly grantedAt: number;
  readonly grantedNs: number;
  /** The earliest time at which the holder's lease can end. Infinity if it has no lease. */
  readonly expiresNs: number;
  /** Position in the history of the holder's first call of release, or after which its client may have been closed. */
  releasedAt: number;
  wasClosed: boolean;
  /** Position and row of the last operation in which the client acted as the holder. */
  activeAt: number;
  activeRow: number;
}

interface Write {
  readonly row: number;
  readonly holder: Holder;
  readonly calledAt: number;
  readonly returnedAt: number;
}

interface Lock {
  readonly holders: Map<unknown, Holder>;
  /** The accepted writes, in the order of their calls. */
  readonly writes: Write[];
  /** The acquires that were refused after the last operation of any holder. */
  refusals: { count: number; readonly firstNs: number; lastNs: number; readonly leaseMs: number } | undefined;
}

/** The rows of the first case of an anomaly, and the number of all cases. */
interface Cases {
  count: number;
  rows: readonly number[];
}

/**
 * Checks `acquire`, `hold`, `write` and `release`. Takes O(n log n) time.
 * @throws HistoryStructureError for other functions or values
 */
export function checkLock(store: OperationStore, promise: Exclusion): CheckerVerdict {
  const { locks, refused, fenced, ungranted } = locksIn(store);
  const [early, late, stale, tokens] = [none(), none(), none(), none()];
  const totals = { holders: 0, writes: 0, withToken: 0 };
  for (const lock of locks) {
    const holders = [...lock.holders.values()];
    const byGrant = holders.toSorted((a, b) => a.grantedAt - b.grantedAt);
    findOverlaps(byGrant, early, late);
    findFallingTokens(holders, byGrant, tokens);
    findStaleWrites(lock.writes, stale);
    totals.holders += holders.length;
    totals.writes += lock.writes.length;
    totals.withToken += holders.filter(({ token }) => token !== undefined).length;
  }
  const overlaps = early.count + late.count;
  /**
   * Returns a suffix that says how many cases this finding covers, so that the finding's text agrees with the counts shown beside
   * it.
   */
  const howMany = (cases: Cases): string => {
    if ((cases !== early && cases !== late) || cases.count === overlaps)
      return cases.count > 1 ? ` (the first of ${cases.count} such cases)` : '';
    const others = promise === 'exclusive' ? '' : `, and ${promise} allows the rest, where a lease may have ended`;
    return ` (${cases.count} of the ${overlaps} overlaps ${cases.count === 1 ? 'is' : 'are'} of this kind${others})`;
  };
  const finding = (
    cases: Cases,
    breaks: readonly Exclusion[],
    describe: (first: string, second: string) => string,
  ): Finding[] => {
    const involved = cases.rows.map((row) => store.at(row));
    const [first, second] = involved;
    if (first === undefined || second === undefined) return [];
    const where = locks.length > 1 && first.key !== undefined ? ` on key ${showName(first.key)}` : '';
    const reason = `${describe(ownerIn(first), ownerIn(second))}${where}${howMany(cases)}`;
    return [{ breaks, reason, involved: involved.toSorted((a, b) => a.calledAt - b.calledAt), culprit: second }];
  };
  const findings: Finding[] = [
    ...finding(early, EXCLUSIONS, (a, b) => `two holders at once: ${b} got the lock within the lease of ${a}`),
    ...finding(late, ['exclusive'], (a, b) => `two holders at once: ${a} and ${b} both went on, although a lease may have ended`),
    ...finding(
      stale,
      ['exclusive', 'fenced'],
      (a, b) => `a stale write: that of ${b} was accepted after that of the later holder ${a}`,
    ),
    ...finding(
      tokens,
      ['exclusive', 'fenced'],
      (a, b) => `a fencing token did not increase: the token of ${b} is not higher than that of ${a}`,
    ),
  ];
  if (totals.holders < 2)
    findings.push({
      doubts: EXCLUSIONS,
      reason: 'the lock was granted less than twice, which is too little to check',
      remedy: REMEDIES.moreOperations,
    });
  if (ungranted > 0)
    findings.push({
      doubts: EXCLUSIONS,
      unexamined: ungranted,
      reason: `${plural(ungranted, 'operation')} succeeded for an owner that the history does not show to have got the lock`,
      remedy: 'Record each acquire, with the same owner and key as the operations of its holder',
    });
  // If all locks are stuck, the run's statistics show that. One stuck lock among several hides behind the grants of the others.
  const stuck = locks.filter(isStuck);
  if (stuck.length > 0 && stuck.length < locks.length)
    findings.push({
      doubts: EXCLUSIONS,
      unexamined: sum(stuck, ({ refusals }) => refusals?.count ?? 0),
      reason: `${stuck.length} of ${locks.length} locks were still not free long after their last lease had expired`,
      remedy: 'Make sure that the system frees a lock when its lease expires',
    });
  if (totals.writes === 0)
    findings.push({ doubts: ['fenced'], reason: 'no write was accepted: the client needs the function write' });
  else if (totals.withToken === 0)
    findings.push({
      doubts: ['fenced'],
      unexamined: totals.writes,
      reason: 'there were no fencing tokens: acquire must resolve with { token }',
    });
  const counts = {
    holders: totals.holders,
    refused,
    overlaps,
    writes: totals.writes,
    fenced,
    stale: stale.count,
  };
  return judged({ checker: 'lock', counts }, findings, { promise, among: EXCLUSIONS }, describe);
}

function none(): Cases {
  return { count: 0, rows: [] };
}

function note(cases: Cases, ...rows: number[]): void {
  if (cases.count++ === 0) cases.rows = [...new Set(rows)];
}

/** Groups the operations by lock. Also counts the acquires and the writes that returned false, and the work of owners without a grant. */
function locksIn(store: OperationStore): { locks: Lock[]; refused: number; fenced: number; ungranted: number } {
  const locks = new Map<string | undefined, Lock>();
  let [refused, fenced] = [0, 0];
  let ungranted = 0;
  for (let row = 0; row < store.size; row++) {
    const operation = store.at(row);
    const { f, key, index, outcome, output, calledAt, returnedAt } = operation;
    const { owner } = argumentOf(operation);
    const lock = locks.getOrInsertComputed(key, () => ({ holders: new Map(), writes: [], refusals: undefined }));
    const holder = lock.holders.get(owner);
    noteRefusal(lock, operation);
    if (f === 'acquire') {
      if (holder !== undefined)
        throw new HistoryStructureError(index, `owner ${describeValue(owner)} had the lock before; owners must be unique`);
      if (outcome === 'ok' && output === false) refused++;
      else if (outcome === 'ok') lock.holders.set(owner, holderOf(row, operation));
      continue;
    }
    if (f !== 'hold' && f !== 'write' && f !== 'release')
      throw new HistoryStructureError(index, `an operation on a lock must be acquire, hold, write or release, not ${f}`);
    if (holder === undefined) {
      // A client may well release a lock whose acquire got no response.
      if (outcome === 'ok' && (f === 'hold' || (f === 'write' && output !== false))) ungranted++;
      continue;
    }
    // Closing a client ends its session, and a lock may end with the session. Cutting off an operation closes its client too.
    holder.wasClosed ||= operation.isClosed === true || operation.error === CUT_OFF;
    if (holder.wasClosed) holder.releasedAt = Math.min(holder.releasedAt, holder.activeAt);
    const activeAt = f === 'hold' && outcome === 'ok' ? returnedAt : calledAt;
    if (calledAt < holder.releasedAt) Object.assign(holder, { activeAt, activeRow: row });
    if (f === 'release') holder.releasedAt = Math.min(holder.releasedAt, calledAt);
    if (f !== 'write' || outcome !== 'ok') continue;
    if (output === false) fenced++;
    // Without a token, the data cannot refuse the write of a holder whose session the run has ended.
    else if (holder.token !== undefined || !holder.wasClosed) lock.writes.push({ row, holder, calledAt, returnedAt });
  }
  return { locks: [...locks.values()], refused, fenced, ungranted };
}

function noteRefusal(lock: Lock, operation: Operation): void {
  const { f, outcome, output, calledNs } = operation;
  if (f === 'acquire' && outcome === 'fail') return;
  if (f !== 'acquire' || output !== false) {
    lock.refusals = undefined;
    return;
  }
  const leaseMs = Number(argumentOf(operation).leaseMs ?? Infinity);
  const refusals = (lock.refusals ??= { count: 0, firstNs: calledNs, lastNs: calledNs, leaseMs });
  refusals.count++;
  refusals.lastNs = calledNs;
}

/** Whether the history ends with refusals of the lock, for longer than a holder that stalls can explain. */
function isStuck({ refusals, holders }: Lock): boolean {
  // The load may have ended while the last holder still worked.
  const isHeld = [...holders.values()].at(-1)?.releasedAt === Infinity;
  if (refusals === undefined || refusals.count < MIN_REFUSALS || isHeld) return false;
  return (refusals.lastNs - refusals.firstNs) / 1e6 > 2 * refusals.leaseMs + MIN_STUCK_MS;
}

function argumentOf({ input, index, f }: Operation): { readonly owner: unknown; readonly leaseMs?: unknown } {
  const { owner } = (input ?? {}) as { readonly owner?: unknown };
  if (typeof owner === 'number' || typeof owner === 'string') return input as { readonly owner: unknown };
  throw new HistoryStructureError(index, `${f} needs { owner } with a number or text, not ${describeValue(input)}`);
}

function holderOf(row: number, operation: Operation): Holder {
  const { index, output, calledAt, returnedAt, calledNs, returnedNs } = operation;
  const { leaseMs = Infinity } = argumentOf(operation);
  if (output !== true && typeof output !== 'number')
    throw new HistoryStructureError(index, `acquire must return false, true or a token, not ${describeValue(output)}`);
  if (typeof leaseMs !== 'number' || !(leaseMs > 0))
    throw new HistoryStructureError(index, `leaseMs must be a number above 0, not ${describeValue(leaseMs)}`);
  const hasLease = leaseMs < Infinity;
  if (hasLease && Number.isNaN(returnedNs))
    throw new HistoryStructureError(
      index,
      'an acquire with a lease needs timeNs: add that field, the time in nanoseconds, to its events',
    );
  return {
    row,
    token: output === true ? undefined : output,
    calledAt,
    grantedAt: returnedAt,
    grantedNs: Number.isNaN(returnedNs) ? 0 : returnedNs,
    expiresNs: hasLease ? calledNs + (leaseMs * (1 - DRIFT) - ROUNDING_MS) * 1e6 : Infinity,
    releasedAt: Infinity,
    wasClosed: false,
    activeAt: returnedAt,
    activeRow: row,
  };
}

/**
 * Finds clients that held the lock at the same time.
 * @param early receives the cases in which two leases overlap
 * @param late receives the overlaps in which a lease may have ended
 */
function findOverlaps(byGrant: readonly Holder[], early: Cases, late: Cases): void {
  /** Index of the earliest holder that has not released the lock, and whose lease has not ended. */
  let first = 0;
  let longest: Holder | undefined;
  for (const holder of byGrant) {
    const { grantedAt, grantedNs, expiresNs } = holder;
    const hasEnded = (each: Holder) => each !== holder && (each.releasedAt < grantedAt || each.expiresNs <= grantedNs);
    while (hasEnded(byGrant[first] as Holder)) first++;
    const other = byGrant[first] as Holder;
    // The response to an acquire may arrive so late that this holder's lease ended before `other` got the lock. The two leases
    // then do not overlap.
    if (other !== holder && expiresNs > other.grantedNs) note(early, other.row, holder.row, other.activeRow);
    else if (longest !== undefined && longest.activeAt > grantedAt) note(late, longest.row, holder.row, longest.activeRow);
    if (longest === undefined || holder.activeAt > longest.activeAt) longest = holder;
  }
}

/** Checks that tokens are unique, and that an acquire gets a higher token than all acquires that returned before it. */
function findFallingTokens(byCall: readonly Holder[], byGrant: readonly Holder[], cases: Cases): void {
  const owners = new Map<number, Holder>();
  let granted = 0;
  let highest: Holder | undefined;
  for (const holder of byCall) {
    for (let other = byGrant[granted]; other !== undefined && other.grantedAt < holder.calledAt; other = byGrant[++granted])
      if ((other.token ?? -Infinity) > (highest?.token ?? -Infinity)) highest = other;
    if (holder.token === undefined) continue;
    const other = holder.token <= (highest?.token ?? -Infinity) ? highest : owners.get(holder.token);
    if (other !== undefined) note(cases, other.row, holder.row);
    owners.set(holder.token, holder);
  }
}

/** Finds accepted writes that began after a later holder's write had returned. */
function findStaleWrites(writes: readonly Write[], cases: Cases): void {
  const byReturn = writes.toSorted((a, b) => a.returnedAt - b.returnedAt);
  let returned = 0;
  let highest: Write | undefined;
  let latest: Write | undefined;
  for (const { row, holder, calledAt } of writes) {
    for (let other = byReturn[returned]; other !== undefined && other.returnedAt < calledAt; other = byReturn[++returned]) {
      if ((other.holder.token ?? -Infinity) > (highest?.holder.token ?? -Infinity)) highest = other;
      if (other.holder.calledAt > (latest?.holder.calledAt ?? -1)) latest = other;
    }
    const isOutranked = (highest?.holder.token ?? -Infinity) > (holder.token ?? Infinity);
    const later = isOutranked ? highest : (latest?.holder.calledAt ?? -1) > holder.grantedAt ? latest : undefined;
    if (later !== undefined) note(cases, later.row, row, holder.row, later.holder.row);
  }
}

function ownerIn(operation: Operation): string {
  return `owner ${describeValue(argumentOf(operation).owner)}`;
}

function describe(operation: Operation): string {
  const { f, output, outcome } = operation;
  const { leaseMs } = argumentOf(operation);
  const asked = `${f} by ${ownerIn(operation)}${typeof leaseMs === 'number' ? ` for ${formatDuration(leaseMs)}` : ''}`;
  if (outcome !== 'ok' || f === 'hold' || f === 'release') return asked;
  if (typeof output === 'number' && f === 'acquire') return `${asked} -> token ${output}`;
  return `${asked} -> ${output === false ? 'refused' : f === 'write' ? 'accepted' : 'granted'}`;
}
