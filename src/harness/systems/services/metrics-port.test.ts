import { expect, test } from 'vitest';
import { validateScenario } from '../../scenario/validate.ts';
import { metricsAt } from '../found/metrics-paths.ts';
import { definition } from './options.ts';

const loads = { pages: { executor: 'constant-vus', vus: 1, duration: '1s', workload: { kind: 'http', url: '/' } } };
const validate = (system) => validateScenario({ name: 'shop', description: 'A shop.', system, loads }).system;

function validateService(kind, service) {
  const program = kind === 'processes' ? { command: ['node'] } : { image: 'api' };
  const [{ metrics, metricsPort, [definition]: whole }] = validate({
    kind,
    services: { api: { ...program, ...service } },
  }).services;
  return [metrics, metricsPort, whole.ports];
}

test.each([
  ['processes', { ports: ['admin'], metricsPort: 'admin' }, ['/metrics', 'admin', ['admin']]],
  ['processes', { ports: ['metrics'], metrics: '/stats' }, ['/stats', 'metrics', ['metrics']]],
  ['processes', { metricsPort: 9464 }, ['/metrics', 'metrics-9464', { 'metrics-9464': 9464 }]],
  ['containers', { port: 80, ports: { peer: 81 }, metricsPort: 82 }, ['/metrics', 'metrics-82', { peer: 81, 'metrics-82': 82 }]],
  ['containers', { port: 80, ports: { peer: 81 }, metricsPort: 81 }, ['/metrics', 'peer', { peer: 81 }]],
  ['containers', { port: 80, ports: { metrics: 81 }, metricsPort: 80 }, ['/metrics', undefined, { metrics: 81 }]],
])('%s with %j', (kind, service, expected) => {
  expect(validateService(kind, service)).toEqual(expected);
});

test.each([
  [{ metricsPort: 'admin' }, "the service has no port 'admin'"],
  [{ ports: ['peer'], metricsPort: 9464 }, "must be one of the service's `ports`: peer"],
  [{ count: 2, metricsPort: 9464 }, '9464'],
])('%j is refused', (service, message) => {
  expect(() => validateService('processes', service)).toThrow(message);
});

test('a service that already runs is scraped at its second port, and others at their own', () => {
  const services = { db: ['db.test:5432'], web: ['web.test:80'], api: ['one.test:50051', '[::1]:50051'] };
  const system = validate({ kind: 'external', services, metrics: { web: '/m', api: '/stats' }, metricsPort: { api: 9464 } });
  expect(metricsAt(system).map(({ instance, endpoint, path }) => `${instance} ${endpoint}${path}`)).toEqual([
    'api-1 one.test:9464/stats',
    'api-2 [::1]:9464/stats',
    'web web.test:80/m',
  ]);
});

test('members on one host cannot share the port, because their counts would double', () => {
  const system = { kind: 'external', services: { api: ['one.test:1', 'one.test:2'] }, metricsPort: { api: 9464 } };
  expect(() => validate(system)).toThrow('several members on one host');
});
