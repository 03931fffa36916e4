// Has a load for every kind of workload, under the name of that kind, and no threshold.

import { join } from 'node:path';
import { defineScenario, external, type Workload } from '../../scenario/scenario.ts';
import calibration from '../calibration/calibration.scenario.ts';

const request = { kind: 'http', url: '/' } as const;
const flow = { kind: 'function', run: ({ http }) => http.get('/') } satisfies Workload;

const workloads: Workload[] = [
  ...Object.values(calibration.loads).map(({ workload }) => workload),
  request,
  flow,
  { kind: 'mix', of: { request, flow } },
  { kind: 'websocket', url: '/', send: 'hello', until: ({ text }, sent) => text === sent },
  { kind: 'sql', statements: [{ sql: 'select 1' }] },
  {
    kind: 'grpc',
    method: 'windtunnel.test.Calls/Unary',
    proto: join(import.meta.dirname, '../../workloads/grpc/testing/calls.proto'),
  },
];

const load = { executor: 'shared-iterations', vus: 3, iterations: 150, maxDuration: '2m' } as const;

export default defineScenario({
  name: 'hopeless',
  description: 'Every workload, with the default rules.',
  system: external({ httpEndpoints: ['127.0.0.1:1'], endpoints: ['127.0.0.1:1'] }),
  warmup: '0s',
  loads: Object.fromEntries(workloads.map((workload) => [workload.kind, { ...load, workload }])),
});
