import { expect, test, vi } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { HealthWatch } from './health-watch.ts';
import { needsComposeToStart, needsOf, startInOrder } from './startup.ts';

function project(services, problems = {}) {
  const steps = [];
  const all = Object.entries(services).map(([name, service]) => ({
    name,
    needs: needsOf(service),
    start: async () => void steps.push(name),
    reach: async (condition) => (steps.push(`${name} ${condition}`), problems[name]),
  }));
  return { steps, started: startInOrder(all) };
}

test('a service starts when its dependencies meet their conditions', async () => {
  const { steps, started } = project({
    edge: { links: ['api:shop'] },
    api: { depends_on: { db: { condition: 'service_healthy' }, absent: { required: false } } },
    db: {},
  });
  await started;
  expect(steps).toEqual(['db', 'db service_healthy', 'api', 'api service_started', 'edge']);
});

test('a failed dependency stops only the services that require it', async () => {
  const needing = (required) => ({ depends_on: { db: { condition: 'service_healthy', required } } });
  const { steps, started } = project({ db: {}, lenient: needing(false), strict: needing(true) }, { db: 'has ended' });
  await expect(started).rejects.toThrow('strict was not started, because its dependency db has ended');
  expect([steps.includes('lenient'), steps.includes('strict')]).toEqual([true, false]);
});

test('Compose starts a service with hooks or inline secrets', () => {
  const services = [{ post_start: [] }, { secrets: ['key'] }, {}];
  expect(services.map((service) => needsComposeToStart(service, true))).toEqual([true, true, false]);
  expect(needsComposeToStart({ secrets: ['key'] }, false)).toBe(false);
});

function watched(Interval, isListening = true, runsChecks = true) {
  const State = { Running: true, StartedAt: '2020-01-01T00:00:00Z', Health: { Status: 'starting' } };
  const exec = vi.fn<(command: readonly string[]) => Promise<number>>(async () => 0);
  const watch = new HealthWatch({
    inspect: async () => ({ State: { ...State }, Config: { Healthcheck: { Test: ['CMD-SHELL', 'pg_isready'], Interval } } }),
    exec,
    runsChecks,
    checkPort: () => (isListening ? Promise.resolve() : Promise.reject(new Error('closed'))),
    clock: new VirtualClock(),
  });
  return { State, exec, status: async () => (await watch.read()).status };
}

test('the harness runs a rare health check itself, and its result holds for one start', async () => {
  const { State, exec, status } = watched(60e9);
  await expect.poll(status).toBe('healthy');
  expect(exec.mock.calls).toEqual([[['/bin/sh', '-c', 'pg_isready']]]);
  State.StartedAt = '2020-01-01T00:01:00Z';
  expect(await status()).toBe('starting');
});

test.for([
  ['that the engine runs often', 0.5e9, true],
  ['before the port is open', 60e9, false],
  ["if a proxy goes by the engine's checks", 60e9, true, false],
])('the harness runs no check %s', async ([, interval, isListening, runsChecks]) => {
  const { exec, status } = watched(interval, isListening, runsChecks);
  expect([await status(), await status(), await status(), exec.mock.calls]).toEqual(['starting', 'starting', 'starting', []]);
});
