// Decides a versioned register by its versions, which give the order of the answered operations. The general search would try
// each unanswered change at each version that nobody was told of.

import type { Operation } from '../operation.ts';
import { layOut } from '../linearizability/timeline.ts';
import { findZoneConflict } from '../linearizability/zones.ts';
import { type Conflict, type Deciding, ILLEGAL, keyOf, type Model } from './model.ts';
import { registerModel } from './register.ts';

/** The facts from which a versioned register is decided. */
export interface VersionedRegister {
  readonly model: Model;
  readonly initial: { readonly version: number | null; readonly value: unknown };
  /** Returns the version that the register had just before the operation, or null if unknown. */
  readonly foundVersion: (operation: Operation) => number | null;
}

/** An answered operation, and the version that it found. */
interface Placed {
  readonly operation: Operation;
  readonly found: number;
}

const valueIn = (pair: unknown): unknown => (pair as readonly unknown[] | null)?.[1] ?? null;
const isRead = ({ f }: Operation): boolean => f === 'read';

/** Returns the key of the value that an operation needs, or undefined for a write. */
function neededBy(operation: Operation): unknown {
  if (operation.f === 'write') return undefined;
  return keyOf(isRead(operation) ? valueIn(operation.output) : ((valueIn(operation.input) as unknown[])[0] ?? null));
}

function writtenBy({ f, input }: Operation): unknown {
  return keyOf(f === 'write' ? valueIn(input) : valueIn(valueIn(input)));
}

export function* decideVersions(
  register: VersionedRegister,
  required: readonly Operation[],
  optional: readonly Operation[],
): Deciding {
  const placed = required.flatMap((operation): Placed[] => {
    const found = register.foundVersion(operation);
    return found === null ? [] : [{ operation, found }];
  });
  // The reads of a version precede the change that ends it.
  placed.sort((a, b) => a.found - b.found || Number(isRead(b.operation)) - Number(isRead(a.operation)));
  const order = placed.length === required.length ? completeOrder(register, placed, optional) : undefined;
  yield required.length;
  if (order !== undefined && isLegal(register.model, order)) return 'found';
  return findVersionConflict(placed) ?? findValueConflict(register, required, optional) ?? 'gave up';
}

/** Guesses which unanswered change made each version that no answered one made. Undefined if there are too few. */
function completeOrder(
  { initial }: VersionedRegister,
  placed: readonly Placed[],
  optional: readonly Operation[],
): Operation[] | undefined {
  const unused = new Set(optional);
  const writers = Map.groupBy(optional, writtenBy);
  const byVersion = Map.groupBy(placed, ({ found }) => found);
  /** The unanswered change that ended a version, where the value of the next version shows it. */
  const shown = new Map<number, Operation>();
  const isEnded = (version: number): boolean => byVersion.get(version)?.some(({ operation }) => !isRead(operation)) === true;
  const first = initial.version ?? placed[0]?.found ?? 0;
  for (const { operation, found } of placed) {
    let needed = neededBy(operation);
    for (
      let version = found - 1;
      needed !== undefined && version >= first && !isEnded(version) && !shown.has(version);
      version--
    ) {
      const writer = writers.get(needed)?.find((each) => unused.has(each));
      if (writer === undefined) return undefined;
      unused.delete(writer);
      shown.set(version, writer);
      needed = neededBy(writer);
    }
  }
  const order: Operation[] = [];
  let version = first;
  let value = keyOf(initial.value);
  for (const { operation, found } of placed) {
    for (; version < found; version++) {
      const isPossible = (each: Operation): boolean => each.f === 'write' || neededBy(each) === value;
      const change = shown.get(version) ?? [...unused].find(isPossible);
      if (change === undefined) return undefined;
      unused.delete(change);
      order.push(change);
      value = writtenBy(change);
    }
    order.push(operation);
    if (isRead(operation)) continue;
    version++;
    value = writtenBy(operation);
  }
  return order;
}

/** Whether real time and the model allow this order. */
function isLegal(model: Model, order: readonly Operation[]): boolean {
  const machine = model.compile(order);
  let state = machine.initial;
  let latestCall = -1;
  for (const [at, { calledAt, returnedAt }] of order.entries()) {
    state = machine.step(state, at);
    if (state === ILLEGAL || returnedAt < latestCall) return false;
    latestCall = Math.max(latestCall, calledAt);
  }
  return true;
}

/** Finds two operations that disagree about a version, or whose versions contradict real time. */
function findVersionConflict(placed: readonly Placed[]): Conflict | undefined {
  const conflict = (note: string, ...pair: [Operation, Operation]): Conflict => {
    const stuck = pair[0].returnedAt > pair[1].returnedAt ? pair[0] : pair[1];
    return { note, required: pair, optional: [], stuck };
  };
  const values = new Map<number, { readonly value: unknown; readonly shownBy: Operation }>();
  let previous: Placed | undefined;
  let latest: Operation | undefined;
  for (const each of placed) {
    const { operation, found } = each;
    if (previous?.found === found && !isRead(previous.operation))
      return conflict(`both made version ${found + 1}`, previous.operation, operation);
    if (latest !== undefined && operation.returnedAt < latest.calledAt) return conflict('the version fell', operation, latest);
    const needed = neededBy(operation);
    const known = values.get(found);
    if (needed !== undefined && known !== undefined && known.value !== needed)
      return conflict(`they disagree about the value of version ${found}`, known.shownBy, operation);
    if (needed !== undefined) values.set(found, known ?? { value: needed, shownBy: operation });
    if (!isRead(operation)) values.set(found + 1, { value: writtenBy(operation), shownBy: operation });
    if (operation.calledAt > (latest?.calledAt ?? -1)) latest = operation;
    previous = each;
  }
  return undefined;
}

/** Finds a conflict in the values alone, as those of a plain register. */
function findValueConflict(
  { initial }: VersionedRegister,
  required: readonly Operation[],
  optional: readonly Operation[],
): Conflict | undefined {
  const originals = new Map<Operation, Operation>();
  const withoutVersion = (operation: Operation): Operation => {
    const plain = { ...operation, input: valueIn(operation.input), output: valueIn(operation.output) };
    originals.set(plain, operation);
    return plain;
  };
  const model = registerModel({ initial: initial.value });
  const conflict = findZoneConflict(layOut(model, required.map(withoutVersion), optional.map(withoutVersion)));
  if (conflict === undefined) return undefined;
  const restore = (plain: Operation): Operation => originals.get(plain) as Operation;
  const { note, stuck } = conflict;
  return { note, required: conflict.required.map(restore), optional: conflict.optional.map(restore), stuck: restore(stuck) };
}
