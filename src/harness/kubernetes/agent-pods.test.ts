// Uses the real client against a fake API server.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { V1Pod } from '@kubernetes/client-node';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { type AgentPodsOptions, startAgentPods } from './agent-pods.ts';
import { FakeApiServer } from './testing/fake-api-server.ts';
import { makePods, READY } from './testing/fake-kubelet.ts';

const JOB = {
  name: 'windtunnel-1a2b3c4d',
  image: 'windtunnel:1',
  agents: 2,
  token: 'a token of this test',
  cpu: '1',
  memory: '512Mi',
  nodeSelector: {},
  activeDeadlineSeconds: 3_660,
};

let api: FakeApiServer;
let folder: string;
let steps: string[];
beforeEach(async () => {
  api = await FakeApiServer.start();
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-kubernetes-'));
  writeFileSync(join(folder, 'config'), api.kubeconfig);
  vi.stubEnv('KUBECONFIG', join(folder, 'config'));
  steps = [];
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await api[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

function startPods(options: Partial<AgentPodsOptions> = {}) {
  const { signal } = new AbortController();
  return startAgentPods({ place: {}, job: JOB, clock: systemClock, signal, onStep: (step) => steps.push(step), ...options });
}

const waiting = (reason: string, message: string): V1Pod['status'] => ({
  phase: 'Pending',
  containerStatuses: [{ name: 'agent', state: { waiting: { reason, message } } } as never],
});

test('they are there, and then nothing is', async () => {
  makePods(api, () => READY);
  const pods = await startPods();
  expect(pods.agents.map(({ pod }) => pod)).toEqual([`${JOB.name}-0-x7k2p`, `${JOB.name}-1-x7k2p`]);
  expect(api.list('secrets')).toMatchObject([{ stringData: { token: JOB.token } }]);
  await pods[Symbol.asyncDispose]();
  expect(['jobs', 'secrets', 'pods'].flatMap((resource) => api.list(resource as 'jobs'))).toEqual([]);
  expect(steps).toEqual(['starting 2 agents as the job windtunnel-1a2b3c4d in the namespace load of test']);
});

test.each<[string, V1Pod['status'], string]>([
  [
    'an image that cannot be pulled',
    waiting('ErrImagePull', 'not found'),
    '0 of 2 agents are ready: the image windtunnel:1 cannot be pulled (ErrImagePull: not found)',
  ],
  [
    'an agent that ends at once',
    {
      containerStatuses: [
        {
          name: 'agent',
          state: { terminated: { exitCode: 1, reason: 'Error', message: "unknown option '--idle-limit'\n" } },
        } as never,
      ],
    },
    "0 of 2 agents are ready: windtunnel-1a2b3c4d-0-x7k2p ended: exit code 1\nunknown option '--idle-limit'",
  ],
])('%s ends it at once', async (_, status, message) => {
  makePods(api, () => status);
  await expect(startPods()).rejects.toThrow(expect.objectContaining({ name: 'KubernetesError', message }));
  expect(api.list('jobs')).toEqual([]);
});

test('no node has room: that may pass, but not after five minutes', async () => {
  const message = '0/3 nodes are available: 3 Insufficient cpu.';
  makePods(api, (number) =>
    number === 0
      ? READY
      : { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }] },
  );
  const clock = new VirtualClock();
  const started = startPods({ clock });
  const outcome = started.catch((error: Error) => error.message);
  await vi.waitFor(() => expect(steps).toHaveLength(2));
  clock.advance(301_000);
  expect(await outcome).toBe(`after 5m00s only 1 of 2 agents are ready: no node takes windtunnel-1a2b3c4d-1-x7k2p: ${message}`);
  expect(api.list('jobs')).toEqual([]);
});

test('the cluster makes no pods: its reason is an event', async () => {
  const message = 'Error creating: pods "a" is forbidden: exceeded quota: compute, requested: limits.cpu=1';
  api.add('events', 'load', { involvedObject: { name: JOB.name }, type: 'Warning', message } as object);
  const interruption = new AbortController();
  const started = startPods({ signal: interruption.signal });
  const outcome = started.catch((error: Error) => error.message);
  await vi.waitFor(() => expect(steps).toContain(`0 of 2 agents are ready: ${message}`));
  interruption.abort(new Error('interrupted'));
  expect(await outcome).toBe('interrupted');
  expect(api.list('jobs')).toEqual([]);
});

test('what the API server refuses, with its reason', async () => {
  const forbidden =
    'jobs.batch is forbidden: User "dev" cannot create resource "jobs" in API group "batch" in the namespace "load"';
  api.refuse = (request) => (request === 'create jobs' ? { code: 403, message: forbidden } : undefined);
  await expect(startPods()).rejects.toThrow(
    `cannot create the job of the agents: ${forbidden}. docs/guides/agents.md lists the permissions`,
  );
  api.refuse = () => ({ code: 404, message: 'namespaces "load" not found' });
  await expect(startPods()).rejects.toThrow('namespaces "load" not found: kubectl create namespace load');
  api.refuse = (request) => (request === 'create secrets' ? { code: 403, message: 'secrets is forbidden' } : undefined);
  await expect(startPods()).rejects.toThrow('cannot create the secret with the token: secrets is forbidden');
  expect(api.list('jobs')).toEqual([]);
  writeFileSync(join(folder, 'config'), api.kubeconfig.replace('a-token', 'another-token'));
  await expect(startPods()).rejects.toThrow("does not accept the credentials of the context 'test'");
  writeFileSync(join(folder, 'config'), api.kubeconfig);
  await api[Symbol.asyncDispose]();
  await expect(startPods()).rejects.toThrow(
    /the API server of the context 'test' cannot be reached at https:\S+ \(ECONNREFUSED\)/,
  );
});

test('a kubeconfig that is missing, unreadable, or lacks the context', async () => {
  await expect(startPods({ place: { context: 'tset' } })).rejects.toThrow(
    "the kubeconfig has no context 'tset'; did you mean 'test'? (there are test)",
  );
  writeFileSync(join(folder, 'config'), api.kubeconfig.replace('"current-context":"test"', '"current-context":""'));
  await expect(startPods()).rejects.toThrow('the kubeconfig has no current context (there are test)');
  vi.stubEnv('KUBECONFIG', join(folder, 'nothing'));
  await expect(startPods()).rejects.toThrow(/^the kubeconfig cannot be read: .*nothing/);
  vi.stubEnv('KUBECONFIG', '');
  vi.stubEnv('HOME', folder);
  await expect(startPods()).rejects.toThrow('there is no kubeconfig: write ~/.kube/config, or name a file in KUBECONFIG');
});
