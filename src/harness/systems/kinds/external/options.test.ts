import { expect, test } from 'vitest';
import { factsOf } from '../../registry.ts';
import { external, type ExternalOptions, externalSchema } from './options.ts';

const parse = (options: ExternalOptions) => externalSchema.safeParse(external(options));
const factsFor = (options: ExternalOptions) => factsOf(externalSchema.parse(external(options)));

test('containers that publish no port are members, and get no requests', () => {
  const facts = factsFor({ services: { api: ['shop:80'], db: [] }, containers: { api: 'a', 'db-1': 'b', 'db-2': 'c' } });
  expect(facts.members.map(({ id }) => id)).toEqual(['api', 'db-1', 'db-2']);
  expect(facts).toMatchObject({ services: ['api'], httpEndpoints: ['shop:80'], offers: { network: true } });
});

test('a service needs an address or a container', () => {
  expect(parse({ services: { db: [] } }).error?.issues).toMatchObject([{ path: ['services', 'db'] }]);
});

test.each<ExternalOptions>([{}, { processes: { api: 4711 }, containers: { db: 'b' } }])(
  'network faults are refused with %j',
  (options) => {
    const { offers } = factsFor({ services: { db: ['db:5432'], api: ['shop:80'] }, ...options });
    expect(offers.network).toContain('names containers and no processes');
  },
);
