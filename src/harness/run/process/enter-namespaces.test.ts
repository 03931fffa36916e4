import { expect, test } from 'vitest';
import { validateScenario } from '../../scenario/validate.ts';
import { processes, type ProcessesSettings, type Service } from '../../systems/kinds/processes/options.ts';
import { enterNamespaces } from './enter-namespaces.ts';

const PRIVATE = { network: 'private' } as const;
const command = ['true'];

function scenario(name: string, settings: ProcessesSettings, services: Record<string, Service> = { api: { command } }) {
  const load = { executor: 'constant-vus', vus: 1, duration: '10s', workload: { kind: 'http', url: '/' } };
  return validateScenario({ name, description: name, system: processes(services, settings), loads: { load } }, name);
}

test('a scenario with links stays outside', async () => {
  expect(await enterNamespaces({ scenarios: [scenario('plain', {})], agents: {} })).toBeUndefined();
});

test('what cannot work inside is refused with 104', async () => {
  const inside = scenario('inside', PRIVATE);
  await expect(enterNamespaces({ scenarios: [inside], agents: {} })).rejects.toMatchObject({
    exitCode: 104,
    message: expect.stringContaining('agents cannot reach the private network of the scenario inside'),
  });
  await expect(enterNamespaces({ scenarios: [scenario('plain', {}), inside] })).rejects.toMatchObject({
    exitCode: 104,
    message: expect.stringContaining('plain uses the network of this machine'),
  });
});

test('a program that calls the command line is not replaced', async () => {
  await expect(enterNamespaces({ scenarios: [scenario('inside', PRIVATE)] })).rejects.toThrow(/only the command line/);
});

test('members share fixed ports only on a private network', () => {
  const redis = { command, count: 3, port: 6_379, ports: { bus: 16_379 } };
  expect(scenario('a', PRIVATE, { redis }).system).toMatchObject(PRIVATE);
  expect(() => scenario('a', {}, { redis })).toThrow(/redis.port.* cannot share the port 6379[^]*ports.bus.*network: 'private'/);
  expect(() => scenario('a', PRIVATE, { redis: { ...redis, ports: { bus: 6_379 } } })).toThrow(/6379 is given twice/);
  expect(() => scenario('a', PRIVATE, { redis: { ...redis, ports: { bus: 0 } } })).toThrow(/65535|65,535/);
});

test('a private network has a limit, and other networks are refused', () => {
  const many = Object.fromEntries(['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((name) => [name, { command, count: 32 }]));
  expect(() => scenario('a', PRIVATE, many)).toThrow(/at most 200 instances, not 224/);
  expect(() => scenario('a', { network: 'privat' as 'private' })).toThrow(/network.*'links'.*'private'/);
});
