// Wraps the functions that this release added, and writes values of its new types by hand.

import assert from 'node:assert/strict';
import { compose, type FaultTemplate, type FlowContext, logIn, type LoginOptions } from '@windtunnel/harness/scenario';

assert.deepEqual(compose('compose.yaml', {}, { without: ['mail'] }).without, ['mail']);

const byCookie: LoginOptions = {
  request: [(client) => client.post('/login'), (client) => client.post('/session')],
  register: (client) => client.post('/users'),
  in: 'cookie',
  name: 'session',
  probes: ['/me'],
};
export const logInByCookie = ({ http }: FlowContext, token?: string): Promise<void> => logIn(http, { ...byCookie, token });

export const templates: FaultTemplate[] = [
  { kind: 'read-only', target: 'db', weight: 2 },
  { kind: 'table-lock', between: ['api', 'db'], table: 'orders' },
];
