import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, python, redis, requests } from '../members.ts';

export const members = (form: Form): Members => ({
  redis,
  worker: { ...python('redis-dead-listener/worker.py', form, ['redis']), ready: { output: 'started' } },
  api: python('redis-dead-listener/api.py', form, ['redis']),
});

export default defineScenario({
  name: 'redis-dead-listener',
  description: 'A Flask service publishes commands in Redis, and a worker listens for them.',
  system: processes(members(chosenForm())),
  loads: { commands: requests('POST', '/commands') },
});
