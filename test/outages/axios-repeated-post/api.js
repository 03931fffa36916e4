// Charges each order at a payment provider. By default, axios-retry repeats a POST after a network error.
// The broken form sends no idempotency key with it.

import { randomUUID } from 'node:crypto';
import axios from 'axios';
import axiosRetry, { exponentialDelay } from 'axios-retry';
import { isBroken, serve } from '../shared/service.js';

// oxlint-disable-next-line import/no-named-as-default-member
const provider = axios.create({ baseURL: `http://${process.env.PROVIDER_ADDRESS}`, timeout: 2_000, proxy: false });
axiosRetry(provider, { retries: 2, retryDelay: exponentialDelay });

serve({
  async 'POST /orders'() {
    const order = randomUUID();
    await provider.post('/charges', { order, cents: 1_200 }, { headers: isBroken ? {} : { 'idempotency-key': order } });
    return { order };
  },
  'GET /charges': async () => (await provider.get('/charges')).data,
});
