// Reads sessions on one multiplexed Redis connection. The broken form keeps the client's default of no timeouts.

import { Redis } from 'ioredis';
import { isBroken, log, serve } from '../shared/service.js';

const redis = new Redis(`redis://${process.env.REDIS_ADDRESS}`, {
  connectTimeout: 2_000,
  retryStrategy: (attempt) => Math.min(attempt * 100, 500),
  maxRetriesPerRequest: 1,
  // `socketTimeout` also replaces a connection that has gone silent.
  ...(!isBroken && { commandTimeout: 2_000, socketTimeout: 2_000 }),
});
redis.on('error', (error) => log(`Redis: ${error.message}`));

serve({ 'GET /session': async () => ({ user: await redis.get('session:42') }) });
