import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, type Members, node, pricing, requests } from '../members.ts';

export const members = (form: Form): Members => ({ pricing, api: node('grpc-no-deadline/api.js', form, ['pricing']) });

export default defineScenario({
  name: 'grpc-no-deadline',
  description: 'A Node service asks a gRPC service for prices.',
  system: processes(members(chosenForm())),
  loads: { price: requests('GET', '/price') },
});
