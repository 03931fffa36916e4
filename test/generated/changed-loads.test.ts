// Checks which load the full gate times after a change of the API. The oracle of the seeds looks only at the verdict.

import { expect, test } from 'vitest';
import type { Change, Route } from './model/trial.ts';
import { playVirtual } from './virtual/play-virtual.ts';

const makeRoute = (key: string): Route => ({ key, address: 'plain', work: [{ kind: 'wait', ms: 20 }] });
const ADDED: Change = { kind: 'new-route', route: 'books', added: makeRoute('pens') };
const REMOVED: Change = { kind: 'removed-route', route: 'lamps' };

test.for<[string, Change[], boolean]>([
  ['a new route', [ADDED], true],
  ['a removed route', [REMOVED], true],
  ['both', [ADDED, REMOVED], false],
])('the gate passes and lists %s, and compares the throughput only of one load', async ([, changes, isTimed]) => {
  const routes = ['lamps', 'books'].map(makeRoute);
  const application = { runtime: 'node', database: 'postgresql', load: 'flow', routes, timers: [], names: {} } as const;
  const { exitCode, gate } = await playVirtual({ seed: 1, command: 'gate', application, changes });
  const { addedRoutes = [], removedRoutes = [] } = gate?.scenarios?.[0] ?? {};
  expect(exitCode).toBe(0);
  expect(gate?.subjects.some(({ id }) => id === 'shop throughput')).toBe(isTimed);
  expect(addedRoutes.map(({ name }) => name)).toEqual(changes.includes(ADDED) ? ['GET /pens'] : []);
  expect(removedRoutes).toEqual(changes.includes(REMOVED) ? [{ name: 'GET /lamps' }] : []);
});
