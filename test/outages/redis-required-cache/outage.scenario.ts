import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, python, redis, requests } from '../members.ts';

export const members = (form: Form): Members => ({ cache: redis, api: python('redis-required-cache/api.py', form, ['cache']) });

export default defineScenario({
  name: 'redis-required-cache',
  description: 'A Flask service caches rendered pages in Redis.',
  system: processes(members(chosenForm())),
  loads: { page: requests('GET', '/page') },
  resilience: { optional: ['cache'] },
});
