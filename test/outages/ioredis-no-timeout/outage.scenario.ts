import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, node, redis, requests } from '../members.ts';

export const members = (form: Form): Members => ({ redis, api: node('ioredis-no-timeout/api.js', form, ['redis']) });

export default defineScenario({
  name: 'ioredis-no-timeout',
  description: 'A Node service reads sessions from Redis with ioredis.',
  system: processes(members(chosenForm())),
  loads: { session: requests('GET', '/session') },
});
