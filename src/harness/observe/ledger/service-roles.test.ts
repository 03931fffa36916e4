import { expect, test } from 'vitest';
import { makeReport, mapOf } from '../calls/testing/builders.ts';
import { ServiceRoles } from './service-roles.ts';

function rolesOf(report) {
  const roles = new ServiceRoles(String);
  roles.addReport(makeReport(report));
  return roles;
}
const edge = (from, to, connectionsOpen = 1) => ({ from, to, connectionsOpen });
const shared = [edge('api', 'db'), edge('worker', 'db')];

test.for([
  ['a shared database', shared, ['api'], true, true],
  ['no request', shared, [], false, true],
  ['an unknown address', shared, [undefined], false, true],
  ['an address that is known once', shared, [undefined, 'api', undefined], true, true],
  ['a call to it', [...shared, edge('api', 'worker')], ['api'], false, false],
  ['a database of its own', [edge('api', 'db'), edge('bank', 'db', 0), edge('worker', 'files', 0)], ['api'], false, false],
])('a worker with %s', ([, edges, fronts, isWorker, mayHaveWorker]) => {
  const roles = rolesOf({ edges });
  for (const front of fronts) roles.addFront('route', () => front);
  expect([roles.isWorker('worker'), roles.mayHaveWorker, roles.hasSeveralCallers('files')]).toEqual([
    isWorker,
    mayHaveWorker,
    false,
  ]);
});

test.for([
  ...['LPOP', 'ZMPOP', 'LMOVE', 'ZREM'].map((name) => [{ name }, true]),
  [{ name: 'GET EVAL' }, false],
  [{ name: 'EVAL', protocol: 'mysql' }, false],
  [{ role: 'wait' }, true],
])('%j shows a queue: %s', ([call, expected]) => {
  expect(rolesOf({ totals: [{ to: 'store', protocol: 'redis', ...call }] }).isQueue('store')).toBe(expected);
});

test('a service is connected from its first connection or traffic', () => {
  expect(
    rolesOf({ connections: [1, 2].map((openedMs) => ({ from: 'api', openedMs })), unreadTraffic: [{ from: 'worker', atMs: 3 }] })
      .connectedMs,
  ).toEqual(mapOf({ api: 1, worker: 3 }));
});
