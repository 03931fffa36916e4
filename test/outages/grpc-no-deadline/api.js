// Asks a gRPC service for prices. The broken form gives its calls no deadline.

import { join } from 'node:path';
import { credentials, loadPackageDefinition, status } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { isBroken, serve } from '../shared/service.js';

const { Pricing } = loadPackageDefinition(loadSync(join(import.meta.dirname, '../shared/pricing/pricing.proto'))).shop;

function createClient() {
  return new Pricing(process.env.PRICING_ADDRESS, credentials.createInsecure(), {
    'grpc.initial_reconnect_backoff_ms': 200,
    'grpc.max_reconnect_backoff_ms': 1_000,
    // Without this, a new client would share the connection of the old one.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_http_proxy': 0,
  });
}

let current = createClient();

function quote(item) {
  const client = current;
  return new Promise((resolve, reject) => {
    client.Quote({ value: item }, isBroken ? {} : { deadline: Date.now() + 2_000 }, (error, price) => {
      // grpc-js has no timeout for its handshake, so keepalive pings would not end every dead connection.
      if (error?.code === status.DEADLINE_EXCEEDED && client === current) {
        current = createClient();
        client.close();
      }
      if (error) reject(error);
      else resolve(price.value);
    });
  });
}

serve({ 'GET /price': async () => ({ cents: await quote('mug') }) });
