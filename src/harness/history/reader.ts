// Reads Windtunnel's own history format: a header, then one event per line.

import type { HistoryEvent, HistoryHeader } from './event.ts';
import { HISTORY_MODELS, HistoryFormatError, whyNotAnEvent } from './event.ts';
import type { Line } from './lines.ts';
import { readLineBatches } from './lines.ts';
import { NestingError, parseJson } from './json.ts';
import { CONSISTENCY_NAMES, consistencyNamed } from './promises.ts';
import type { HistorySource } from './source.ts';

/**
 * Reads the header.
 * @param headerLine number of the header's line. Earlier lines are skipped
 * @throws HistoryFormatError when that line is not a header
 */
export async function readHistoryHeader(source: string | HistorySource, headerLine = 1): Promise<HistoryHeader> {
  const path = typeof source === 'string' ? source : source.name;
  for await (const batch of readLineBatches(source)) {
    const line = batch.find(({ number }) => number === headerLine);
    if (line !== undefined) return headerOf(path, line);
  }
  throw new HistoryFormatError(path, 1, '', 'the file is empty; a history begins with a header');
}

/** Streams the events in order. @throws HistoryFormatError at the first malformed line */
export async function* readHistory(path: string): AsyncGenerator<HistoryEvent> {
  for await (const batch of readHistoryBatches(path)) yield* batch;
}

/**
 * Yields events in batches, because a generator step costs as much as reading a line.
 * @param headerLine see readHistoryHeader
 */
export async function* readHistoryBatches(
  source: string | HistorySource,
  headerLine = 1,
): AsyncGenerator<readonly HistoryEvent[]> {
  const path = typeof source === 'string' ? source : source.name;
  let begun = false;
  let expected = 0;
  for await (const batch of readLineBatches(source, true)) {
    const events: HistoryEvent[] = [];
    let damage: unknown;
    for (const line of batch) {
      if (line.number < headerLine) continue;
      try {
        if (!begun) headerOf(path, line);
        else if (line.text.trim() !== '') events.push(eventOf(path, line, expected++));
        begun = true;
      } catch (error) {
        damage = error;
        break;
      }
    }
    if (events.length > 0) yield events;
    if (damage !== undefined) throw damage;
  }
  if (!begun) throw new HistoryFormatError(path, 1, '', 'the file is empty; a history begins with a header');
}

function eventOf(path: string, line: Line, expected: number): HistoryEvent {
  const value = parse(path, line);
  const reason = whyNotAnEvent(value);
  if (reason !== undefined) throw new HistoryFormatError(path, line.number, line.text, reason);
  const event = value as { -readonly [field in keyof HistoryEvent]: HistoryEvent[field] };
  event.index ??= expected;
  event.timeNs ??= Number.NaN;
  // Refuse a gap in the indexes. It means that lines were lost, and a lost write would look like a bug of the system under test.
  if (event.index !== expected)
    throw new HistoryFormatError(
      path,
      line.number,
      line.text,
      `the event must have index ${expected}; lines may be missing or repeated`,
    );
  return event;
}

function headerOf(path: string, line: Line): HistoryHeader {
  const refuse = (reason: string) => new HistoryFormatError(path, line.number, line.text, reason);
  // Trim the start, which also removes a byte-order mark that follows a banner.
  const value = parse(path, { ...line, text: line.text.trimStart() });
  if (typeof value !== 'object' || value === null) throw refuse('a history must begin with a header object');
  const header = value as Partial<Record<'windtunnel' | 'version' | 'model' | 'seed' | 'initial' | 'consistency', unknown>>;
  if (header.windtunnel !== 'history') throw refuse('a history must begin with { "windtunnel": "history", ... }');
  if (header.version !== 1)
    throw refuse("the header's version is not supported: this Windtunnel reads version 1 of the history format");
  const model = HISTORY_MODELS.find((known) => known === header.model);
  if (model === undefined) throw refuse(`model must be one of ${HISTORY_MODELS.join(', ')}`);
  const promised = CONSISTENCY_NAMES.find((known) => known === header.consistency);
  if (promised === undefined && header.consistency !== undefined)
    throw refuse(`consistency must be one of ${CONSISTENCY_NAMES.join(', ')}`);
  return {
    model,
    ...(promised !== undefined && { consistency: consistencyNamed(promised) }),
    ...(typeof header.seed === 'number' ? { seed: header.seed } : {}),
    ...(header.initial === undefined ? {} : { initial: header.initial }),
  };
}

function parse(path: string, line: Line): unknown {
  try {
    return parseJson(line.text);
  } catch (error) {
    const damage = line.terminated ? 'not JSON' : 'the last line is cut off';
    throw new HistoryFormatError(path, line.number, line.text, error instanceof NestingError ? error.message : damage);
  }
}
