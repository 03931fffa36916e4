// The deprecated `node --trace-receiver`: a line `{"want": [TRACE_ID, ...], "answer": true}` on
// standard input sends the spans of those traces to an OTLP receiver.

import { jsonObjectIn } from '../../runtime/attempt.ts';
import type { ResourceAttributes } from '../../telemetry/readable-span.ts';
import { type ExportCounts, SpanExport } from '../../telemetry/span-export.ts';
import { createExporter } from '../../telemetry/trace-destination.ts';
import type { Tracing } from '../../telemetry/tracing.ts';

/** Number of requested trace ids to remember, so that their spans are also sent if they end later. */
const MAX_WANTED = 16_384;

export interface TraceReceiver {
  /** Sends the spans of these traces. Resolves when all spans that exist so far are sent or dropped. */
  send(traceIds: readonly string[]): Promise<void>;
  close(timeoutMs: number): Promise<ExportCounts>;
}

export async function openTraceReceiver(
  url: string,
  tracing: Pick<Tracing, 'take'>,
  resource: ResourceAttributes,
): Promise<TraceReceiver> {
  const spans = new SpanExport({ exporter: await createExporter({ kind: 'otlp', url }), resource });
  let wanted: readonly string[] = [];
  const collect = () => {
    for (const part of tracing.take(wanted)) spans.add(part);
  };
  return {
    send(traceIds) {
      wanted = [...wanted, ...traceIds];
      collect();
      wanted = wanted.slice(-MAX_WANTED);
      return spans.flush();
    },
    async close(timeoutMs) {
      collect();
      await spans.close(timeoutMs);
      return spans.counts;
    },
  };
}

/** Parses a `{"want": ...}` line into trace ids and whether to acknowledge it. Returns undefined for other lines. */
export function wantedTraces(line: string): { readonly want: readonly string[]; readonly answer: boolean } | undefined {
  if (!line.startsWith('{"want":')) return undefined;
  const { want, answer } = jsonObjectIn(line) ?? {};
  return Array.isArray(want) ? { want: want.filter((id) => typeof id === 'string'), answer: answer === true } : undefined;
}
