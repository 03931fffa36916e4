// Uses the real client against a fake API server.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { V1Pod } from '@kubernetes/client-node';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { FakeApiServer } from '../../kubernetes/testing/fake-api-server.ts';
import { READY } from '../../kubernetes/testing/fake-kubelet.ts';
import { runScenario } from '../../run/run.ts';
import { validateScenario } from '../../scenario/validate.ts';
import { kubernetes, type KubernetesOptions, kubernetesSchema } from './options.ts';
import { attachKubernetes, type KubernetesSystem } from './system.ts';

let api: FakeApiServer;
let folder: string;
let attached: KubernetesSystem[];
/** Exit code of a pod's program when it is asked to end. */
let exitCode: number;
let made: number;
beforeEach(async () => {
  api = await FakeApiServer.start();
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-workloads-'));
  writeFileSync(join(folder, 'config'), api.kubeconfig);
  vi.stubEnv('KUBECONFIG', join(folder, 'config'));
  [attached, exitCode, made] = [[], 137, 0];
  api.endPod = (pod) => end(pod.metadata.name);
  for (const app of ['api', 'api', 'db']) startPod(app);
});
afterEach(async () => {
  await Promise.all(attached.map((cluster) => cluster.stop()));
  vi.unstubAllEnvs();
  await api[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

function startPod(app: string): void {
  const metadata = { name: `${app}-${++made}`, labels: { app } };
  api.add('pods', 'load', { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [] }, status: READY } as V1Pod);
}

/** The pod's status shows the exit code, then the pod disappears, then another one appears. */
function end(name: string): void {
  const pod = api.list('pods').find(({ metadata }) => metadata.name === name);
  if (pod === undefined) throw new Error(`there is no pod ${name}`);
  api.modify('pods', pod, {
    status: { containerStatuses: [{ name: 'main', restartCount: 0, state: { terminated: { exitCode } } }] },
  });
  api.remove('pods', pod);
  startPod(pod.metadata.labels?.['app'] ?? '');
}

const pods = () => api.list('pods').map(({ metadata }) => metadata.name);

const SERVICES = { db: { labels: { app: 'db' } }, api: { labels: { app: 'api' }, count: 2 } };

async function attach(options: Partial<KubernetesOptions> = {}): Promise<KubernetesSystem> {
  const system = kubernetesSchema.parse(kubernetes({ services: SERVICES, ...options }));
  const cluster = await attachKubernetes({ system, logFolder: folder, clock: systemClock });
  attached.push(cluster);
  return cluster;
}

test('a pod is killed, and its member lives on in the one that the cluster makes', async () => {
  const cluster = await attach();
  expect(cluster.members.map(({ id }) => id)).toEqual(['db', 'api-1', 'api-2']);
  expect(await cluster.processes.crash('api-1')).toBe('SIGKILL');
  await cluster.processes.restart('api-1');
  expect(pods()).toEqual(['api-2', 'db-3', 'api-4']);
  exitCode = 0;
  expect(await cluster.processes.shutDown('api-1')).toBe('exit code 0');
  await cluster.processes.restart('api-1');
  expect(pods()).toEqual(['api-2', 'db-3', 'api-5']);
  expect(cluster.events.flatMap((event) => (event.type === 'exited' ? [event.expected] : []))).toEqual([true, true]);
});

test('one that ends by itself is seen', async () => {
  const cluster = await attach();
  end('db-3');
  const surprise = expect.objectContaining({ type: 'exited', member: 'db', expected: false, how: 'SIGKILL' }) as unknown;
  await vi.waitFor(() => expect(cluster.events).toContainEqual(surprise), { timeout: 30_000, interval: 20 });
});

test('what keeps it from being disturbed is told', async () => {
  const one = { api: { labels: { app: 'api' } } };
  await expect(attach({ services: one })).rejects.toThrow('api has 2 pods with the labels app=api in the namespace load, not 1');
  api.refuse = (request) => (request === 'list networkchaos' ? { code: 404, message: '404 page not found' } : undefined);
  await expect(attach({ chaosMesh: true })).rejects.toThrow('Chaos Mesh is not installed in the cluster of test');
  api.refuse = (request) => (request === 'delete pods' ? { code: 403, message: 'pods "db-3" is forbidden' } : undefined);
  const cluster = await attach();
  await expect(cluster.processes.crash('db')).rejects.toThrow('cannot delete the pod db-3: pods "db-3" is forbidden');
});

test('a run kills a pod, cuts one off and slows one, and proves it', async () => {
  const server = createServer((_, response) => response.end('ok'));
  await new Promise<void>((listening) => void server.listen(0, '127.0.0.1', listening));
  // What Chaos Mesh reports when a fault is in force.
  const conditions = ['Selected', 'AllInjected'].map((type) => ({ type, status: 'True' }));
  api.onChange((change, resource, object) => {
    if (change === 'ADDED' && resource === 'networkchaos') api.modify(resource, object, { status: { conditions } });
  });
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const services = { db: SERVICES.db, api: { ...SERVICES.api, address } };
  const workload = { kind: 'http', url: '/' } as const;
  const scenario = {
    name: 'workloads',
    description: 'For a test.',
    system: kubernetes({ services, chaosMesh: true }),
    warmup: '500ms',
    recovery: '100ms',
    loads: { load: { executor: 'constant-arrival-rate', rate: 50, duration: '5s', preAllocatedVUs: 50, workload } },
    faults: [
      { kind: 'crash', target: 'api-1', at: '1s', duration: '500ms' },
      { kind: 'disconnect', target: 'db', at: '2s', duration: '500ms' },
      { kind: 'delay-packets', target: 'api', delay: '20ms', at: '3s', duration: '500ms' },
    ],
  } as const;
  try {
    const result = await runScenario(validateScenario(scenario, 'workloads'), {
      folder,
      seed: 1,
      clock: systemClock,
      signal: new AbortController().signal,
      onStep: () => {},
      onProgress: () => {},
    });
    expect(result.faults.map(({ kind, nodes, proof }) => [kind, nodes, proof.proven, proof.observations])).toEqual([
      ['crash', ['api-1'], true, expect.arrayContaining(['the process of api-1 ended by SIGKILL'])],
      ['disconnect', ['db'], true, expect.arrayContaining(['db is on the network again'])],
      ['delay-packets', ['api-1', 'api-2'], true, expect.anything()],
    ]);
    expect(api.list('networkchaos')).toEqual([]);
  } finally {
    server.close();
  }
});

test('a pod that no controller would make again is not deleted', async () => {
  const metadata = { name: 'bare', labels: { app: 'bare' }, creationTimestamp: new Date(0) };
  api.add('pods', 'load', { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [] }, status: READY } as V1Pod);
  const cluster = await attach({ services: { bare: { labels: { app: 'bare' } } } });
  await expect(cluster.processes.crash('bare')).rejects.toThrow('the pod bare is not deleted, because no controller');
  expect(pods()).toContain('bare');
});
