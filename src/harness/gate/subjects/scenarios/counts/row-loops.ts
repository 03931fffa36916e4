// Finds a new loop that is too short for the usual limits. A test's lists have two or three rows, but if a route makes a call once
// for each row of a query, in lists of different lengths, it will do so at any size.

import { largestOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted } from '../../../../observe/calls/call.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import type { CountedRoute } from './counted-routes.ts';
import { blameRepeats, nameRepeats } from './repeated-calls.ts';
import type { RouteCounter } from './route-counter.ts';

/** The calls of one request, by `callKey`. */
type CallsByKey = ReadonlyMap<string, readonly Call[]>;

interface RowLoop {
  /** The query whose rows the loop goes through. */
  readonly list: Call;
  readonly repeated: Call;
  /** Returns how often a request makes the repeated call, if the list has so many rows. */
  readonly countAt: (rows: number) => number;
}

/** With fewer rows, a call for each row looks like a call under a condition. */
const MIN_ROWS = 2;

export function findRowLoopCounters(route: CountedRoute): RouteCounter[] {
  return listRowLoops(route.head.requests.map(groupCalls)).map((loop) => ({
    quantity: nameRepeats(loop.repeated),
    defaultLimit: (count) => count,
    count({ base, head }) {
      const inBase = base.requests.map(groupCalls);
      const inHead = head.requests.map(groupCalls);
      const findLongest = (requests: readonly CallsByKey[]) =>
        largestOf(requests.map((calls) => countCalls(calls, loop.repeated)));
      const after = findLongest(inHead);
      const before = isNew(loop, inBase, inHead) ? findLongest(inBase) : after;
      // All requests together are the evidence, so each stands for the longest loop.
      return { before: inBase.map(() => before), after: inHead.map(() => after) };
    },
    explain: ({ base, head }) => ({
      causes: [blameRepeats(loop.repeated, base, head)],
      note: 'it is repeated for each row of an earlier query',
    }),
  }));
}

function listRowLoops(requests: readonly CallsByKey[]): RowLoop[] {
  const named = new Map(requests.flatMap((calls) => [...calls]));
  const examples = [...named.values()].flatMap((calls) => calls.slice(0, 1));
  const lists = examples.filter((list) => requests.some((calls) => countRows(calls, list) >= MIN_ROWS));
  const loops: RowLoop[] = [];
  for (const repeated of examples) {
    if (!requests.some((calls) => countCalls(calls, repeated) >= MIN_ROWS)) continue;
    const loop = lists.map((list) => fitLoop(requests, list, repeated)).find((each) => each !== undefined);
    if (loop !== undefined) loops.push(loop);
  }
  return loops;
}

/** Returns undefined unless each further row of the list brings the same number of further calls, in every request. */
function fitLoop(requests: readonly CallsByKey[], list: Call, repeated: Call): RowLoop | undefined {
  const withList = requests.filter((calls) => countCalls(calls, list) > 0);
  const byRows = withList.toSorted((a, b) => countRows(a, list) - countRows(b, list));
  const shortest = byRows[0];
  const longest = byRows.at(-1);
  if (shortest === undefined || longest === undefined) return undefined;
  // A query that is itself sent more often for more rows is a part of some loop, and not its list.
  if (countCalls(shortest, list) !== countCalls(longest, list)) return undefined;
  if (!isSentBefore(longest, list, repeated)) return undefined;
  const perRow =
    (countCalls(longest, repeated) - countCalls(shortest, repeated)) / (countRows(longest, list) - countRows(shortest, list));
  if (!Number.isInteger(perRow) || perRow < 1) return undefined;
  const countAt = (rows: number): number => countCalls(shortest, repeated) + perRow * (rows - countRows(shortest, list));
  const fits = withList.every((calls) => countCalls(calls, repeated) === countAt(countRows(calls, list)));
  return fits ? { list, repeated, countAt } : undefined;
}

/** Whether BASE shows that it has no such loop. Its lists may have been shorter, and its loop may have had another text. */
function isNew({ list, repeated, countAt }: RowLoop, inBase: readonly CallsByKey[], inHead: readonly CallsByKey[]): boolean {
  const keysOfHead = new Set(inHead.flatMap((calls) => [...calls.keys()]));
  const countReplaced = (calls: CallsByKey): number =>
    largestOf([...calls].map(([key, own]) => (keysOfHead.has(key) ? 0 : own.length)));
  if (inBase.some((calls) => countReplaced(calls) >= MIN_ROWS)) return false;
  const withList = inBase.filter((calls) => countCalls(calls, list) > 0);
  if (withList.length === 0) {
    // The list's own query has changed, as when a join is taken apart.
    return inBase.some((calls) => countReplaced(calls) > 0) && inBase.every((calls) => countCalls(calls, repeated) < MIN_ROWS);
  }
  const withRows = withList.filter((calls) => countRows(calls, list) >= MIN_ROWS);
  return withRows.length > 0 && withRows.every((calls) => countCalls(calls, repeated) < countAt(countRows(calls, list)));
}

function groupCalls({ calls }: SingleRequest): CallsByKey {
  return Map.groupBy(calls.filter(isCounted), callKey);
}

function countCalls(calls: CallsByKey, example: Call): number {
  return calls.get(callKey(example))?.length ?? 0;
}

function countRows(calls: CallsByKey, example: Call): number {
  return sum(calls.get(callKey(example)) ?? [], ({ rows = 0 }) => rows);
}

function isSentBefore(calls: CallsByKey, list: Call, repeated: Call): boolean {
  const first = calls.get(callKey(list))?.[0];
  const last = calls.get(callKey(repeated))?.at(-1);
  return first !== undefined && last !== undefined && first.toMs <= last.fromMs;
}
