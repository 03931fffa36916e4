// Finds where a history begins. Programs may print banners and logs before it.

import { HistoryFormatError, mentionsHeader } from './event.ts';
import type { Line } from './lines.ts';
import { readLineBatches } from './lines.ts';
import { mentionsOperation } from './log-history.ts';
import { SkippedLines } from './skipped-lines.ts';
import type { HistorySource } from './source.ts';

export interface Beginning {
  /** The file's first lines that are not blank, without indentation. Empty if there are none. */
  readonly firstLines: readonly Line[];
  /** The first line with a header or an operation, if any. */
  readonly start: Line | undefined;
  /** The lines before `start`. */
  readonly before: SkippedLines;
  /** Whether any line up to `start` was written by the logger of Jepsen's etcd test. */
  readonly isEtcdLog: boolean;
}

/** Number of first lines that are kept: enough to see the first field of the first operation in an array. */
const FIRST_LINES = 4;
const MAX_LINES = 100_000;
const MAX_CHARACTERS = 16 * 1024 * 1024;

const ETCD_LOGGER = /^(INFO|WARN|ERROR|DEBUG)\s+jepsen\.\w+\s+-\s/;

/**
 * Finds the first header or operation.
 * @throws HistoryFormatError if too much text comes before it
 */
export async function beginningOf(source: HistorySource): Promise<Beginning> {
  const firstLines: Line[] = [];
  const before = new SkippedLines();
  let isEtcdLog = false;
  let characters = 0;
  for await (const batch of readLineBatches(source)) {
    for (const { text: indented, ...place } of batch) {
      const line = { ...place, text: indented.trimStart() };
      if (line.text !== '' && firstLines.length < FIRST_LINES) firstLines.push(line);
      isEtcdLog ||= ETCD_LOGGER.test(line.text);
      if (mentionsHeader(line.text) || mentionsOperation(line.text)) return { firstLines, start: line, before, isEtcdLog };
      // The size limit counts only earlier lines. A single very long line therefore reaches the reader of its format, which gives
      // a better message.
      if (line.number > MAX_LINES || characters > MAX_CHARACTERS) {
        const reason = 'the file is not a history: there is no header and no operation in its first 100,000 lines or 16 MiB';
        throw new HistoryFormatError(source.name, line.number, line.text, reason);
      }
      if (line.text !== '') before.add(line);
      characters += indented.length;
    }
  }
  return { firstLines, start: undefined, before, isEtcdLog };
}
