// Merges histories that were written at the same time.

import type { HistoryEvent } from './event.ts';
import { readHistory, readHistoryHeader } from './reader.ts';
import { HistoryWriter } from './writer.ts';

/**
 * Writes the events of all parts into one new file, ordered by time, in constant memory. At the same instant, invocations come
 * first, so that the operations count as concurrent. The events of one part keep their order.
 *
 * This is sound although clocks agree only to a microsecond. An invocation is timed before anything is sent, and a completion
 * after the response arrives. So an operation takes effect well inside its two times, and two operations that do not overlap here
 * took effect in this order.
 *
 * @param parts at least one, with the same model and seed; the header is that of the first
 * @param errorsNs largest error of each part's clock, in nanoseconds. Operations that are closer together than this error count
 * as concurrent. Default: 0
 * @throws HistoryFormatError for a malformed part; HistoryWriteError when the file cannot be written
 */
export async function mergeHistories(parts: readonly string[], into: string, errorsNs: readonly number[] = []): Promise<void> {
  const header = await readHistoryHeader(parts[0] as string);
  const writer = await HistoryWriter.open(into, header);
  const histories = parts.map((path, at) => widened(readHistory(path), errorsNs[at] ?? 0));
  try {
    const readers = await Promise.all(histories.map(async (events) => ({ events, next: await events.next() })));
    for (;;) {
      let first: (typeof readers)[number] | undefined;
      for (const reader of readers)
        if (
          reader.next.done !== true &&
          (first === undefined || comesBefore(reader.next.value, first.next.value as HistoryEvent))
        )
          first = reader;
      if (first === undefined) break;
      const { index: _, ...event } = first.next.value as HistoryEvent;
      if (!writer.append(event)) await writer.drained();
      first.next = await first.events.next();
    }
  } finally {
    await Promise.all(histories.map((events) => events.return(undefined)));
    await writer.close();
  }
}

/**
 * Step between the process numbers of one client. A client gets extra numbers (lanes) when its operations overlap after `widened`
 * has lengthened them.
 */
const LANE = 2 ** 40;

/**
 * Makes operations begin earlier and end later by `errorNs`. The operations of one client may then overlap, so each client gets
 * as many processes as it needs.
 */
async function* widened(events: AsyncGenerator<HistoryEvent, void>, errorNs: number): AsyncGenerator<HistoryEvent, void> {
  if (errorNs === 0) return yield* events;
  const ends: HistoryEvent[] = [];
  const lanes = new Lanes();
  for await (const event of events) {
    for (let [end] = ends; end !== undefined && end.timeNs < event.timeNs - errorNs; [end] = ends)
      yield lanes.end(ends.shift() as HistoryEvent);
    if (event.type === 'invoke') yield lanes.begin({ ...event, timeNs: Math.max(0, event.timeNs - errorNs) });
    else ends.push({ ...event, timeNs: event.timeNs + errorNs });
  }
  for (const end of ends) yield lanes.end(end);
}

class Lanes {
  /** For each client, the lanes (extra process numbers) of its current operations, oldest first, and its free lanes. */
  readonly #clients = new Map<HistoryEvent['process'], { readonly taken: number[]; readonly free: number[]; count: number }>();

  begin(event: HistoryEvent): HistoryEvent {
    const client = this.#clients.getOrInsert(event.process, { taken: [], free: [], count: 0 });
    const lane = client.free.pop() ?? client.count++;
    client.taken.push(lane);
    return inLane(event, lane);
  }

  end(event: HistoryEvent): HistoryEvent {
    const client = this.#clients.get(event.process);
    const lane = client?.taken.shift() ?? 0;
    // Do not reuse the lane after an `info`. That operation may still take effect, so its process must do nothing more.
    if (event.type !== 'info') client?.free.push(lane);
    return inLane(event, lane);
  }
}

function inLane(event: HistoryEvent, lane: number): HistoryEvent {
  return typeof event.process === 'number' ? { ...event, process: event.process + lane * LANE } : event;
}

function comesBefore(a: HistoryEvent, b: HistoryEvent): boolean {
  if (a.timeNs !== b.timeNs) return a.timeNs < b.timeNs;
  return a.type === 'invoke' && b.type !== 'invoke';
}
