// Checks docker-compose.yml. Images are pinned, ports are local, our programs accept their
// arguments, and names match the configuration of Prometheus and Grafana.

import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  type CommandDefinition,
  type Invocation,
  type OptionName,
  type OptionSpecs,
  parseInvocation,
} from '../../src/cli/command.ts';
import { node } from '../../src/cli/commands/node.ts';
import { run } from '../../src/cli/commands/run.ts';
import { systemOf } from '../../src/cli/options/system-options.ts';
import { tracesOf } from '../../src/cli/options/trace-options.ts';
import { SCRAPED_PORT } from '../../src/harness/observe/stack/checkout-stack.ts';
import { loadScenarios } from '../../src/harness/scenario/discover.ts';
import { withOverrides } from '../../src/harness/scenario/validate.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const NODES = ['n1', 'n2', 'n3'] as const;

interface Service {
  readonly image: string;
  readonly build?: { readonly context: string; readonly args: Record<string, string> };
  readonly command?: readonly string[];
  readonly ports?: readonly string[];
  readonly volumes?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly extra_hosts?: readonly string[];
  readonly healthcheck?: { readonly test?: readonly string[] };
  readonly profiles?: readonly string[];
  readonly depends_on?: Record<string, unknown>;
  readonly read_only?: boolean;
}

const read = (path: string): unknown => parse(readFileSync(join(ROOT, path), 'utf8'), { merge: true });

/** Fills in variables as compose does. */
const withDefaults = (text: string, variables: Readonly<Record<string, string>> = {}) =>
  text.replaceAll(/\$\{(\w+):-([^}]*)\}/g, (_, name: string, value: string) => variables[name] ?? value);

const compose = read('docker-compose.yml') as { services: Record<string, Service>; volumes: Record<string, unknown> };
/** Published ports, before variables are filled in. */
const PORTS = Object.values(compose.services).flatMap(({ ports }) => ports ?? []);
const { services } = compose;
const entries = Object.entries(services);

function service(name: string): Service {
  const found = services[name];
  if (found === undefined) throw new Error(`docker-compose.yml has no service '${name}'`);
  return found;
}

function invocationOf<Specs extends OptionSpecs>(name: string, command: CommandDefinition<Specs>): Invocation<Specs> {
  const [word, ...args] = service(name).command?.map((each) => withDefaults(each)) ?? [];
  expect({ node, run }[String(word)]).toBe(command);
  return parseInvocation(command, args);
}

const option = <Specs extends OptionSpecs>(invocation: Invocation<Specs>, name: OptionName<Specs, string>) =>
  invocation.options[name] as string;
const listOption = (invocation: Invocation, name: string) => (invocation.options[name] ?? []) as readonly string[];

/** Returns the published ports of a service by the port inside. */
const published = (name: string) =>
  new Map(
    service(name).ports?.map((port) => {
      const [, outside = '', inside = ''] = withDefaults(port).split(':');
      return [inside, outside];
    }),
  );

test('every image has a version', () => {
  const ours = [...NODES, 'harness'];
  for (const [name, { image }] of entries) {
    if (ours.includes(name)) expect(withDefaults(image), name).toBe('windtunnel:local');
    else expect(image, name).toMatch(/^[a-z]+\/[a-z]+:v?\d+\.\d+\.\d+$/);
  }
  const base = /^ARG BASE_IMAGE=(\S+)$/m.exec(readFileSync(join(ROOT, 'Dockerfile'), 'utf8'))?.[1];
  const builders = entries.filter(([, { build }]) => build !== undefined);
  // Parallel builds of one tag fail.
  expect(builders.map(([name]) => name)).toEqual(['n1']);
  const build = service('n1').build;
  expect(build?.context).toBe('.');
  expect(withDefaults(build?.args['BASE_IMAGE'] ?? '')).toBe(base);
  for (const name of ours) expect(service(name)).toMatchObject({ read_only: true, pull_policy: 'never' });
});

