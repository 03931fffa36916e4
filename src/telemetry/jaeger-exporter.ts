// Sends spans in Jaeger's Thrift format, with OpenTelemetry's exporter for it. This file adds what that exporter lacks: several
// resources, a time limit, and an error if the port has no listener.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { type ExporterConfig, JaegerExporter } from '@opentelemetry/exporter-jaeger';
import { sleep, systemClock } from '../runtime/clock.ts';
import { shownUrl } from '../runtime/hidden-values.ts';
import { withTimeout } from '../runtime/wait.ts';
import { exporterOf, exportSpans, type ReadableSpan, type Resource, resourceOf, type SpanExporter } from './readable-span.ts';
import { SPANS_IN_DATAGRAM } from './udp-drops.ts';
import { webPageError } from './web-page.ts';

/** `Batch { process: { serviceName: 'windtunnel' }, spans: [] }` in Thrift's binary protocol. */
const EMPTY_BATCH = '\x0c\0\x01\x0b\0\x01\0\0\0\x0awindtunnel\0\x0f\0\x02\x0c\0\0\0\0\0';
/** The one-way call `emitBatch(EMPTY_BATCH)`. */
const EMPTY_CALL = Buffer.from(`\x80\x01\0\x04\0\0\0\x09emitBatch\0\0\0\0\x0c\0\x01${EMPTY_BATCH}\0`, 'latin1');

/** Creates the HTTP exporter. Exporting an empty list tests whether the collector accepts a batch. */
export function jaegerOverHttp(endpoint: string, timeoutMs: number): SpanExporter {
  const senders = new Senders({ endpoint }, timeoutMs);
  return exporterOf(
    (spans) => (spans.length === 0 ? checkCollector(endpoint, timeoutMs) : senders.send(spans)),
    () => senders.close(),
  );
}

/** Creates the UDP exporter. UDP has no acknowledgements: an export fails only if sending fails or the port has no listener. */
export async function jaegerOverUdp(host: string, port: number, timeoutMs: number): Promise<SpanExporter> {
  // The exporter would use this variable instead of the given host and port.
  if (process.env['OTEL_EXPORTER_JAEGER_ENDPOINT'])
    throw new Error(
      'unset OTEL_EXPORTER_JAEGER_ENDPOINT to send over UDP, because that variable overrides the address of Jaeger',
    );
  const agent = { host, port, socketType: isIPv6(host) ? 'udp6' : 'udp4' } as const;
  const senders = new Senders(agent, timeoutMs);
  // Only a connected socket learns that the port has no listener, and the exporter does not connect its sockets.
  const probe = createSocket(agent.socketType).unref();
  const refusals: Error[] = [];
  probe.on('error', (error) => refusals.push(error));
  probe.connect(port, host);
  await once(probe, 'connect');
  return exporterOf(
    async (spans) => {
      for (let at = 0; at < spans.length; at += SPANS_IN_DATAGRAM) {
        await senders.send(spans.slice(at, at + SPANS_IN_DATAGRAM));
        // Pause between datagrams, because a burst would overflow the receiver's buffer, which holds about twenty. All processes
        // of a run may send at the same moment.
        await sleep(systemClock, 2);
      }
      probe.send(EMPTY_CALL);
      // If a local port has no listener, the error arrives within two turns of the event loop. The error from a remote port
      // arrives later, and fails the next export.
      await nextTurn();
      await nextTurn();
      const [refusal] = refusals.splice(0);
      if (refusal !== undefined) throw refusal;
    },
    async () => {
      probe.close();
      await senders.close();
    },
  );
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => systemClock.scheduleImmediate(resolve));
}

async function checkCollector(endpoint: string, timeoutMs: number): Promise<void> {
  const { OTEL_EXPORTER_JAEGER_USER: user, OTEL_EXPORTER_JAEGER_PASSWORD: password } = process.env;
  const headers = new Headers({ 'content-type': 'application/x-thrift' });
  if (user && password) headers.set('authorization', `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`);
  const response = await fetch(endpoint, { method: 'POST', headers, body: EMPTY_BATCH, signal: AbortSignal.timeout(timeoutMs) });
  const wrongServer = webPageError(await response.text());
  if (!response.ok) throw new Error(`${shownUrl(endpoint)} responded with HTTP ${response.status}`);
  if (wrongServer !== undefined) throw wrongServer;
}

/**
 * Keeps one Jaeger exporter for each resource, because an exporter labels all spans with the service name of the first span that
 * it sees.
 */
class Senders {
  readonly #config: ExporterConfig;
  readonly #timeoutMs: number;
  readonly #exporters = new Map<Resource, JaegerExporter>();

  constructor(config: ExporterConfig, timeoutMs: number) {
    this.#config = config;
    this.#timeoutMs = timeoutMs;
  }

  async send(spans: readonly ReadableSpan[]): Promise<void> {
    const sent = [...Map.groupBy(spans, ({ resource }) => resource)].map(([resource, own]) => this.#sendOf(resource, own));
    await withTimeout(systemClock, this.#timeoutMs, Promise.all(sent), () => {
      throw new Error(`Jaeger did not respond within ${this.#timeoutMs} ms`);
    });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#exporters.values()].map((exporter) => exporter.shutdown()));
  }

  async #sendOf(resource: Resource, spans: readonly ReadableSpan[]): Promise<void> {
    const { 'service.name': service = 'unknown_service', ...others } = resource.attributes;
    const tags = Object.entries(others).map(([key, value]) => ({ key, value: String(value) }));
    // Set `flushTimeout` to 0, or the exporter's flush timer would keep the process alive. Waiting for a flush is not needed,
    // because every export flushes.
    const exporter = this.#exporters.get(resource) ?? new JaegerExporter({ ...this.#config, tags, flushTimeout: 0 });
    this.#exporters.set(resource, exporter);
    // Give the spans a resource with only the service name, because the exporter repeats the resource's attributes in every span.
    // The other attributes are sent once per batch, as `tags`.
    const short = resourceOf({ 'service.name': String(service) });
    await exportSpans(
      exporter,
      spans.map((span) => ({ ...span, resource: short })),
    );
  }
}
