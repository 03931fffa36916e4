import { createServer } from 'node:http2';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { closedLoop, scenarioOf } from '../../load/users/testing/fake-server.ts';
import { planOf } from '../../load/users/plan.ts';
import { external, type Workload } from '../../scenario/scenario.ts';
import { connectDrivers } from '../../load/generators/connect.ts';
import { listenGrpc, reply } from './testing/server.ts';
import { httpServer } from '../testing/servers.ts';

const PROTO = join(import.meta.dirname, 'testing/calls.proto');

const SERVERS = {
  http: (onRequest: () => void) =>
    httpServer((_, response) => {
      onRequest();
      response.end();
    }),
  grpc: (onRequest: () => void) =>
    listenGrpc(createServer(), (stream) => {
      onRequest();
      reply(stream, 'x');
    }),
};

test.each<[Workload & { readonly kind: 'http' | 'grpc' }]>([
  [{ kind: 'http', url: '/items' }],
  [{ kind: 'grpc', proto: PROTO, method: 'windtunnel.test.Calls/Unary' }],
])('%o goes to the members of its service in turn', async (workload) => {
  const requests: string[] = [];
  await using cleanup = new AsyncDisposableStack();
  const serve = async (name: string) => {
    const server = await SERVERS[workload.kind](() => requests.push(name));
    cleanup.defer(() => server.close());
    return server.address;
  };
  const services = { api: [await serve('api-1'), await serve('api-2')], web: [await serve('web')] };
  const send = async (service?: string) => {
    const load = closedLoop(1, '10s', { workload: { ...workload, ...(service !== undefined && { service }) } });
    const scenario = scenarioOf({ a: load }, { system: external({ services }) });
    const addresses = { services, endpoints: services.web, httpEndpoints: services.web };
    const random = new Random(1);
    const drivers = await connectDrivers({ ...addresses, scenario, clock: systemClock, random });
    cleanup.defer(() => drivers.close());
    const plan = planOf('a', known(scenario.loads['a'], 'the load').workload, random, { index: 0, of: 1 });
    for (let sent = 0; sent < 2; sent++)
      expect(await drivers.invoke(plan.next(), new AbortController().signal, 30_000)).toMatchObject({ outcome: 'ok' });
  };
  await send('api');
  await send();
  expect(requests).toEqual(['api-1', 'api-2', 'web', 'web']);
});
