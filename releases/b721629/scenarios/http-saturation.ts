import { defineScenario } from '@windtunnel/harness/scenario';

const read = { kind: 'http', url: '/query', body: { query: 'select 1' }, method: 'POST' } as const;

export default defineScenario({
  name: 'http-saturation',
  description:
    'autocannon reads over HTTP in a closed loop while the nodes stall for two seconds, and an even pace of the same requests shows what it leaves out.',
  cluster: { nodes: 3, links: false },
  operationTimeout: '10s',
  warmup: '2s',
  recovery: '3s',
  loads: {
    saturation: {
      executor: 'autocannon',
      connections: 16,
      duration: '16s',
      workload: read,
    },
    probe: {
      executor: 'constant-arrival-rate',
      rate: 100,
      duration: '16s',
      preAllocatedVUs: 50,
      maxVUs: 500,
      workload: read,
    },
  },
  faults: [{ kind: 'pause', target: 'all', at: '7s', duration: '2s' }],
  thresholds: {
    operations_failed: ['rate<0.05'],
    'response_time{load:probe,phase:after}': ['p(95)<1000'],
  },
});
