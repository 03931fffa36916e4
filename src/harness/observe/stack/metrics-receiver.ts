// Finds where a Prometheus or collector takes metrics, and sends them there as OTLP over HTTP.

import { OTLPExporterBase } from '@opentelemetry/otlp-exporter-base';
import { convertLegacyHttpOptions, createOtlpHttpExportDelegate } from '@opentelemetry/otlp-exporter-base/node-http';
import { ProtobufMetricsSerializer } from '@opentelemetry/otlp-transformer';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { excerpt } from '../../../runtime/plain-text.ts';
import { webPageError } from '../../../telemetry/web-page.ts';
import { encodeMetrics, type TargetSnapshot } from './otlp-metrics.ts';

const OTLP_PATH = '/v1/metrics';
/** Path prefix of Prometheus's OTLP endpoints. */
export const PROMETHEUS_OTLP = '/api/v1/otlp';
/** Timeout of one push. It is long enough for OpenTelemetry's exporter to try twice. */
const TIMEOUT_MS = 3_000;
const LONGEST_REASON = 300;

export class MetricsReceiverError extends ExpectedError {
  override readonly name = 'MetricsReceiverError';
}

export interface MetricsReceiver {
  /** The address without its credentials, for messages. */
  readonly shown: string;
  /** Sends the metrics. Resolves with the reason if the receiver did not accept all of them. Never rejects. */
  send(metrics: TargetSnapshot): Promise<string | undefined>;
}

/**
 * Sends an empty message to the address, so that a wrong address is noticed before the run.
 * @param address of a collector or a Prometheus, with or without the path
 * @throws MetricsReceiverError
 */
export async function findMetricsReceiver(address: string): Promise<MetricsReceiver> {
  const nothing = { target: { job: 'windtunnel', instance: '' }, families: [], labels: {}, sinceMs: 0, atMs: 0 };
  const problems = new Set<string>();
  for (const url of urlsAt(address)) {
    const receiver = receiverAt(url);
    const problem = await receiver.send(nothing);
    if (problem === undefined) return receiver;
    problems.add(problem);
  }
  throw new MetricsReceiverError(
    `no metrics can be pushed to ${shownUrl(address)}: ${[...problems].join('; ')}. Prometheus 3 takes them if it is started with --web.enable-otlp-receiver, and a collector on its port for OTLP over HTTP, usually 4318`,
  );
}

function urlsAt(address: string): URL[] {
  const url = new URL(address);
  const base = url.pathname.replace(/\/$/, '');
  const paths = base.endsWith(OTLP_PATH) ? [base] : [`${base}${OTLP_PATH}`, `${base}${PROMETHEUS_OTLP}${OTLP_PATH}`];
  return paths.map((pathname) => Object.assign(new URL(url), { pathname }));
}

/** Creates a sender for one URL. OpenTelemetry's exporter reads headers and certificates from OTEL_EXPORTER_OTLP_* itself. */
function receiverAt(url: URL): MetricsReceiver {
  // The exporter treats every status 200 as a success, so a refusal in the body is noted here. One variable is enough for
  // concurrent pushes, because the exporter reads a response and calls back in one synchronous step.
  let refusal: string | undefined;
  const deserializeResponse = (answer: Uint8Array): object => {
    refusal = refusalIn(answer);
    return {};
  };
  const options = { url: url.href, timeoutMillis: TIMEOUT_MS, concurrencyLimit: Infinity };
  const exporter = new OTLPExporterBase(
    createOtlpHttpExportDelegate<TargetSnapshot, object>(
      convertLegacyHttpOptions(options, 'METRICS', 'v1/metrics', { 'Content-Type': 'application/x-protobuf' }),
      { serializeRequest: encodeMetrics, deserializeResponse },
      'otlp_http_metric_exporter',
      { name: 'metric_data_point', countItems: () => 0 },
      undefined,
    ),
  );
  return {
    shown: shownUrl(url.href),
    send: (metrics) =>
      new Promise((resolve) => {
        exporter.export(metrics, ({ error }) => {
          const problem = error === undefined ? refusal : reasonOf(error);
          refusal = undefined;
          resolve(problem && excerpt(problem, LONGEST_REASON));
        });
      }),
  };
}

/**
 * Returns the refusal in a response, if any. May throw if the response has another format. The exporter then trusts the status.
 */
export function refusalIn(answer: Uint8Array): string | undefined {
  const wrongServer = webPageError(new TextDecoder().decode(answer));
  if (wrongServer !== undefined) return wrongServer.message;
  const { rejectedDataPoints = 0, errorMessage: why } =
    ProtobufMetricsSerializer.deserializeResponse(answer).partialSuccess ?? {};
  return rejectedDataPoints > 0 ? `the receiver rejected ${rejectedDataPoints} points${why ? `: ${why}` : ''}` : undefined;
}

/** Describes a failed push. Includes the first line of the response body, which often says what is wrong. */
function reasonOf(error: Error & { readonly data?: unknown }): string {
  const [said = ''] = typeof error.data === 'string' ? error.data.trim().split('\n') : [];
  const isText = said !== '' && !/^<|\p{Cc}/u.test(said);
  return `${errorMessage(error) || 'no connection'}${isText ? ` (${said})` : ''}`;
}
