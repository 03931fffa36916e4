import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, java, type Members, redis, requests } from '../members.ts';

export const members = (form: Form): Members => ({ redis, api: java('Currencies', form, ['redis']) });

export default defineScenario({
  name: 'jedis-pipeline-leak',
  description: 'A Java service reads from Redis in a pipeline of Jedis.',
  system: processes(members(chosenForm())),
  loads: { currencies: requests('GET', '/currencies') },
});
