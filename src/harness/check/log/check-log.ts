// Checks logs whose records have offsets, as in Kafka. Appends and polls show which value is at which offset. All of them must
// agree on one log. That log may only grow at its end, and polls must read it without gaps. Takes O(n log n) time.

import { firstWhere } from '../../../runtime/bisect.ts';
import { plural } from '../../../runtime/numbers.ts';
import { isAfter, type Offset, sortKeyOf } from '../../history/offsets.ts';
import { DELIVERIES, type Delivery } from '../../history/promises.ts';
import { elementsOf, showName } from '../../history/value.ts';
import { LOST_OR_STALE } from '../../result/evidence.ts';
import { createFinalJudge, type Fate, type MemberValues, NO_MEMBERS, STALE } from '../missing-writes.ts';
import { describeValue } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import type { OperationStore } from '../linearizability/operation-store.ts';
import { type CheckerVerdict, type Finding, judged } from '../verdict.ts';
import type { Log, LogRecord, LogSink } from './log-sink.ts';
import { REMEDIES } from '../remedies.ts';

/** The delivery guarantees that each anomaly breaks. */
const BREAKS = {
  lost: ['exactly-once', 'at-least-once'],
  [LOST_OR_STALE]: ['exactly-once', 'at-least-once'],
  [STALE]: ['exactly-once', 'at-least-once'],
  conflicting: DELIVERIES,
  unexpected: DELIVERIES,
  reordered: DELIVERIES,
  skipped: ['exactly-once', 'at-least-once'],
  duplicated: ['exactly-once', 'at-most-once'],
} as const;
type Anomaly = keyof typeof BREAKS;
const ANOMALIES = Object.keys(BREAKS) as Anomaly[];

/** One case of an anomaly: its description, then the store rows of its operations. The first row is the operation to blame. */
type Case = readonly [description: string, ...rows: number[]];
/** `isOfLoss` says that the case involves a lost record, as when another record has taken its offset. */
type Note = (anomaly: Anomaly, explain: () => Case, isOfLoss?: boolean) => void;

/** @param mayHaveOlder whether the logs may have had records before the history began */
export function checkLog(
  { store, logs }: LogSink,
  promise: Delivery,
  mayHaveOlder = false,
  memberValues: MemberValues = NO_MEMBERS,
): CheckerVerdict {
  const found = new Map<Anomaly, { count: number; readonly first: Case; readonly key: string | undefined }>();
  const totals = { acknowledged: 0, polled: 0, unread: 0 };
  let hasEmptyFinalRead = false;
  let hasEchoes = false;
  for (const log of logs.values()) {
    const note: Note = (anomaly, explain, isOfLoss = false) => {
      // Report a loss once, and not again by its consequences, unless the promise allows the loss itself.
      const isEcho = isOfLoss && promise !== 'at-most-once';
      hasEchoes ||= isEcho;
      if (isEcho) return;
      const cases = found.getOrInsertComputed(anomaly, () => ({ count: 0, first: explain(), key: log.key }));
      cases.count++;
    };
    const judgeFinal = createFinalJudge(memberValues(log.key).map((records) => records.map((record) => elementsOf(record)?.[1])));
    const { acknowledged, unread, isEmpty } = new LogCheck(log, store, note, mayHaveOlder).run(judgeFinal);
    hasEmptyFinalRead ||= isEmpty;
    totals.acknowledged += acknowledged;
    totals.polled += log.polled.length;
    totals.unread += unread;
  }
  const findings = ANOMALIES.flatMap((anomaly): Finding[] => {
    const cases = found.get(anomaly);
    if (cases === undefined) return [];
    const { count, key } = cases;
    const [description, ...rows] = cases.first;
    const involved = [...new Set(rows)].map((row) => store.at(row));
    const where = logs.size > 1 && key !== undefined ? ` on key ${showName(key)}` : '';
    const reason = `${count} ${anomaly}: ${description}${where}${count > 1 ? ', ...' : ''}`;
    return [
      {
        breaks: BREAKS[anomaly],
        symptom: anomaly,
        reason,
        culprit: involved[0],
        involved: involved.toSorted((a, b) => a.calledAt - b.calledAt),
      },
    ];
  });
  if (hasEchoes) findings.push({ breaks: ['at-most-once'], reason: 'the offsets of lost records were reused for other records' });
  if (hasEmptyFinalRead)
    findings.push({
      doubts: BREAKS.lost,
      unexamined: totals.acknowledged,
      reason: 'the final read of a log got no record at all, so its reader may not have started: raise convergeWithin',
    });
  if (totals.acknowledged === 0 && mayHaveOlder)
    findings.push({ doubts: DELIVERIES, reason: 'no append was acknowledged', remedy: REMEDIES.moreOperations });
  if (totals.polled === 0) findings.push({ doubts: DELIVERIES, reason: 'no record was read', remedy: REMEDIES.moreReads });
  if (totals.unread > 0)
    findings.push({
      doubts: BREAKS.lost,
      unexamined: totals.unread,
      reason: `no poll reached ${totals.unread} acknowledged records: end the history with a read-all operation`,
    });
  const counted = Object.fromEntries(ANOMALIES.map((anomaly) => [anomaly, found.get(anomaly)?.count ?? 0]));
  // A run adds up all counts named `lost` as failures. At-most-once delivery allows losses, so its losses are counted as
  // `missing` instead.
  const { lost = 0, [LOST_OR_STALE]: unclear = 0, [STALE]: stale = 0, ...others } = counted;
  const ofFates = { lost, ...(unclear > 0 && { [LOST_OR_STALE]: unclear }), ...(stale > 0 && { [STALE]: stale }) };
  const counts = { ...totals, ...(promise === 'at-most-once' ? { missing: lost + unclear + stale } : ofFates), ...others };
  return judged({ checker: 'log', counts }, findings, { promise, among: DELIVERIES }, describe);
}

