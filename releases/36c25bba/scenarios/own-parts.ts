import { defineFault, defineScenario, processes } from '@windtunnel/harness/scenario';

export const emptyCache = defineFault({
  kind: 'empty-cache',
  summary: 'the cache of a member is emptied',
  provenBy: 'the answer of the member',
  befalls: 'members',
  async begin({ members, address, signal }) {
    const answers = await Promise.all(
      members.map((each) => fetch(`http://${address(each)}/cache`, { method: 'DELETE', signal })),
    );
    return { proof: () => answers.map(({ ok, status }) => ({ holds: ok, text: `status ${status}` })) };
  },
});

export default defineScenario({
  name: 'own-parts',
  description: 'A system, a client, a fault and a check of the user.',
  system: processes({
    redis: { command: ({ port, data }) => ['redis-server', '--port', `${port}`, '--dir', data] },
    api: { command: ['node', 'server.js'], env: ({ address }) => ({ REDIS: address('redis') }), ready: { http: '/healthz' } },
  }),
  loads: {
    orders: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '20s',
      preAllocatedVUs: 100,
      workload: {
        kind: 'registers',
        client: ({ http }) => ({
          read: async (key) => (await http.get(`/orders/${key}`)).json().value,
          write: (key, value) => http.put(`/orders/${key}`, { json: { value } }),
        }),
      },
    },
    pages: {
      executor: 'constant-vus',
      vus: 2,
      duration: '20s',
      workload: {
        kind: 'http',
        url: '/items',
        request: ({ iteration }) => ({ path: `/items/${iteration}` }),
        check: (answer) => answer.status === 200,
      },
    },
  },
  faults: [
    { kind: 'partition', between: ['api', 'redis'], at: '5s', duration: '2s' },
    { kind: 'empty-cache', target: 'api', at: '12s', duration: '1s' },
  ],
  checks: { noDebt: (history) => history.filter(({ output }) => Number(output) < 0) },
});
