// Relies on the full types that the functions of services and workloads have in this release.

import assert from 'node:assert/strict';
import type { RaftCore } from '@windtunnel/harness/raft';
import { type GrpcWorkload, type HttpWorkload, processes, type Service } from '@windtunnel/harness/scenario';

const db: Service = {
  command: ({ host, endpoints }) => ['db', ...host.split('.').map((part) => part.trim()), ...Object.values(endpoints)],
  prepare: async (member) => Object.entries(member.endpoints).map(([name, endpoint]) => `${name}=${endpoint.trim()}`),
  ready: ({ name, ...rest }) => rest.host === name,
};
const kept: Service | undefined = processes({ db }).services['db'];
assert.equal(kept, db);
const member = {
  name: 'a',
  index: 0,
  port: 1,
  ports: {},
  endpoint: 'a:1',
  endpoints: { peer: 'a:2' },
  address: (to: string) => to,
  addresses: () => [],
  host: 'a',
  data: '/data',
};
assert.deepEqual(await processes({ db }).services['db']?.prepare?.(member), ['peer=a:2']);

const context = { iteration: 7, user: 0, random: { float: () => 0, integer: (low: number) => low } };
const pages: HttpWorkload = { kind: 'http', url: '/', request: () => Promise.resolve({ method: 'PUT' }) };
const request = pages.request?.(context);
assert.equal(request instanceof Promise ? await request.then(({ method }) => method) : request?.method, 'PUT');

const calls: GrpcWorkload = { kind: 'grpc', method: 'a.B/C', request: async ({ iteration }) => [{ iteration }] };
assert.deepEqual(typeof calls.request === 'function' && (await calls.request(context)), [{ iteration: 7 }]);

export const matchIndexes = ({ status }: RaftCore): number[] => [...status.followers.values()].map((each) => each.matchIndex);
