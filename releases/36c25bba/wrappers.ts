// Calls and wraps the functions of workloads and services, as this release allowed.

import assert from 'node:assert/strict';
import type { RaftStatus } from '@windtunnel/harness/raft';
import type {
  ContainerService,
  GrpcMessage,
  GrpcWorkload,
  HttpRequest,
  HttpWorkload,
  ProcessMember,
  Service,
  Workload,
} from '@windtunnel/harness/scenario';

const context = { iteration: 7, user: 0, random: { float: () => 0, integer: (low: number) => low } };

const pages: HttpWorkload = { kind: 'http', url: '/', request: ({ iteration }) => ({ path: `/${iteration}` }) };
const signedIn: HttpWorkload = {
  ...pages,
  request(given) {
    const plain = pages.request?.(given);
    // oxlint-disable-next-line typescript/no-misused-spread, typescript/no-misused-promises -- it is never a promise in this release.
    return { ...plain, headers: { ...plain?.headers, 'x-user': 'ann' } };
  },
};
const request: HttpRequest | undefined = signedIn.request?.(context);
assert.deepEqual(request, { path: '/7', headers: { 'x-user': 'ann' } });

export const asHttp = (workload: Workload): HttpWorkload | undefined => (workload.kind === 'http' ? workload : undefined);

const calls: GrpcWorkload = { kind: 'grpc', method: 'a.B/C', request: ({ iteration }) => ({ iteration }) };
const message: GrpcMessage | readonly GrpcMessage[] = typeof calls.request === 'function' ? calls.request(context) : {};
assert.deepEqual(message, { iteration: 7 });

const member: ProcessMember = {
  name: 'a',
  index: 0,
  port: 1,
  ports: {},
  endpoint: 'a:1',
  address: (to) => to,
  addresses: () => [],
  data: '/data',
};
const db: Service = { command: ({ port }) => ['db', `${port}`], prepare: ({ data }) => ['db', 'init', data] };
const logged: Service = { ...db, prepare: (given) => db.prepare?.(given) };
assert.deepEqual(await logged.prepare?.(member), ['db', 'init', '/data']);
assert.deepEqual(typeof db.command === 'function' && db.command(member), ['db', '1']);

const cache: ContainerService = { image: 'redis', role: async ({ index }) => (index === 0 ? 'leader' : 'follower') };
assert.equal(await cache.role?.(member), 'leader');

export const status: RaftStatus = {
  id: 'a',
  role: 'leader',
  term: 1,
  votedFor: 'a',
  leader: 'a',
  baseIndex: 0,
  lastIndex: 1,
  logBytes: 0,
  durableIndex: 1,
  commitIndex: 1,
  appliedIndex: 1,
  configuration: { voters: ['a'], outgoing: [], learners: [] },
  configurationIndex: 0,
  pendingReads: 0,
  recovers: false,
  lacksState: false,
};
