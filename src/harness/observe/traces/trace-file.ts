// Stores traces as OpenTelemetry's file exporter does: OTLP in JSON, a line for each trace.

import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { errorMessage } from '../../../runtime/error-message.ts';
import { writeWhole } from '../../result/storage/whole-file.ts';
import type { AssembledTrace } from './assembly.ts';
import { OtlpError } from '../otlp/otlp-error.ts';
import { decodeJson } from '../otlp/encoding.ts';
import { encodeJson } from './otlp-json.ts';
import { spansOf } from './otlp-spans.ts';
import type { ReceivedSpan } from './received-span.ts';

export const TRACES_FILE = 'traces.jsonl';

/** Limit for the length of a line. */
const MAX_LINE = 32 * 2 ** 20;

/** Writes the complete file, or nothing. */
export async function writeTraces(path: string, traces: readonly AssembledTrace[]): Promise<void> {
  await writeWhole(path, async (file) => {
    // Use `appendFile`: unlike `write`, it fails if the disk accepts only a part of the data.
    for (const { spans } of traces) if (spans.length > 0) await file.appendFile(`${encodeJson(spans)}\n`);
  });
}

/** Returns the spans by trace id. Rejects with an OtlpError that names the line, or with a file error. */
export async function readTraces(path: string): Promise<Map<string, ReceivedSpan[]>> {
  const lines: ReceivedSpan[][] = [];
  let number = 0;
  for await (const line of createInterface({ input: createReadStream(path, 'utf8'), crlfDelay: Infinity })) {
    number++;
    if (line.trim() !== '') lines.push(spansOfLine(line, `${path}:${number}`));
  }
  return Map.groupBy(lines.flat(), ({ traceId }) => traceId);
}

function spansOfLine(line: string, place: string): ReceivedSpan[] {
  try {
    if (line.length > MAX_LINE) throw new OtlpError(`the line has ${line.length} characters, and the limit is ${MAX_LINE}`);
    return spansOf(decodeJson(line));
  } catch (error) {
    throw new OtlpError(`${place}: ${errorMessage(error)}`, { cause: error });
  }
}
