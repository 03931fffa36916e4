// A gRPC service that reads prices from PostgreSQL, behind a circuit breaker. It knows nothing of Windtunnel.

import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { circuitBreaker, ConsecutiveBreaker, handleAll } from 'cockatiel';
import { Pool } from 'pg';
import { Gauge, register } from 'prom-client';

const pool = new Pool({ connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: 1_500, query_timeout: 1_500 });
pool.on('error', (error) => process.stderr.write(`an idle connection broke: ${error.message}\n`));

const breaker = circuitBreaker(handleAll, { halfOpenAfter: 500, breaker: new ConsecutiveBreaker(3) });
const isOpen = new Gauge({ name: 'breaker_open', help: 'Whether calls to the database are refused.' });
breaker.onBreak(() => isOpen.set(1));
breaker.onReset(() => isOpen.set(0));

async function get({ request }, respond) {
  try {
    const { rows } = await breaker.execute(() => pool.query('select $1::int * 100 as cents', [request.item]));
    respond(null, rows[0]);
  } catch (error) {
    respond({ code: grpc.status.UNAVAILABLE, details: error.message });
  }
}

const server = new grpc.Server();
server.addService(loadSync(join(import.meta.dirname, 'prices.proto'))['shop.Prices'], {
  Get: (call, respond) => void get(call, respond),
});
await promisify(server.bindAsync.bind(server))('0.0.0.0:50051', grpc.ServerCredentials.createInsecure());

const metrics = createServer((_, response) => void register.metrics().then((text) => response.end(text)));
metrics.listen(9464, () => process.stdout.write('listening\n'));
