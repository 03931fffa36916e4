import { expect, test } from 'vitest';
import { isolate } from './isolation.ts';
import { type ComposeModel, parseComposeModel } from './model.ts';

const labels = { owner: 'run' };

async function isolated(printed: string, notes: string[] = []): Promise<ComposeModel> {
  const model = parseComposeModel(printed);
  const copied = new Set<string>();
  const copies = {
    add: async (mounts: readonly { source: string; isReadOnly: boolean }[]) =>
      mounts.forEach(({ source, isReadOnly }) => isReadOnly || copied.add(source)),
    placeOf: (source: string) => (copied.has(source) ? `/copy${source}` : source),
  };
  await isolate(model, { project: 'run', labels, copies, onNote: (note) => notes.push(note) });
  return model;
}

test('fixed names and writable folders are replaced, in the forms of Compose v1 and v2', async () => {
  const notes: string[] = [];
  const { services, volumes, networks } = await isolated(
    `services:
  db:
    container_name: shop-db
    build: { context: /shop, tags: [shop:1] }
    image: shop
    volumes: ['/pg$$1:/pg:rw', '/conf:/conf:ro,z', /anonymous, 'data:/data', 'seed:/seed:ro', 'bound:/bound', { type: bind, source: /up }]
  worker: { image: 'shop:latest', pull_policy: always }
volumes:
  data: { name: shop-data }
  seed: { name: seed, external: true }
  bound: { driver_opts: { o: bind, device: /bound } }
networks: { proxy: { name: traefik, external: true } }`,
    notes,
  );
  expect(services?.['db']).toEqual({
    build: { context: '/shop', labels: { 'windtunnel.built-for': 'run' } },
    image: 'run:0',
    labels: { ...labels, 'windtunnel.built': 'run:0' },
    networks: { default: { aliases: ['shop-db'] } },
    volumes: [
      '/copy/pg$$1:/pg:rw',
      '/conf:/conf:ro,z',
      '/anonymous',
      'data:/data',
      'seed:/seed:ro',
      'bound:/bound',
      { type: 'bind', source: '/copy/up' },
    ],
  });
  expect(services?.['worker']).toEqual({ image: 'run:0', labels, volumes: [] });
  expect(volumes).toEqual({
    data: { labels },
    seed: { name: 'seed', external: true },
    bound: { labels, driver_opts: { o: 'bind', device: '/copy/bound' } },
  });
  expect(networks?.['proxy']).toEqual({ labels, driver_opts: {} });
  expect(notes).toEqual([expect.stringContaining("external network 'traefik'")]);
});

test('labels, variables and flags that name a network get its new name', async () => {
  const { services } = await isolated(
    `services:
  api:
    labels: { traefik.docker.network: traefik, role: traefik }
    environment: { INGRESS_NETWORKS: 'edge,other', NAME: edge }
    command: [traefik, --providers.docker.network=traefik]
networks: { proxy: { name: traefik }, edge: { external: true } }`,
  );
  expect(services?.['api']).toMatchObject({
    labels: { 'traefik.docker.network': 'run_proxy', role: 'traefik' },
    environment: { INGRESS_NETWORKS: 'run_edge,other', NAME: 'edge' },
    command: ['traefik', '--providers.docker.network=run_proxy'],
  });
});

test('an external volume that a service may write to is replaced by a new one', async () => {
  const notes: string[] = [];
  const { volumes } = await isolated(
    "services: { db: { volumes: ['v:/v'] } }\nvolumes: { v: { name: pg, external: true } }",
    notes,
  );
  expect([volumes, notes]).toEqual([{ v: { labels } }, [expect.stringContaining("external volume 'pg'")]]);
});

test.each([
  ["volumes: ['v:/v']", "{ driver_opts: { type: nfs, device: ':/shop' } }", 'volumes.v is on :/shop'],
  ["volumes: ['v:/v:ro']", '{ driver: rexray }', "volumes.v has the driver 'rexray'"],
  ["volumes_from: ['container:db:rw']", '{}', 'services.api.volumes_from'],
  ["network_mode: 'container:db'", '{}', 'services.api.network_mode joins container:db'],
])('%s with %s is refused', async (service, volume, message) => {
  await expect(isolated(`services: { api: { ${service} } }\nvolumes: { v: ${volume} }`)).rejects.toThrow(message);
});
