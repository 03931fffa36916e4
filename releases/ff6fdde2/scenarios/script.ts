import { defineScenario, external, k6Script } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'script',
  description: 'A k6 script is the load.',
  system: external({ services: { api: ['127.0.0.1:3000'] } }),
  generators: 1,
  loads: k6Script('./load.js', { env: { BASE_URL: 'http://shop.localhost' }, addresses: { 'shop.localhost': 'api' } }),
});