test('every port is published on loopback only, once, and can be changed as the documentation says', () => {
  expect(PORTS.length).toBeGreaterThan(8);
  for (const port of PORTS) expect(port).toMatch(/^127\.0\.0\.1:\$\{WINDTUNNEL_\w+_PORT:-\d+\}:\d+$/);
  const variables = PORTS.map((port) => /\{(\w+)/.exec(port)?.[1] ?? '');
  const outside = PORTS.map((port) => withDefaults(port).split(':')[1] ?? '');
  for (const each of [variables, outside]) expect(new Set(each).size).toBe(PORTS.length);
  const page = readFileSync(join(ROOT, 'docs/reference-cluster/containers.md'), 'utf8');
  const documented = [...page.matchAll(/`(WINDTUNNEL_\w+_PORT)` \| (\d+) /g)].map(([, name, port]) => [name, port]);
  expect(new Map(documented as [string, string][])).toEqual(new Map(variables.map((name, at) => [name, outside[at] ?? ''])));
});

test('nodes advertise the port that they are published at, whichever it is', () => {
  const [port = ''] = service('n2').ports ?? [];
  const variables = { WINDTUNNEL_N2_PORT: '9999' };
  expect(withDefaults(port, variables)).toBe('127.0.0.1:9999:7401');
  for (const id of NODES)
    expect(service(id).command?.map((word) => withDefaults(word, variables))).toContain(
      '--advertise=n2=n2:7401,127.0.0.1:9999,localhost:9999',
    );
});

test('what is mounted is here, or a volume of its own', () => {
  const mounts = entries.flatMap(([, { volumes }]) => volumes ?? []).map((mount) => mount.split(':')[0] as string);
  expect(mounts.some((path) => path.startsWith('./'))).toBe(true);
  for (const mount of mounts) {
    if (mount.startsWith('.')) expect(existsSync(join(ROOT, mount)), mount).toBe(true);
    else expect(compose.volumes, mount).toHaveProperty([mount]);
  }
});

describe('the nodes', () => {
  test.each(NODES)('%s is started as `windtunnel node` understands it', (id) => {
    const invocation = invocationOf(id, node);
    expect(invocation.positionals).toEqual([]);
    expect(option(invocation, 'id')).toBe(id);
    expect(option(invocation, 'data')).toBe('/data');
    expect(service(id).volumes).toEqual([`${id}:/data`]);
    const others = NODES.filter((other) => other !== id);
    const grpcPort = (other: string) => option(invocationOf(other, node), 'listen').replace('0.0.0.0:', '');
    expect(listOption(invocation, 'peer')).toEqual(others.map((other) => `${other}=${other}:${grpcPort(other)}`));
    // Containers use names, and clients outside use published ports.
    expect(listOption(invocation, 'advertise')).toEqual(
      NODES.map((other) => {
        const inside = grpcPort(other);
        const outside = published(other).get(inside);
        return `${other}=${other}:${inside},127.0.0.1:${outside},localhost:${outside}`;
      }),
    );
    expect(service(id).healthcheck?.test).toEqual(['CMD', 'node', '/app/bin/healthcheck.js', '/readyz']);
    expect(existsSync(join(ROOT, 'bin/healthcheck.js'))).toBe(true);
  });

  test('have the ports that `windtunnel query` and `cluster up` are used to', () => {
    expect(NODES.flatMap((id) => [...published(id).values()])).toEqual(['7401', '7404', '7402', '7405', '7403', '7406']);
  });
});

test('the harness runs a scenario on all of them, and only when it is asked to', async () => {
  const invocation = invocationOf('harness', run);
  const system = systemOf(invocation);
  expect(system).toEqual({
    kind: 'external',
    endpoints: NODES.map((id) => `${id}:7401`),
    httpEndpoints: NODES.map((id) => `${id}:7404`),
    protocol: 'windtunnel',
  });
  const [scenario] = await loadScenarios(invocation.positionals, join(ROOT, 'scenarios'));
  if (scenario === undefined) throw new Error('it names no scenario');
  expect(withOverrides(scenario, { system }).system).toMatchObject({ ...system });
  expect(tracesOf(invocation, {})).toMatchObject({
    destination: { kind: 'otlp', url: expect.stringContaining('//jaeger:4318') },
  });
  expect(service('harness').profiles).toEqual(['load']);
  // Without Jaeger, spans would be lost and the run would be invalid.
  expect(Object.keys(service('harness').depends_on ?? {})).toEqual([...NODES, 'jaeger', 'prometheus']);
  const results = option(invocation, 'results');
  expect(service('harness').volumes).toEqual([`results:${results}`]);
});

describe('Prometheus', () => {
  const args = service('prometheus').command ?? [];
  const config = read('dashboards/prometheus/prometheus.yml') as {
    scrape_configs: { job_name: string; static_configs: { targets: string[] }[] }[];
    rule_files: string[];
  };
  const targets = (job: string) =>
    config.scrape_configs.flatMap(({ job_name: name, static_configs: all }) =>
      name === job ? all.flatMap(({ targets: own }) => own) : [],
    );

  test('reads the configuration and the rules of this checkout, and keeps exemplars', () => {
    const [mount] = service('prometheus').volumes ?? [];
    const [here = '', there = ''] = mount?.split(':') ?? [];
    const path = args.find((word) => word.startsWith('--config.file='))?.split('=')[1] ?? '';
    expect(path.startsWith(`${there}/`)).toBe(true);
    expect(join(here, path.slice(there.length + 1))).toBe('dashboards/prometheus/prometheus.yml');
    expect(config.rule_files).toEqual(['rules/*.yml']);
    expect(args).toContain('--enable-feature=exemplar-storage');
    expect(args.filter((word) => /receiver|lifecycle|admin/.test(word))).toEqual(['--web.enable-otlp-receiver']);
  });

  test('scrapes the nodes where they serve HTTP', () => {
    const http = (id: string) => option(invocationOf(id, node), 'http').replace('0.0.0.0:', '');
    expect(targets('windtunnel-node')).toEqual(NODES.map((id) => `${id}:${http(id)}`));
  });

  test('gets pushes from the harness inside, and scrapes one beside the containers', () => {
    expect(option(invocationOf('harness', run), 'push-metrics')).toBe('http://prometheus:9090');
    expect(targets('windtunnel-harness')).toEqual([`host.docker.internal:${SCRAPED_PORT}`]);
    expect(service('prometheus').extra_hosts).toEqual(['host.docker.internal:host-gateway']);
  });
});

test('Grafana finds Prometheus and Jaeger, its dashboards, and traces by their exemplars', () => {
  interface DataSource {
    readonly uid: string;
    readonly url: string;
    readonly jsonData?: {
      readonly exemplarTraceIdDestinations?: readonly { readonly datasourceUid?: string; readonly url?: string }[];
    };
  }
  const { datasources } = read('dashboards/grafana/provisioning/datasources/windtunnel.yaml') as {
    datasources: DataSource[];
  };
  const hosts = datasources.map(({ url }) => new URL(url).hostname);
  expect(hosts).toEqual(['prometheus', 'jaeger']);
  for (const host of hosts) expect(service(host)).toBeDefined();
  const destinations = datasources[0]?.jsonData?.exemplarTraceIdDestinations ?? [];
  expect(destinations.map(({ datasourceUid }) => datasourceUid)).toEqual([undefined]);
  const [page = ''] = destinations.flatMap(({ url }) => url ?? []);
  const address = withDefaults(service('grafana').environment?.['JAEGER_PAGE'] ?? '');
  expect(page).toBe('${JAEGER_PAGE}/trace/$${__value.raw}');
  expect([...published('jaeger').values()]).toContain(new URL(address).port);

  const { providers } = read('dashboards/grafana/provisioning/dashboards/windtunnel.yaml') as {
    providers: { options: { path: string } }[];
  };
  expect(service('grafana').volumes).toContain(`./dashboards/grafana/dashboards:${providers[0]?.options.path}:ro`);
  expect(service('grafana').volumes).toContain('./dashboards/grafana/provisioning:/etc/grafana/provisioning:ro');
});
