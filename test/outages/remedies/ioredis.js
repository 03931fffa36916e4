// Counts orders with ioredis. The broken form has its defaults, and the fixed form the settings that `resilience` prints.

import { Redis } from 'ioredis';
import { isBroken, log, serve } from '../shared/service.js';

const settings = {
  commandTimeout: 2000,
  socketTimeout: 2000,
  autoResendUnfulfilledCommands: false,
  reconnectOnError: (error) => error.message.includes('READONLY'),
};
const redis = new Redis(`redis://${process.env.DB_ADDRESS}`, isBroken ? {} : settings);
redis.on('error', (error) => log(`Redis: ${error.message}`));

serve({ 'POST /orders': () => redis.incr('orders'), 'GET /tools': () => redis.smembers('tools') });