interface ReadAll {
  readonly row: number;
  readonly calledAt: number;
  readonly values: ReadonlySet<unknown>;
  readonly isEmpty: boolean;
}

class LogCheck {
  readonly #log: Log;
  readonly #store: OperationStore;
  readonly #note: Note;
  /** The records in the order of their offsets. */
  readonly #sorted: readonly LogRecord[];
  /** The rank of each record: the index in `#sorted` of the first record at its offset. */
  readonly #ranks: Int32Array;
  /**
   * Ranges of records that polls skipped ("gaps"), indexed by the rank at which they begin. `#gapEnds` has the end of the longest
   * gap that begins there, and `#gapPolls` has the poll that skipped this gap.
   */
  readonly #gapEnds: Int32Array;
  readonly #gapPolls: Int32Array;
  /** Number of records at the start of `#sorted` that were in the log before the load. */
  readonly #initial: number;
  readonly #lost = new Set<unknown>();

  constructor(log: Log, store: OperationStore, note: Note, mayHaveOlder: boolean) {
    this.#log = log;
    this.#store = store;
    this.#note = note;
    this.#sorted = byOffset(log.records);
    this.#ranks = new Int32Array(log.records.length);
    this.#gapEnds = new Int32Array(log.records.length);
    this.#gapPolls = new Int32Array(log.records.length);
    for (const [at, { number, offset }] of this.#sorted.entries()) {
      const before = this.#sorted[at - 1];
      this.#ranks[number] = before?.offset === offset ? (this.#ranks[before.number] as number) : at;
    }
    this.#initial = mayHaveOlder ? this.#countInitial() : 0;
  }

