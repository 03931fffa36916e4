// Checks that all members hold the same data at the end, after they have had time to converge.
// A replica may be stale in a system that is linearizable for its clients, so these reads are compared only with each
// other.

import { formatDuration } from '../../../runtime/duration.ts';
import { sum } from '../../../runtime/sum.ts';
import type { HistoryEvent, HistoryModel } from '../../history/event.ts';
import { contentOf, elementsRead, REPLICA } from '../../history/replica-reads.ts';
import { showName } from '../../history/value.ts';
import type { MemberValues } from '../missing-writes.ts';
import { describeValue, keyOf } from '../models/model.ts';
import { HistoryStructureError, type Operation } from '../operation.ts';
import { lineOf } from '../output/operation-line.ts';
import { type CheckerVerdict, sampleOf } from '../verdict.ts';
import { conclude } from '../conclude.ts';

/** Describes how one member's data differs from that of most members. */
interface Difference {
  readonly read: HistoryEvent;
  readonly usual: readonly HistoryEvent[];
  readonly lacks: readonly unknown[];
  readonly extra: readonly unknown[];
}

const MAX_EXPLAINED = 10;

export class Replicas {
  readonly #model: HistoryModel;
  /** The last successful read of each member, by key. */
  readonly #answers = new Map<string | undefined, Map<string, HistoryEvent>>();
  /** Members whose last read failed. */
  readonly #failures = new Map<string, HistoryEvent>();
  #loadEndedNs = Number.NaN;

  constructor(model: HistoryModel) {
    this.#model = model;
  }

  /** @throws HistoryStructureError */
  add(event: HistoryEvent): void {
    const { process, node, key, type, index, timeNs } = event;
    if (process !== REPLICA) {
      if (event.final !== true) this.#loadEndedNs = timeNs;
      return;
    }
    if (node === undefined)
      throw new HistoryStructureError(index, `an event of the process "${REPLICA}" needs a member's name in its field "node"`);
    if (type === 'ok') this.#answers.set(key, (this.#answers.get(key) ?? new Map<string, HistoryEvent>()).set(node, event));
    else if (type !== 'invoke') this.#failures.set(node, event);
  }

  /** Returns the elements, or the one value, that each member held under a key. A log's records are [offset, value]. */
  readonly valuesOf: MemberValues = (key) =>
    [...(this.#answers.get(key)?.values() ?? [])].map(({ value }) => elementsRead(this.#model, value) ?? [value]);

  /**
   * Compares the members' final reads. Returns undefined if there was nothing to compare.
   * @param operations used to tell which missing elements were acknowledged; may be empty
   */
  verdict(operations: readonly Operation[]): CheckerVerdict | undefined {
    const objects = [...this.#answers.values()];
    const members = new Set(objects.flatMap((answers) => [...answers.keys()]));
    const silent = [...this.#failures.values()].filter(({ type }) => type === 'info');
    if (members.size < 2 && silent.length === 0) return undefined;
    const differences = objects.flatMap((answers) => this.#differencesIn([...answers.values()]));
    const counts = {
      members: members.size,
      differing: new Set(differences.map(({ read }) => read.node)).size,
      missing: sum(differences, ({ lacks }) => lacks.length),
      silent: silent.length,
      declined: this.#failures.size - silent.length,
    };
    const examined = { checker: 'replicas', counts };
    const unread = silent.map(({ node, error = 'no response' }) => `${node} could not be read (${error})`);
    const proof = differences.length > 0 ? this.#violation(differences, operations, unread) : undefined;
    const advice = 'if the replicas cannot be read one by one, give the workload compareMembers: false';
    const gap = unread.length > 0 && { unexamined: unread.length, reason: `${unread.join('; ')}; ${advice}` };
    return { ...examined, ...conclude(proof, [gap]) };
  }

  #differencesIn(reads: readonly HistoryEvent[]): Difference[] {
    const elements = (read: HistoryEvent | undefined) => elementsRead(this.#model, read?.value) ?? [];
    // Without a majority, the result with the most elements is the reference.
    const [usual = [], ...odd] = [...Map.groupBy(reads, ({ value }) => contentOf(this.#model, value)).values()].sort(
      (a, b) => b.length - a.length || elements(b[0]).length - elements(a[0]).length,
    );
    return odd.flat().map((read) => {
      const [own, theirs] = [elements(read), elements(usual[0])];
      return { read, usual, lacks: without(theirs, own), extra: without(own, theirs) };
    });
  }

  #violation(differences: readonly Difference[], operations: readonly Operation[], unread: readonly string[]) {
    const shown = differences.slice(0, MAX_EXPLAINED).map((difference) => {
      const writes = acknowledgedIn(difference, operations);
      return { writes, text: this.#describe(difference, writes.length) };
    });
    const afterMs = ((differences[0]?.read.timeNs ?? Number.NaN) - this.#loadEndedNs) / 1e6;
    const when = afterMs > 0 ? `${formatDuration(afterMs)} after the load, ` : '';
    const more = differences.length > 1 ? `; and ${differences.length - 1} more` : '';
    const explanation = shown.flatMap(({ text, writes }) => [
      text,
      ...writes.slice(0, 3).map((write) => `  ${lineOf(write, `${write.f} ${describeValue(write.input)}`)}`),
    ]);
    return {
      reason: `${when}${shown[0]?.text}${more}`,
      explanation: [...explanation, ...unread],
      culprit: shown[0]?.writes[0],
    };
  }

  #describe({ read, usual, lacks, extra }: Difference, acknowledged: number): string {
    const others = usual.map(({ node }) => node).join(' and ');
    const who = `${read.key === undefined ? '' : `on key ${showName(read.key)}, `}${read.node}`;
    const all = elementsRead(this.#model, usual[0]?.value);
    if (all === undefined || lacks.length + extra.length === 0)
      return `${who} has ${describeValue(read.value)} instead of the ${describeValue(usual[0]?.value)} of ${others}`;
    const promised = acknowledged > 0 ? `, ${acknowledged} of them acknowledged` : '';
    const parts = [
      ...(lacks.length > 0
        ? [`lacks ${lacks.length} of the ${all.length} elements of ${others}${promised} ${sampleOf(lacks)}`]
        : []),
      ...(extra.length > 0 ? [`has ${extra.length} more than ${others} ${sampleOf(extra)}`] : []),
    ];
    return `${who} ${parts.join(', and ')}`;
  }
}

/** Returns `elements` minus `others`, as multisets: each item of `others` removes one occurrence. */
function without(elements: readonly unknown[], others: readonly unknown[]): unknown[] {
  const left = new Map<unknown, number>();
  for (const other of others) left.set(keyOf(other), (left.get(keyOf(other)) ?? 0) + 1);
  return elements.filter((element) => {
    const times = left.get(keyOf(element)) ?? 0;
    left.set(keyOf(element), times - 1);
    return times <= 0;
  });
}

function acknowledgedIn({ read, lacks }: Difference, operations: readonly Operation[]): Operation[] {
  const missing = new Set(lacks.map(keyOf));
  return operations.filter(({ key, outcome, input }) => outcome === 'ok' && key === read.key && missing.has(keyOf(input)));
}
