// Tests a user's own functions with values that are written by hand, as this release allowed.

import assert from 'node:assert/strict';
import type {
  ClientContext,
  ClientFactory,
  FunctionContext,
  FunctionWorkload,
  GrpcWorkload,
  HttpClient,
  HttpReply,
  HttpWorkload,
  Load,
  Member,
  ProcessMember,
  RequestContext,
  RequestOptions,
} from '@windtunnel/harness/scenario';

const random = { float: () => 0, integer: (low: number) => low };
const { signal } = new AbortController();

class FakeHttp implements HttpClient {
  readonly bodies: (string | Uint8Array | undefined)[] = [];
  readonly get = async (url: string, options?: RequestOptions): Promise<HttpReply> => {
    this.bodies.push(options?.body);
    return { status: 200, headers: {}, text: () => url, json: () => ({ url }) };
  };
  readonly put = this.get;
  readonly post = this.get;
  readonly patch = this.get;
  readonly delete = this.get;
}

const http = new FakeHttp();
const ofClient: ClientContext = { address: () => 'a:1', addresses: {}, http, user: 0, run: '', random, signal };
const factory: ClientFactory<{ write(key: string): Promise<string> }> = (context) => ({
  write: async (key) => (await context.http.put(`/kv/${key}`, { body: 'a' })).text(),
});
assert.equal(await (await factory(ofClient)).write('1'), '/kv/1');
assert.deepEqual(http.bodies, ['a']);

const ofRequest: RequestContext = { iteration: 7, user: 0, random };
const pages: HttpWorkload = { kind: 'http', url: '/', request: ({ iteration }) => ({ path: `/${iteration}` }) };
assert.deepEqual(pages.request?.(ofRequest), { path: '/7' });
const calls: GrpcWorkload = { kind: 'grpc', method: 'a.B/C', request: ({ iteration }) => ({ iteration }) };
assert.deepEqual(typeof calls.request === 'function' && calls.request(ofRequest), { iteration: 7 });

const ofFlow: FunctionContext = {
  random,
  iteration: 0,
  address: () => 'a:1',
  endpoints: [],
  httpEndpoints: [],
  execute: async () => ({ rows: [] }),
  signal,
  step: async (_name, carryOut) => carryOut(),
  pause: async () => {},
};
const flow: FunctionWorkload = { kind: 'function', run: ({ step, address }) => step('find', address) };
assert.equal(await flow.run(ofFlow), 'a:1');

export const loads: Load[] = [pages, calls, flow].map((workload) => ({
  executor: 'constant-vus',
  vus: 1,
  duration: '1s',
  workload,
}));

const member: Member = { name: 'a', index: 0, port: 1, ports: {}, endpoint: 'a:1', address: (to) => to, addresses: () => [] };
const command = ({ port, data }: ProcessMember) => ['server', `${port}`, data];
assert.deepEqual(command({ ...member, data: '/data' }), ['server', '1', '/data']);
