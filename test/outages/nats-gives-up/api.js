// Publishes events on one NATS connection. The broken form keeps the client's default of ten attempts to reconnect.

import { connect } from '@nats-io/transport-node';
import { isBroken, log, serve } from '../shared/service.js';

const connecting = connect({
  servers: process.env.BROKER_ADDRESS,
  timeout: 2_000,
  waitOnFirstConnect: true,
  pingInterval: 1_000,
  maxPingOut: 2,
  ...(!isBroken && { maxReconnectAttempts: -1 }),
});
void connecting.then((nats) => nats.closed()).then(() => log('the NATS client has closed'));

async function publish(subject, event) {
  const nats = await connecting;
  nats.publish(subject, JSON.stringify(event));
  await nats.flush();
}

function withTimeout(work) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('NATS did not respond in time')), 2_000);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

serve({
  async 'POST /events'() {
    await withTimeout(publish('pages.viewed', { page: '/' }));
    return { published: true };
  },
});
