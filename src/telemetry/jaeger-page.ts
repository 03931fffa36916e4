// Finds the page on which Jaeger shows a trace.

import type { TraceDestination } from './trace-destination.ts';

export const JAEGER_PAGE_PORT = 16_686;
const TIMEOUT_MS = 1_000;

/**
 * Returns the URL of a trace's page, with {traceId} for the id. Undefined if no Jaeger answers on
 * the usual port of the destination's host.
 */
export async function findJaegerPage(destination: TraceDestination): Promise<string | undefined> {
  if (destination.kind === 'file') return undefined;
  const host = destination.kind === 'jaeger-udp' ? destination.host : new URL(destination.url).hostname;
  const origin = `http://${host}:${JAEGER_PAGE_PORT}`;
  try {
    const response = await fetch(`${origin}/api/services`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const answer = (await response.json()) as { readonly data?: unknown } | null;
    // Do not demand services: there may be none yet.
    return response.ok && answer?.data !== undefined ? `${origin}/trace/{traceId}` : undefined;
  } catch {
    return undefined;
  }
}
