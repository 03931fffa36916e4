import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, go, type Members, pricing, requests } from '../members.ts';

export const members = (form: Form): Members => ({ pricing, api: go('grpc-ended-watch', form, ['pricing']) });

export default defineScenario({
  name: 'grpc-ended-watch',
  description: 'A Go service serves a price from memory, which a gRPC stream keeps current.',
  system: processes(members(chosenForm())),
  loads: { price: requests('GET', '/price') },
});
