import { expect, test } from 'vitest';
import { leadToLinks, mayConnectByAddress } from './linking.ts';

test('a member is led to the links of those with which it shares a network, and a job is not', () => {
  const services = {
    db: { networks: { back: { ipv4_address: '10.9.0.254' } } },
    api: { networks: { front: null, back: null }, links: ['db:store'] },
    edge: { networks: { front: null } },
    migrate: { networks: { back: null } },
  };
  const model = { services, networks: { back: { ipam: { config: [{ subnet: '10.9.0.0/24' }] } } } };
  const networks = leadToLinks(model, ['db', 'api', 'edge'], 'run');
  expect(Object.values(services).map((service) => service.external_links)).toEqual([
    ['api.windtunnel-link:api'],
    ['edge.windtunnel-link:edge', 'db.windtunnel-link:db', 'db.windtunnel-link:store'],
    ['api.windtunnel-link:api'],
    undefined,
  ]);
  expect(services.api).toMatchObject({ links: [], depends_on: { db: { condition: 'service_started' } } });
  expect(networks.get('db')).toEqual([{ name: 'run_back', aliases: ['db.windtunnel-link'], address: '10.9.0.253' }]);
});

test.for([
  [{ networks: { back: null } }, false],
  [{ networks: { back: { ipv4_address: '10.9.0.2' } } }, true],
  [{ volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro'] }, true],
])('with the service %j, connections may go to IP addresses: %s', ([service, may]) => {
  expect(mayConnectByAddress({ services: { service } })).toBe(may);
});
