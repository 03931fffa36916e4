import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type Form, go, type Members, provider, requests } from '../members.ts';

export const members = (form: Form): Members => ({ provider, api: go('go-unclosed-body', form, ['provider']) });

export default defineScenario({
  name: 'go-unclosed-body',
  description: 'A Go service fetches exchange rates from a third party.',
  system: processes(members(chosenForm())),
  loads: { rates: requests('GET', '/rates') },
});
