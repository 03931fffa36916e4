import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, go, type Members, provider, requests } from '../members.ts';

export const members = (form: Form): Members => ({ provider, api: go('go-ignored-retry-after', form, ['provider']) });

export default defineScenario({
  name: 'go-ignored-retry-after',
  description: 'A Go service fetches exchange rates from a third party, with retries.',
  system: processes(members(chosenForm())),
  loads: { rates: requests('GET', '/rates') },
});
