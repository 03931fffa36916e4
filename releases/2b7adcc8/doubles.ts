// Writes values of the types that this release added by hand, and reads its new members.

import assert from 'node:assert/strict';
import { compose, type ExecutorContext, type HostApp, type MixWorkload, type Scenario } from '@windtunnel/harness/scenario';

const app: HostApp = { command: 'npm start', cwd: 'api', network: 'private' };
assert.deepEqual(compose('compose.yaml', {}, { app }).app, app);

export const inTurn: MixWorkload = {
  kind: 'mix',
  order: 'sequential',
  of: { list: { kind: 'http', url: '/orders' }, add: { kind: 'http', method: 'POST', url: '/orders' } },
};

export const passes: Scenario['passes'][] = ['both', 'survey', 'timed', 'combined'];
export const backgroundWork: Scenario['backgroundWork'] = { drainTimeout: '2m', effects: [] };
export const delayArrival = ({ arrivalOffset = 0 }: ExecutorContext, gapMs: number): number => arrivalOffset * gapMs;
