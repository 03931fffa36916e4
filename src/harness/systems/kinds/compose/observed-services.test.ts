import { expect, test } from 'vitest';
import { findClusterSetting } from './cluster-settings.ts';
import type { ModelService } from './model.ts';
import { chooseObservedServices } from './observed-services.ts';
import { outlineOf } from './outline.ts';
import { readSettings } from './seal/settings.ts';

function choose(others: Record<string, ModelService>, network?: 'links') {
  const model = { services: { api: { expose: [80] }, ...others } };
  const outline = outlineOf(model);
  const { targets, notes } = chooseObservedServices(
    model,
    outline,
    readSettings({ model, directory: '/' }, outline),
    'api',
    network,
  );
  return { links: [...targets].map(([from, to]) => `${from}: ${to.join(' ')}`), notes };
}

const redis = (command: string): ModelService => ({ expose: [6379], command });
const peer: ModelService = { environment: { PEERS: 'n1:7000,n2:7000' } };

test.each<[string, Record<string, ModelService>, string[]]>([
  ['one service has no links', { api: { scale: 3 } }, []],
  ['replicas reach a database, but not each other', { api: { scale: 2 }, db: { expose: [5432] } }, ['api-1: db', 'api-2: db']],
  [
    'the front service has links only if it is called',
    { a: { environment: { URL: 'http://api/x' } }, b: { environment: { URL: 'pg://api:pw@db/api' } } },
    ['api: a b', 'a: api b', 'b: a'],
  ],
  [
    'a replica and a sentinel reach their primary directly',
    { main: redis(''), copy: redis('--replicaof main 6379'), watch: redis('redis-sentinel x') },
    ['api: main copy'],
  ],
  [
    'Redis Cluster has no links',
    { a: redis('--cluster-enabled yes'), init: { command: 'redis-cli --cluster create a:6379' } },
    [],
  ],
  ['a store on another port is known by its image', { a: { image: 'redis:7', expose: [7000] }, b: redis('') }, ['api: a b']],
  ['stores with unknown protocols have links', { db: { image: 'mongo:8' }, cache: { expose: [11_211] } }, ['api: db cache']],
  ['a replica set of MongoDB has no links', { db: { image: 'mongo:8', command: '--replSet rs0' } }, []],
  ['numbered services that name each other are peers', { n1: peer, n2: peer }, ['api: n1 n2']],
  ['an application may be called sentinel', { a: { image: 'acme/sentinel-api', command: 'price-sentinel' } }, ['api: a']],
  ['a collector of spans has no links', { jaeger: { expose: [16_686, 4318] } }, []],
])('%s', (_, services, links) => expect(choose(services).links).toEqual(links));

test('a note names the services that are left out', () => {
  expect(
    choose({ queue: { image: 'confluentinc/cp-kafka:7' }, db: { networks: { default: { ipv4_address: '10.0.0.2' } } } }),
  ).toEqual({
    links: [],
    notes: [
      expect.stringMatching(
        /queue tells its clients where to connect, to judge by its image; db has a fixed IP address.*'links'/,
      ),
    ],
  });
});

test.for([
  ['config', 'init.sql', 'CREATE TABLE jgroups_ping (seed_nodes text, seed_hosts text);', undefined],
  ['variable', 'POSTGRES_DB', 'jgroups', undefined],
  ['variable', 'SEED_NODES', '500', undefined],
  ['variable', 'SEED_NODES', 'a:7000,b:7000', 'SEED_NODES'],
  ['variable', 'discovery.seed_hosts', 'elsewhere', 'discovery.seed_hosts'],
  ['variable', 'JAVA_OPTS', '-Xmx1g -Djgroups.dns.query=a', '-Djgroups'],
  ['config', 'redis.conf', 'port 7000\ncluster-enabled yes', 'cluster-enabled yes'],
  ['config', 'watch.conf', 'sentinel monitor main a 6379 2', 'sentinel monitor'],
  ['file', 'redis.conf', 'cluster-enabled yes', undefined],
] as const)('the %s %s with %j', ([kind, name, text, setting]) =>
  expect(findClusterSetting({ kind, name, text }, ['a'])).toBe(setting),
);

test("the option network: 'links' overrules a guess", () => {
  expect(choose({ feed: { image: 'acme/orders-kafka' } }, 'links')).toEqual({ links: ['api: feed'], notes: [] });
});

test('a note says which services were taken for peers', () => {
  expect(choose({ n1: peer, n2: peer }).notes).toEqual([expect.stringMatching(/among n1, n2 were not read.*'links'/)]);
});
