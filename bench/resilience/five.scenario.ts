// The services of compose.yaml as processes, for a machine without a Docker engine.

import { defineScenario, processes, type Service } from '../../src/harness/scenario/scenario.ts';

function calling(...services: string[]): Service {
  return {
    command: [process.execPath, 'service.mjs'],
    env: ({ address }) => ({ CALLS: services.map((service) => address(service)).join(' ') }),
  };
}

export default defineScenario({
  name: 'five-services',
  description: 'Five HTTP services with five links.',
  system: processes({
    store: calling(),
    payments: calling(),
    pricing: calling('store'),
    orders: calling('store', 'payments'),
    gateway: calling('orders', 'pricing'),
  }),
  loads: { users: { executor: 'constant-vus', vus: 1, duration: '10s', workload: { kind: 'http', url: '/' } } },
});
