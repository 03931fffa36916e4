import { expect, test } from 'vitest';
import { Random } from '../../../../runtime/random.ts';
import { chooseMembers } from '../../../faults/members/selector.ts';
import { trafficBetween } from '../../../faults/network/traffic.ts';
import { problemsOf } from '../../../options/options.ts';
import { definition } from '../../services/options.ts';
import { frontOf } from './front.ts';
import { parseComposeModel } from './model.ts';
import { compose, type ComposeFiles, composeFileSchema } from './options.ts';
import { knownMembers, outlineOf, outlineProblems, servicesByPublishedPort } from './outline.ts';

function outlined(services: string, written: ComposeFiles = compose()) {
  const system = composeFileSchema.parse(written);
  const outline = outlineOf(parseComposeModel(`services: { ${services} }`), system[definition]);
  const front = frontOf(outline, system.requestsTo, system[definition])?.service;
  return {
    members: knownMembers(outline),
    problems: outlineProblems(outline, system),
    front: `${front?.name}:${front?.ports[0]}`,
  };
}

test.each([{ api: 8080 }, { db: 5432, api: 8080 }, { api: { port: 8080, count: 1 } }, {}])(
  "with %j, the target 'all' means every service, and the side 'all' everybody else",
  (services) => {
    const { members: everybody } = outlined('api: {}, db: {}, seed: {}', compose('.', services));
    const choice = { system: {}, everybody, random: new Random(1) };
    expect([chooseMembers('all', choice), chooseMembers('db', choice)]).toEqual([['api', 'db', 'seed'], ['db']]);
    expect(trafficBetween(['api', 'all'], choice).sides).toEqual(['api', 'db, seed']);
  },
);

test('replicas are members, jobs are none, and no name hides a word of faults', () => {
  const { members } = outlined(
    `api: { deploy: { replicas: 2 }, depends_on: { migrate: { condition: service_completed_successfully } } },
     migrate: {}, seed: {}, off: { scale: 0 }, client: {}, leader: {}, constructor: {}, My_db.1: { scale: 3 }`,
    compose('.', { seed: { job: true }, 'My_db.1': { count: 1 } }),
  );
  expect(members.map(({ id, service }) => `${id} of ${service}`)).toEqual([
    'api-1 of api',
    'api-2 of api',
    'client-1 of client',
    'leader-1 of leader-service',
    'constructor of constructor',
    'My_db.1 of My_db.1',
  ]);
});

const SHOP = "api: { ports: ['9229:9229', '3000'] }, db: { ports: ['5432:5432'] }, ui: { image: adminer, ports: ['8080:8080'] }";

test.for<[string, string, ComposeFiles?]>([
  ['api:3000', SHOP],
  ['edge:80', `${SHOP}, edge: { ports: ['443:443', '80:80'], depends_on: { api: {} } }`],
  ['api:3000', `${SHOP}, web: { expose: [80] }`],
  ['shop:8000', "dns: { ports: ['53:53/udp'] }, shop: { expose: ['8000/tcp'] }, z: { expose: [6379] }"],
  ['db:5432', SHOP, compose('.', { api: 3000, db: 5432 })],
  ['api:3000', SHOP, compose('.', { db: { port: 5432, ready: 'tcp' } })],
  ['ui:8080', SHOP, compose('.', { db: 5432 }, { requestsTo: 'ui' })],
  ['undefined:undefined', 'worker: {}'],
])("the load's requests go to %s: %#", ([front, services, written]) => {
  expect(outlined(services, written).front).toBe(front);
});

test.for<[string, string, ComposeFiles?]>([
  ["services.stor: the compose file has no service 'stor'", 'store: {}', compose('.', { stor: 80 })],
  ["requestsTo: 'seed' is a one-off job", 'api: {}, seed: {}', compose('.', { seed: { job: true } }, { requestsTo: 'seed' })],
  ["metrics.db: the compose file has no service 'db'", 'api: {}', compose('.', {}, { metrics: { db: '/metrics' } })],
  ["two service instances would be called 'api-1'", 'api: { scale: 2 }, api-1: {}'],
  ['more than 32 replicas', 'api: { scale: 1000000000 }'],
  ['starts no service', ''],
])('a problem says: %s', ([problem, services, written]) => {
  expect(outlined(services, written).problems).toEqual([expect.stringContaining(problem)]);
});

test('an option of the system among the services is explained', () => {
  const { error } = composeFileSchema.safeParse(compose('.', { profiles: ['a'] } as never), { reportInput: true });
  expect(error && problemsOf(error, 'shop')).toEqual([expect.stringContaining('are the third argument')]);
});

test('functions stay out of what is sent to generators', () => {
  const system = composeFileSchema.parse(compose('a.yml', { api: 80, db: { ready: () => true } }));
  expect(structuredClone(system)).toEqual({ kind: 'compose-file', file: 'a.yml', services: { api: 80 } });
});

test('a published port leads to its service, and names a port that is not the main one', () => {
  const services = {
    api: { ports: ['3000:8080', '9000:9090'] },
    auth: { ports: ['127.0.0.1:4000:80'] },
    db: { ports: ['5432'] },
  };
  expect(servicesByPublishedPort(outlineOf({ services }))).toEqual({ 3000: 'api', 9000: 'api:9090', 4000: 'auth' });
});
