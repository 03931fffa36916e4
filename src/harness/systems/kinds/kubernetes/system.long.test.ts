// What a real cluster cannot show. system.cluster.long.test.ts has the rest.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type Clock, systemClock } from '../../../../runtime/clock.ts';
import { runScenario } from '../../../run/run.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import { FailedStartError } from '../../running-system.ts';
import { kubernetes, kubernetesSchema } from './options.ts';
import { attachKubernetes, type KubernetesSystem } from './system.ts';
import { StandIn } from './testing/stand-in.ts';

const PATIENCE = { timeout: 30_000, interval: 10 };
const API = { labels: { app: 'api' } };

let api: StandIn;
let folder: string;
let system: KubernetesSystem | undefined;
/** The limits of answers, which pass only when a test says so. */
const limits = new Map<() => void, number>();
const clock: Clock = {
  ...systemClock,
  scheduleBackground(delayMs, callback) {
    if (delayMs < 2_000) return systemClock.scheduleBackground(delayMs, callback);
    limits.set(callback, delayMs);
    return () => void limits.delete(callback);
  },
};

function pass(delayMs: number): void {
  for (const [callback] of [...limits].filter(([, limitMs]) => limitMs === delayMs)) callback();
}

beforeEach(async () => {
  api = await StandIn.start();
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-workloads-'));
  writeFileSync(join(folder, 'config'), api.kubeconfig);
  vi.stubEnv('KUBECONFIG', join(folder, 'config'));
});
afterEach(async () => {
  await api[Symbol.asyncDispose]();
  await system?.stop();
  limits.clear();
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

async function attach(signal?: AbortSignal, readyWithin = 50): Promise<KubernetesSystem> {
  const valid = kubernetesSchema.parse(kubernetes({ services: { api: { ...API, readyWithin } } }));
  system = await attachKubernetes({ system: valid, logFolder: folder, clock, signal });
  await vi.waitFor(() => expect([...limits.values()]).toContain(35_000), PATIENCE);
  return system;
}

const restarted = (restartCount: number, exitCode: number, reason = 'Error') => ({
  restartCount,
  lastState: { terminated: { exitCode, reason } },
});
const told = (...story: string[]) =>
  vi.waitFor(
    () => expect(system?.events.map((event) => (event.type === 'exited' ? event.how : event.type))).toEqual(story),
    PATIENCE,
  );
const watchedFrom = (version: string) => vi.waitFor(() => expect([...api.watches.values()]).toEqual([version]), PATIENCE);

test('a watch that ends is resumed; one that is forgotten or silent misses no restart', async () => {
  await attach();
  const story = ['started', 'exit code 3', 'started'];
  api.change(restarted(1, 3));
  api.tell();
  await told(...story);
  for (const watch of api.watches.keys()) watch.end();
  await watchedFrom('2');

  api.change(restarted(2, 137, 'OOMKilled'));
  api.tell('ERROR', { code: 410, reason: 'Expired' });
  story.push('SIGKILL, out of memory: its memory limit is too low', 'started');
  await told(...story);
  await watchedFrom('3');

  api.change(restarted(3, 137, 'ContainerStatusUnknown'));
  await vi.waitFor(() => (pass(35_000), expect([...api.watches.values()]).toEqual(['4'])), PATIENCE);
  await told(...story, 'for a reason that is not known', 'started');
});

test('a new pod is found although the watch does not tell of it', async () => {
  // Longer than the test may take.
  const { processes, notes } = await attach(undefined, 600_000);
  api.tell('DELETED');
  api.name = 'api-b';
  await told('started', 'its pod is gone, and the cluster did not report an exit code');
  await processes.restart('api');
  expect(system?.seen[0]?.pod?.metadata?.name).toBe('api-b');
  expect(notes).toEqual([expect.stringContaining('the pod api-a of api was deleted by something other')]);
});

test.each([
  [
    'shopp',
    1,
    'api has 0 pods with the labels app=api in the namespace shopp, not 1: check the options `labels` and `namespace`, and that the namespace exists',
  ],
  ['default', 2, "not 2: set the service's `count` to the number of its pods, or correct its `labels`"],
])('another number of pods in %s than %i is refused with its likely cause', async (namespace, count, words) => {
  const valid = kubernetesSchema.parse(kubernetes({ namespace, services: { api: { ...API, count } } }));
  await expect(attachKubernetes({ system: valid, logFolder: folder, clock })).rejects.toThrow(words);
});

test('a server that does not say what is allowed still has its refusal named before the load', async () => {
  api.mayWatch = false;
  await expect(attach()).rejects.toThrow('cannot watch pods with the labels app=api: User "ci" cannot watch resource "pods"');
});

test.each([
  [15_000, '15.0s', false],
  [2_000, '2.0s', true],
])('a silent server is given up after %i ms', async (limitMs, words, isInterrupted) => {
  api.isSilent = true;
  const interrupt = new AbortController();
  const attached = attach(interrupt.signal);
  await vi.waitFor(() => expect(api.unanswered).toBe(3), PATIENCE);
  if (isInterrupted) interrupt.abort();
  pass(limitMs);
  await expect(attached).rejects.toThrow(`cannot ask for permissions: the API server did not respond within ${words}`);
});

test('a member that does not come back is blamed only if the server says so', async () => {
  const { processes, events } = await attach();
  api.change({ ready: false, state: { waiting: { reason: 'CrashLoopBackOff' } }, ...restarted(0, 1) });
  api.tell();
  await told('started', 'exit code 1');
  await expect(processes.restart('api')).rejects.toThrow(FailedStartError);
  expect(events[2]).toMatchObject({ failedStart: 'late', outputTail: expect.stringContaining('has not started again') });

  api.isSilent = true;
  const restart = processes.restart('api').catch((error: unknown) => error);
  await vi.waitFor(async () => {
    pass(15_000);
    expect(await Promise.race([restart, Promise.resolve()])).toMatchObject({ name: 'KubernetesError' });
  }, PATIENCE);
  expect(events).toHaveLength(3);
});

test('a wait for a member says what holds it up', async () => {
  const running = await attach(undefined, 600_000);
  api.change({ ready: false, state: { waiting: { reason: 'CrashLoopBackOff' } }, ...restarted(0, 1) });
  api.tell();
  await told('started', 'exit code 1');
  const back = running.processes.restart('api');
  await vi.waitFor(() => expect(running.awaited).toBe('api (CrashLoopBackOff)'), PATIENCE);
  api.change({ ready: true, state: { running: {} }, ...restarted(1, 1) });
  api.tell();
  await back;
  expect(running.awaited).toBeUndefined();
});

test('a run has Chaos Mesh cut a pod off and slow it, and proves it', async () => {
  const workload = { kind: 'http', url: '/' } as const;
  const scenario = {
    name: 'workloads',
    description: 'For a test.',
    system: kubernetes({ services: { api: { ...API, address: api.address } }, chaosMesh: true }),
    warmup: '0s',
    recovery: '100ms',
    loads: { load: { executor: 'constant-arrival-rate', rate: 20, duration: '3s', preAllocatedVUs: 20, workload } },
    faults: [
      { kind: 'disconnect', target: 'api', at: '1500ms', duration: '100ms' },
      { kind: 'delay-packets', target: 'api', delay: '20ms', at: '2500ms', duration: '100ms' },
    ],
  } as const;
  const result = await runScenario(validateScenario(scenario, 'workloads'), {
    folder,
    seed: 1,
    clock: systemClock,
    signal: new AbortController().signal,
    onStep: () => {},
    onProgress: () => {},
  });
  expect(result.faults.map(({ kind, proof }) => [kind, proof.proven, proof.observations])).toEqual([
    ['disconnect', true, expect.arrayContaining(['api is on the network again'])],
    ['delay-packets', true, expect.anything()],
  ]);
  expect(api.chaos.made).toMatchObject([
    { spec: { action: 'partition', selector: { pods: { default: ['api-a'] } } } },
    { spec: { action: 'delay', delay: { latency: '20ms' } } },
  ]);
  expect([...api.chaos.names]).toEqual([]);
});

test('a run is INVALID if the server cannot say at its end whether a member has died', { tags: 'nightly' }, async () => {
  const workload = { kind: 'http', url: '/' } as const;
  const scenario = {
    name: 'workloads',
    description: 'For a test.',
    system: kubernetes({ services: { api: { ...API, address: api.address } } }),
    warmup: '0s',
    loads: { load: { executor: 'shared-iterations', vus: 1, iterations: 1, workload } },
  } as const;
  const result = await runScenario(validateScenario(scenario, 'workloads'), {
    folder,
    seed: 1,
    clock: systemClock,
    signal: new AbortController().signal,
    onStep: (_, stage) => void (api.isSilent ||= stage === 'loading'),
    onProgress: () => {},
  });
  expect(result.invalid).toEqual([expect.stringMatching(/^exits and restarts of api may have been missed/)]);
});
