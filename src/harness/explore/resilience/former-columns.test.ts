import { expect, test } from 'vitest';
import { closedLoop, scenarioOf } from '../../load/users/testing/fake-server.ts';
import type { Resilience } from '../../result/documents/resilience.ts';
import { compareResilience } from './compare.ts';
import { groupCalls, listOperationNames } from './operations.ts';

test('a selector may use the former heading of a column', () => {
  const { loads } = scenarioOf({
    url1: closedLoop(1, '1s', { workload: { kind: 'http', url: 'http://wiki/?action=info' } }),
    users: closedLoop(1, '1s', { workload: { kind: 'function', run: () => Promise.resolve() } }),
  });
  const times = { startMs: 0, endMs: 1, tookMs: 1 };
  const calls = [
    { ...times, load: 'url1', kind: 'request', operation: 'GET' },
    { ...times, load: 'users', kind: 'step', operation: 'POST /graphql Cart', formerName: 'POST /graphql' },
  ] as const;
  expect(groupCalls(calls, loads).map(listOperationNames)).toEqual([
    expect.arrayContaining(['GET / info', 'GET http://wiki/?action=***']),
    expect.arrayContaining(['users: POST /graphql Cart', 'users: POST /graphql', 'POST /graphql']),
  ]);
});

test.each([
  ['hangs', 0],
  ['dies', 99],
])('if the former column hung, the weakness %s of a new column gives exit code %d', (kind, exitCode) => {
  const toMatrix = (operation: string, found: string) => {
    const row = {
      id: 'db:down',
      outcome: 'weak',
      cells: [{ operation, state: 'fails' }],
      weaknesses: [{ operation, kind: found }],
    };
    return { status: 'complete', operations: [operation], rows: [row] } as unknown as Resilience;
  };
  const head = {
    ...toMatrix('POST /graphql Cart', kind),
    formerNames: [{ name: 'POST /graphql Cart', formerName: 'POST /graphql' }],
  };
  expect(compareResilience(toMatrix('POST /graphql', 'hangs'), head).exitCode).toBe(exitCode);
});
