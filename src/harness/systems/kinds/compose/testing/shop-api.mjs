// Runs alone in a container. Answers 503 at first. Counts each request in Redis, and sends its span.

import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';

const { env } = process;
let served = 0;
let isWarm = false;

/** Resolves with undefined if Redis is not there. */
function redis(command) {
  return new Promise((resolve) => {
    const socket = connect(6379, 'cache', () => socket.write(`${command}\r\n`));
    socket.on('error', () => resolve(undefined));
    socket.on('data', (answer) => {
      resolve(/(\d+)\r\n$/.exec(String(answer))?.[1]);
      socket.destroy();
    });
  });
}

function sendSpan(traceparent) {
  const [, traceId, parentSpanId] = traceparent.split('-');
  const now = `${Date.now()}000000`;
  const span = { traceId, spanId: randomBytes(8).toString('hex'), parentSpanId, name: 'GET /', kind: 2 };
  const attributes = [['service.name', env.OTEL_SERVICE_NAME], env.OTEL_RESOURCE_ATTRIBUTES.split('=')].map(
    ([key, stringValue]) => ({ key, value: { stringValue } }),
  );
  const scopeSpans = [{ spans: [{ ...span, startTimeUnixNano: now, endTimeUnixNano: now }] }];
  const body = JSON.stringify({ resourceSpans: [{ resource: { attributes }, scopeSpans }] });
  const headers = { 'content-type': 'application/json' };
  fetch(`${env.OTEL_EXPORTER_OTLP_ENDPOINT}/v1/traces`, { method: 'POST', headers, body }).catch(() => {});
}

async function answer({ url, headers }, response) {
  if (!isWarm) return response.writeHead(503).end();
  if (url === '/healthz') return response.end();
  if (url === '/metrics') return response.end(`# TYPE served_total counter\nserved_total ${served}\n`);
  if (url === '/env') return response.end(JSON.stringify({ ...env, secret: readFileSync('/run/secrets/key', 'utf8') }));
  if (url === '/die') return response.end(() => process.stdout.write('last line\n', () => process.exit(3)));
  const count = await redis(url === '/schema' ? 'GET schema' : 'INCR hits');
  if (count === undefined) return response.writeHead(502).end();
  served++;
  process.stdout.write(`answered ${count}\n`);
  if (headers.traceparent) sendSpan(headers.traceparent);
  return response.end(count);
}

process.stdout.write('first line\n');
process.on('SIGTERM', () => process.exit(0));
createServer((request, response) => void answer(request, response)).listen(8080, () => setTimeout(() => (isWarm = true), 1_000));