  /**
   * Counts the records before the first acknowledged one. Their values may equal later ones, if an earlier run wrote them. An
   * append that returned no offset is therefore taken to be the last record with its value.
   */
  #countInitial(): number {
    const lastOffsets = new Map(this.#sorted.map(({ value, offset }) => [value, offset]));
    const first = this.#sorted.find(({ offset, value }) => {
      const row = this.#log.appends.get(value);
      const append = row === undefined ? undefined : this.#store.at(row);
      return append?.outcome === 'ok' && (append.output ?? lastOffsets.get(value)) === offset;
    });
    return first === undefined ? this.#sorted.length : (this.#ranks[first.number] as number);
  }

  #isInitial({ number }: LogRecord): boolean {
    return (this.#ranks[number] as number) < this.#initial;
  }

  /** `isEmpty` says that the last `read-all` got nothing, although the log has had records. */
  run(judgeFinal: (value: unknown) => Fate): {
    readonly acknowledged: number;
    readonly unread: number;
    readonly isEmpty: boolean;
  } {
    for (let poll = 0; poll < this.#log.polls.length; poll++) this.#checkPoll(poll);
    const last = this.#lastReadAll();
    const counts = this.#checkLosses(last?.isEmpty === true ? undefined : last, judgeFinal);
    this.#checkRecords();
    return { ...counts, isEmpty: last?.isEmpty === true && counts.acknowledged + this.#sorted.length > 0 };
  }

  /** Checks that each offset has one value, that each value has one offset, and that no record is inserted before a known one. */
  #checkRecords(): void {
    const places = new Map<unknown, LogRecord>();
    for (const record of this.#log.records) {
      const { offset, value, rival, shownBy } = record;
      if (this.#isInitial(record)) continue;
      if (rival !== undefined)
        this.#note(
          'conflicting',
          () => [`offset ${offset} has both ${show(rival.value)} and ${show(value)}`, shownBy, rival.shownBy],
          this.#lost.has(value) || this.#lost.has(rival.value),
        );
      const other = places.get(value);
      if (other === undefined) places.set(value, record);
      else
        this.#note('duplicated', () => [
          `${show(value)} is at the offsets ${other.offset} and ${offset}`,
          shownBy,
          other.shownBy,
        ]);
    }
    /** Among the records at higher offsets, the one that was known first. */
    let earliest: LogRecord | undefined;
    let above = this.#sorted.length;
    for (let at = above - 1; at >= this.#initial; at--) {
      const { offset, value, shownBy, shownAt } = this.#sorted[at] as LogRecord;
      for (let next = this.#sorted[above - 1]; next !== undefined && next.offset !== offset; next = this.#sorted[--above - 1])
        if (next.shownAt < (earliest?.shownAt ?? Infinity)) earliest = next;
      const row = this.#log.appends.get(value);
      const append = row === undefined ? undefined : this.#store.at(row);
      const later = earliest;
      if (row === undefined || append === undefined) {
        this.#note('unexpected', () => [`${named(offset, value)} was never appended`, shownBy]);
      } else if (append.outcome === 'fail' || shownAt < append.calledAt) {
        const why = append.outcome === 'fail' ? 'although its append failed' : 'before it was appended';
        this.#note('unexpected', () => [`${named(offset, value)} was read ${why}`, shownBy, row]);
      } else if (later !== undefined && later.shownAt < append.calledAt) {
        this.#note(
          'reordered',
          () => [`${named(offset, value)} was appended after ${named(later.offset, later.value)}`, row, later.shownBy],
          this.#lost.has(value) || this.#lost.has(later.value),
        );
      }
    }
  }

  #recordsOf(poll: number): Int32Array {
    const { polled, ends } = this.#log;
    return polled.view().subarray(poll === 0 ? 0 : ends.at(poll - 1), ends.at(poll));
  }

  /** Checks that the offsets of a poll rise, and that it skips no record. */
  #checkPoll(poll: number): void {
    const numbers = this.#recordsOf(poll);
    if (numbers.length === 0) return;
    const row = this.#log.polls.at(poll);
    const after = this.#store.at(row).input as Offset | null;
    // Fast path: nearly every poll returns exactly the records that follow its offset.
    const first = this.#ranks[numbers[0] as number] as number;
    const isNext = (this.#sorted[first - 1]?.offset ?? null) === after;
    if (isNext && numbers.every((number, at) => this.#ranks[number] === first + at)) return;
    const start = after === null ? 0 : firstWhere(this.#sorted, ({ offset }) => isAfter(offset, after));
    /** The ranks that the poll has delivered. Created only for a poll whose offsets do not rise. */
    let seen: Set<number> | undefined;
    let highest = -1;
    for (const [at, number] of numbers.entries()) {
      const rank = this.#ranks[number] as number;
      if (rank < start || rank <= highest) {
        seen ??= new Set(numbers.subarray(0, at).map((each) => this.#ranks[each] as number));
        const { offset, value } = this.#log.records[number] as LogRecord;
        const last = this.#sorted[highest]?.offset;
        if (rank < start) this.#note('duplicated', () => [`${named(offset, value)} came in a poll after offset ${after}`, row]);
        else if (seen.has(rank)) this.#note('duplicated', () => [`${named(offset, value)} came twice in one poll`, row]);
        else this.#note('reordered', () => [`${named(offset, value)} came after offset ${last}`, row]);
      }
      seen?.add(rank);
      highest = Math.max(highest, rank);
    }
    let next = start;
    for (const rank of seen === undefined ? numbers.map((each) => this.#ranks[each] as number) : Int32Array.from(seen).sort()) {
      if (rank > next && rank > (this.#gapEnds[next] as number)) {
        this.#gapEnds[next] = rank;
        this.#gapPolls[next] = row;
      }
      if (rank < next) continue;
      for (next = rank + 1; this.#ranks[this.#sorted[next]?.number ?? -1] === rank;) next++;
    }
  }

  /** Finds lost values. A record that one poll skipped but another poll returned counts as skipped, not as lost. */
  #checkLosses(last: ReadAll | undefined, judgeFinal: (value: unknown) => Fate): { acknowledged: number; unread: number } {
    const { appends, polled } = this.#log;
    const read = this.#valuesOf(polled.view());
    const isGone = (value: unknown, knownAt: number) => last !== undefined && knownAt < last.calledAt && !last.values.has(value);
    const lost = this.#lost;
    const polledLater = this.#valuesPolledAfter(last);
    const lose = (value: unknown, explain: () => Case) => {
      if (lost.size < lost.add(value).size) this.#note(polledLater.has(value) ? STALE : judgeFinal(value), explain);
    };
    let gap = { end: 0, poll: -1 };
    for (const [at, { offset, value, shownBy, shownAt }] of this.#sorted.entries()) {
      if ((this.#gapEnds[at] as number) > gap.end) gap = { end: this.#gapEnds[at] as number, poll: this.#gapPolls[at] as number };
      if (at < this.#initial) continue;
      const { poll } = gap;
      if (isGone(value, shownAt))
        lose(value, () => [`${named(offset, value)} is not in the final read`, shownBy, last?.row ?? shownBy]);
      else if (at >= gap.end) continue;
      else if (read.has(value)) this.#note('skipped', () => [`a poll left out ${named(offset, value)}`, poll, shownBy]);
      else
        lose(value, () => [`a consumer read past the offset of ${named(offset, value)}, but no poll returned it`, shownBy, poll]);
    }
    const counts = { acknowledged: 0, unread: 0 };
    for (const [value, row] of appends) {
      const { outcome, returnedAt } = this.#store.at(row);
      if (outcome !== 'ok') continue;
      counts.acknowledged++;
      if (isGone(value, returnedAt)) lose(value, () => [`${show(value)} is not in the final read`, row, last?.row ?? row]);
      else if (!read.has(value) && !lost.has(value)) counts.unread++;
    }
    return counts;
  }

  /** Returns the values of the polls that began after `read` had returned. */
  #valuesPolledAfter(read: ReadAll | undefined): Set<unknown> {
    const values = new Set<unknown>();
    if (read === undefined) return values;
    const { polls } = this.#log;
    const { returnedAt } = this.#store.at(read.row);
    for (let poll = polls.length - 1; polls.at(poll) !== read.row; poll--) {
      if (this.#store.at(polls.at(poll)).calledAt < returnedAt) continue;
      for (const value of this.#valuesOf(this.#recordsOf(poll))) values.add(value);
    }
    return values;
  }

  #lastReadAll(): ReadAll | undefined {
    const { polls } = this.#log;
    const poll = polls.view().findLastIndex((row) => this.#store.at(row).f === 'read-all');
    if (poll < 0) return undefined;
    const [row, numbers] = [polls.at(poll), this.#recordsOf(poll)];
    return { row, calledAt: this.#store.at(row).calledAt, values: this.#valuesOf(numbers), isEmpty: numbers.length === 0 };
  }

  /** Returns the values of these records, without the records that were there before the load. */
  #valuesOf(numbers: Int32Array): Set<unknown> {
    const values = new Set<unknown>();
    for (const number of numbers) {
      const record = this.#log.records[number] as LogRecord;
      if (!this.#isInitial(record)) values.add(record.value);
    }
    return values;
  }
}

function byOffset(records: readonly LogRecord[]): LogRecord[] {
  if (records.every(({ offset }) => typeof offset === 'number'))
    return records.toSorted((a, b) => (a.offset as number) - (b.offset as number));
  const keys = records.map(({ offset }) => sortKeyOf(offset));
  const keyOf = ({ number }: LogRecord) => keys[number] as string;
  return records.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : Number(keyOf(a) > keyOf(b))));
}

/** Formats a record's value. `keyOf` has stored lists and objects as a NUL character followed by their JSON. */
function show(value: unknown): string {
  return describeValue(typeof value === 'string' && value.startsWith('\u0000') ? JSON.parse(value.slice(1)) : value);
}

function named(offset: Offset, value: unknown): string {
  return `${show(value)} at offset ${offset}`;
}

function describe({ f, input, output, outcome }: Operation): string {
  if (f === 'append') return `append ${describeValue(input)}${(output ?? null) === null ? '' : ` -> offset ${output as Offset}`}`;
  const asked = f === 'read-all' ? f : input === null ? 'poll from the beginning' : `poll after offset ${input as Offset}`;
  return outcome === 'ok' ? `${asked} -> ${plural(output as number, 'record')}` : asked;
}
