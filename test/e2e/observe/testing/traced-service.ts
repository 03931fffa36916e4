// A service with OpenTelemetry's SDK, set up by its environment variables. It prints its port.
// With JAEGER_URL it sends there, in Thrift. `/fail` throws.

import { createServer } from 'node:http';
import { context, propagation, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { JaegerExporter } from '@opentelemetry/exporter-jaeger';
import { NodeSDK } from '@opentelemetry/sdk-node';
import { sleep, systemClock } from '../../../../src/runtime/clock.ts';
import { listen } from '../../../../src/runtime/listen.ts';

const { JAEGER_URL: endpoint, PORT: port = '0' } = process.env;
const sdk = new NodeSDK({
  autoDetectResources: false,
  serviceName: 'api',
  metricReaders: [],
  logRecordProcessors: [],
  ...(endpoint !== undefined && { traceExporter: new JaegerExporter({ endpoint }) }),
});
sdk.start();
process.on('SIGTERM', () => void sdk.shutdown().finally(() => process.exit(0)));

const tracer = trace.getTracer('shop');
let invoice = 0;

async function query(): Promise<void> {
  const attributes = { 'db.system.name': 'postgresql', 'db.query.text': `SELECT * FROM invoices WHERE id = ${invoice++}` };
  const span = tracer.startSpan('pg.query', { kind: SpanKind.CLIENT, attributes });
  await sleep(systemClock, 10);
  span.end();
}

const server = createServer(({ url = '', headers }, response) => {
  // Without a start, the SDK reads two clocks, and a pause between the two makes the span end too
  // early. Its last query would then seem not to have been awaited.
  const startTime = Math.floor(systemClock.wallTime());
  const options = { kind: SpanKind.SERVER, startTime, attributes: { 'http.request.method': 'GET', 'http.route': url } };
  void tracer.startActiveSpan('GET', options, propagation.extract(context.active(), headers), async (span) => {
    for (let count = 0; count < 3; count++) await query();
    if (url === '/fail') {
      span.recordException(new RangeError('no such invoice'));
      span.setStatus({ code: SpanStatusCode.ERROR });
    }
    span.end();
    response.writeHead(url === '/fail' ? 500 : 200).end();
  });
});
process.stdout.write(`${await listen(server, Number(port))}\n`);
