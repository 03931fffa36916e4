import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, nats, node, requests } from '../members.ts';

export const members = (form: Form): Members => ({ broker: nats, api: node('nats-gives-up/api.js', form, ['broker']) });

export default defineScenario({
  name: 'nats-gives-up',
  description: 'A Node service publishes events to NATS.',
  system: processes(members(chosenForm())),
  loads: { events: requests('POST', '/events') },
});
