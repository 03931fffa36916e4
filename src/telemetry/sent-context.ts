// Decides which trace context a load sends to a service. OpenTelemetry's default sampler obeys the
// flag in `traceparent`, so a request that says "not sampled" switches the service's tracing off.

import { type BinaryTraceparent, fromBinary } from './binary-traceparent.ts';
import { formatTraceparent, type TraceParent } from './trace-context.ts';

/**
 * - 'as sampled': the flag of head sampling. For our own nodes, which record every request anyway.
 * - 'always sampled': the service records every request, because any may turn out to be slow.
 * - 'none': no header. The service decides by itself, as it does for any other client.
 */
export type SentContext = 'as sampled' | 'always sampled' | 'none';

let sent: SentContext = 'as sampled';

/** Applies to all loads of this thread. */
export function sendContext(choice: SentContext): void {
  sent = choice;
}

/** The flag to send for a trace. Undefined: send no header. */
export function sentFlagOf(isSampled: boolean): boolean | undefined {
  return sent === 'none' ? undefined : isSampled || sent === 'always sampled';
}

/** The header for a request to a service. Undefined: send none. */
export function sentTraceparent(context: TraceParent | BinaryTraceparent | undefined): string | undefined {
  if (context === undefined || sent === 'none') return undefined;
  const parent = 'traceId' in context ? context : fromBinary(context);
  const { traceId, spanId, random } = parent;
  const sampled = sentFlagOf(parent.sampled);
  return sampled === undefined ? undefined : formatTraceparent({ traceId, spanId, sampled, random });
}
