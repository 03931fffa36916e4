// Wraps the functions that this release added, and writes values of its new types by hand.

import assert from 'node:assert/strict';
import {
  type FaultTemplate,
  type K6ScriptOptions,
  processes,
  type Scenario,
  type Timings,
  type VerifyContext,
} from '@windtunnel/harness/scenario';

assert.equal(processes({ api: { command: ['api'], restart: 'on-failure' } }).services['api']?.restart, 'on-failure');

export const withOrders = (scenario: Scenario): Scenario => ({
  ...scenario,
  async verify(context: VerifyContext) {
    await scenario.verify?.(context);
    context.check('somebody ordered', context.acknowledged('orders').length > 0);
  },
});

export const script: K6ScriptOptions = { env: { K6_VUS: '2' }, addresses: { 'localhost:4000': 'auth' } };
export const timings: Timings = {
  blocked: 0,
  connecting: 1,
  tls_handshaking: 0,
  sending: 1,
  waiting: 2,
  receiving: 1,
  duration: 4,
};
export const templates: FaultTemplate[] = [
  { kind: 'error-status', target: 'payments', status: 503, weight: 2 },
  { kind: 'lost-response', target: 'payments', share: 0.5 },
  { kind: 'dead-connections', between: ['api', 'db'] },
];
