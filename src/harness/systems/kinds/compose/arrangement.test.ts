import { expect, test } from 'vitest';
import { known } from '../../../../runtime/assert.ts';
import { type ModelService, parseComposeModel } from './model.ts';
import { outlineOf } from './outline.ts';
import { publicationOf, shortForm } from './ports.ts';
import { publish } from './publishing.ts';
import { splitReplicas } from './replicas.ts';
import { setVariables } from './variables.ts';

test.for([
  [80, '80/tcp'],
  ['::1:9000:90/tcp', '[::1]:9000:90/tcp'],
  ['127.0.0.2::82/tcp', '127.0.0.2::82/tcp'],
  [{ target: 70, published: '7000-7005' }, '7000-7005:70/tcp'],
  [{ target: 53, published: 0, host_ip: '::', protocol: 'udp' }, '[::]::53/udp'],
] as const)('the port %j is %s', ([printed, short]) => {
  expect(shortForm(publicationOf(printed))).toBe(short);
});

test('replicas keep the name of their service, and what names it follows them', () => {
  const model = parseComposeModel(`services:
  api: { scale: 2, networks: { default: { aliases: [api] } }, ports: ['80:80', '81'] }
  edge: { depends_on: { api: { condition: service_healthy } }, links: ['api:shop'], volumes_from: ['service:api:ro'], pid: 'service:api' }`);
  splitReplicas(model, outlineOf(model));
  const networks = { default: { aliases: ['api'] } };
  expect(model.services).toEqual({
    'api-1': { networks, ports: ['80:80/tcp', '81/tcp'] },
    'api-2': { networks, ports: ['81/tcp'] },
    edge: {
      depends_on: { 'api-1': { condition: 'service_healthy' }, 'api-2': { condition: 'service_healthy' } },
      links: ['api-1:shop', 'api-2:shop'],
      volumes_from: ['api-1:ro'],
      pid: 'service:api-1',
    },
  });
});

test.for([
  ['8080:80', 8080, []],
  ['127.0.0.1:8080:80', 20_000, ['10.0.0.2:20000:80/tcp']],
  ['8080-8081:80', 20_000, ['10.0.0.2:20000:80/tcp']],
  ['8080:80/udp', 20_000, ['10.0.0.2:20000:80/tcp']],
] as const)('on a remote engine, %s is dialled at %i', ([given, dialled, added]) => {
  const model = { services: { api: { ports: [given] } } };
  expect(publish(model, 'api', 80, { kind: 'remote', host: '10.0.0.2', bindAddress: '10.0.0.2' }, [20_000])).toBe(dialled);
  expect(model.services.api.ports).toEqual([given, ...added]);
});

function variables(environment: Record<string, unknown>, env = {}) {
  const service: ModelService = { environment };
  const outline = known(outlineOf({ services: { api: service } }, { api: { env } })[0], 'a service');
  return { elsewhere: setVariables(service, 'api-2', outline, 'http://ours:1/v1/traces'), ...service.environment };
}

test("the file's variables replace ours, and the scenario's replace the file's", () => {
  const own = { OTEL_SERVICE_NAME: 'shop', OTEL_RESOURCE_ATTRIBUTES: 'a=b', OTEL_EXPORTER_OTLP_ENDPOINT: null, PRICE: '1' };
  expect(variables(own, { PRICE: '$2' })).toMatchObject({
    elsewhere: undefined,
    OTEL_SERVICE_NAME: 'shop',
    OTEL_RESOURCE_ATTRIBUTES: 'a=b,windtunnel.member=api-2',
    OTEL_EXPORTER_OTLP_ENDPOINT: 'http://ours:1',
    PRICE: '$$2',
  });
});

test('a service with a collector of its own keeps it, unless the scenario removes it', () => {
  const own = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4317' };
  expect(variables(own)).toEqual({ ...own, elsewhere: 'OTEL_EXPORTER_OTLP_ENDPOINT' });
  expect(variables(own, { OTEL_EXPORTER_OTLP_ENDPOINT: undefined })).toMatchObject({
    OTEL_EXPORTER_OTLP_ENDPOINT: 'http://ours:1',
  });
});
