import { expect, test } from 'vitest';
import { removeServices } from './without.ts';

const createModel = () => ({
  services: {
    db: {},
    mail: {},
    api: { depends_on: { db: {}, mail: {} }, links: ['mail:smtp', 'db'] },
    vpn: { network_mode: 'service:api' },
  },
});

test('nobody waits for a service that is left out', () => {
  const model = createModel();
  removeServices(model, ['mail', 'vpn']);
  expect(model.services).toEqual({ db: {}, api: { depends_on: { db: {} }, links: ['db'] } });
});

test.for([
  ['mial', "did you mean 'mail'"],
  ['api', 'vpn shares the network, processes or volumes of api'],
] as const)('leaving out %s is refused', ([name, message]) => {
  expect(() => removeServices(createModel(), [name])).toThrow(message);
});
