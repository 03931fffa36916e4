import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, java, type Members, redis, requests } from '../members.ts';

export const members = (form: Form): Members => ({ redis, api: java('Sessions', form, ['redis']) });

export default defineScenario({
  name: 'lettuce-dead-connection',
  description: 'A Java service reads sessions from Redis with Lettuce.',
  system: processes(members(chosenForm())),
  loads: { session: requests('GET', '/session') },
});
