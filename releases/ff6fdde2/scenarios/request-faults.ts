import { defineScenario } from '@windtunnel/harness/scenario';
import checkout from './checkout.js';

export default defineScenario({
  ...checkout,
  name: 'request-faults',
  description: 'The link answers with errors, loses responses, and leaves connections dead.',
  preferLinks: true,
  faults: [
    { kind: 'error-status', between: ['api', 'payments'], status: 429, retryAfter: '2s', share: 0.5, at: '1s', duration: '2s' },
    { kind: 'lost-response', target: 'payments', route: 'GET /rates', at: '4s', duration: '1s' },
    { kind: 'dead-connections', between: ['api', 'payments'], at: '6s', duration: '2s' },
  ],
});
