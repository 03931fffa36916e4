// Checks before a run that traces reach their destination. Afterwards is too late.

import { MissingPackageError } from '../runtime/optional-package.ts';
import { exportSpans } from './readable-span.ts';
import { createExporter, shownDestination, type TraceDestination, TraceDestinationError } from './trace-destination.ts';

/** Enough for OpenTelemetry's exporter to try twice. */
const TIMEOUT_MS = 1_500;

/**
 * Sends a message without spans.
 * @throws TraceDestinationError if nobody accepts it, with the reason and advice. UDP reveals this
 *   only for the local machine.
 */
export async function checkDestination(destination: TraceDestination): Promise<void> {
  const problem = await problemOf(destination);
  if (problem === undefined) return;
  throw new TraceDestinationError(
    `no traces can be sent to ${shownDestination(destination)}: ${problem}${adviceFor(destination)}; --traces off runs without tracing`,
  );
}

async function problemOf(destination: TraceDestination): Promise<string | undefined> {
  try {
    const exporter = await createExporter(destination, TIMEOUT_MS);
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => exporter.shutdown());
    await exportSpans(exporter, []);
    return undefined;
  } catch (error) {
    if (error instanceof MissingPackageError) throw error;
    return reasonOf(error);
  }
}

function reasonOf(error: unknown): string {
  const { message, cause } = error instanceof Error ? error : new Error(String(error));
  return cause instanceof Error ? cause.message || message : message;
}

function adviceFor(destination: TraceDestination): string {
  switch (destination.kind) {
    case 'otlp':
      return new URL(destination.url).port === '4317'
        ? '; port 4317 is for OTLP over gRPC: use the port for OTLP over HTTP, usually 4318'
        : '; collectors take OTLP over HTTP on port 4318 (4317 is for gRPC): is one running there?';
    case 'jaeger':
      return '; Jaeger takes Thrift over HTTP on port 14268, and OTLP on 4318 (otlp=URL): is it running there?';
    case 'jaeger-udp':
      return '; Jaeger takes Thrift over UDP on port 6832, and OTLP on 4318 (otlp=URL): is it running there?';
    case 'file':
      return '';
  }
}
