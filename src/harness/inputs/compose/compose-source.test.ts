import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import type { ComposeModel } from '../../systems/kinds/compose/model.ts';
import { outlineOf } from '../../systems/kinds/compose/outline.ts';
import { composeSource } from './compose-source.ts';

/** Evaluates the source, with a `compose` that returns its arguments. */
function written(services: object, files = ['compose.yaml'], profiles: string[] = []) {
  const model = { services } as ComposeModel;
  const { source } = composeSource({ name: 'shop', module: 'harness', files, profiles, model, outline: outlineOf(model) });
  const script = source.replaceAll(/^import .*;$/gm, '').replace('export default defineScenario', '');
  return runInNewContext(script, { compose: (...args: unknown[]) => args });
}

test('it loads the front and crashes one of its replicas, never a job', () => {
  const { system, faults } = written({
    migrate: {},
    db: { ports: ['5432:5432'] },
    shop: { ports: ['3000'], deploy: { replicas: 2 }, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  });
  expect(system).toEqual(['compose.yaml', {}, { requestsTo: 'shop', ports: 'free' }]);
  expect(faults).toMatchObject([{ kind: 'crash', target: 'shop-1' }]);
});

test.each([
  [['CMD', 'curl', '-f', 'http://localhost:3000/api/health'], '/api/health'],
  [`node -e "fetch('http://127.0.0.1:3000/up')"`, '/up'],
  ['wget -qO- localhost:3000/up || exit 1', '/up'],
  ['curl http://localhost:9000/of-another-port', '/'],
  ['curl http://localhost:3000/up?token=secret', '/'],
  ['curl -H "Authorization: secret" http://localhost:3000/up', '/'],
  ['curl http://localhost:3000/$$PREFIX/up', '/'],
  [undefined, '/'],
])('with the health check %j it asks for %s', (command, url) => {
  const { loads } = written({ api: { ports: ['3000'], healthcheck: { test: command } } });
  expect(loads.requests.workload).toMatchObject({ kind: 'http', url });
});

test.each([[['6379']], [['443']], [['50051']], [[]]])('a system with the ports %j gets no requests of HTTP', (ports) => {
  expect(written({ store: { ports } }).loads.requests.workload.kind).toBe('function');
});

test('names stay text', () => {
  const name = `a'"\`\${b}\\\n\u2028throw 1;//`;
  const { system, faults } = written({ [name]: { ports: ['80'] }, [`${name}2`]: {} }, [name, 'b.yaml'], [name]);
  expect(system).toEqual([[name, 'b.yaml'], {}, { requestsTo: name, profiles: [name], ports: 'free' }]);
  expect(faults).toMatchObject([{ target: name }]);
});

test.each([
  ['itzg/minecraft-server', '25565', 'function'],
  ['logstash:7.16.1', '5000', 'function'],
  ['php:8-fpm', '9000', 'function'],
  ['vectorized/redpanda:v22', '8081', 'function'],
  ['gitea/gitea', '3000', 'http'],
  [undefined, '25565', 'http'],
])('the image %s at the port %s gets a workload of the kind %s', (image, port, kind) => {
  expect(written({ one: { image, ports: [port] } }).loads.requests.workload.kind).toBe(kind);
});
