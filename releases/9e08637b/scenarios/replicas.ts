import { writeFile } from 'node:fs/promises';
import { defineScenario, processes } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'replicas',
  description: 'Steps that return programs, a spare member, a private network and a request that is awaited.',
  system: processes(
    {
      db: {
        count: 3,
        spare: 1,
        port: 5000,
        ports: { peer: 5001 },
        prepare: ({ data }) => ['db', 'init', data],
        setup: async ({ data, endpoints }) => writeFile(`${data}/peer`, endpoints['peer'] ?? ''),
        join: async ({ host }) => ['db', 'join', host],
        command: ({ host, port }) => ['db', 'serve', `${host}:${port}`],
      },
    },
    { network: 'private', diskModel: 'strict' },
  ),
  setup: () => ({ token: 'a' }),
  loads: {
    pages: {
      executor: 'constant-vus',
      vus: 2,
      duration: '20s',
      workload: { kind: 'http', url: '/', expectStatus: ['2xx', 404], request: async ({ user }) => ({ path: `/users/${user}` }) },
    },
  },
  faults: [{ kind: 'join', target: 'db-3', at: '5s', duration: '5s' }],
});
