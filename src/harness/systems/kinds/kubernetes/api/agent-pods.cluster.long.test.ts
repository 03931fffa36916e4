// Agents that never become ready, in a real cluster. test/e2e/load/agents.cluster.long.test.ts has those
// that do.
// @module-tag nightly

import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { systemClock } from '../../../../../runtime/clock.ts';
import { startAgentPods } from './agent-pods.ts';
import { apiAccess } from './api-access.ts';
import type { AgentJob } from './manifests.ts';
import { openTunnel } from './pod-tunnel.ts';
import { AGENT_JOB } from '../testing/agent-job.ts';
import { cluster, hasCluster, TestNamespace } from '../testing/cluster/cluster.ts';

/** Nothing listens there, in the cluster's own network. */
const UNPULLABLE = '127.0.0.1:1/agent:1';

describe.skipIf(!hasCluster)('agents that do not start', () => {
  let namespace: TestNamespace;
  let jobs = 0;
  beforeAll(async () => void (namespace = await TestNamespace.create()));
  afterAll(() => namespace[Symbol.asyncDispose]());
  afterEach(async () => {
    vi.unstubAllEnvs();
    expect(await namespace.kubectl('get', 'jobs,pods', '--output=name')).toBe('');
    await expect.poll(() => namespace.kubectl('get', 'secrets', '--output=name'), { timeout: 60_000, interval: 500 }).toBe('');
  });

  /** Returns the error's message. @param until interrupts the start when a step matches */
  function failure(job: Partial<AgentJob>, { until = /$^/, kubeconfig = cluster.kubeconfig, name = namespace.name } = {}) {
    vi.stubEnv('KUBECONFIG', kubeconfig);
    const interruption = new AbortController();
    return startAgentPods({
      place: { namespace: name },
      job: { ...AGENT_JOB, name: `agents-${++jobs}`, agents: 1, image: UNPULLABLE, cpu: '100m', ...job },
      clock: systemClock,
      signal: interruption.signal,
      onStep: (step) => until.test(step) && interruption.abort(new Error(`interrupted at: ${step}`)),
    }).then(
      () => 'they started',
      (error: Error) => error.message,
    );
  }

  test('a pull that fails is awaited until Ctrl-C, and a missing pull secret is named', async () => {
    const message = await failure({ pullSecrets: ['login'] }, { until: /cannot be pulled.*pull secrets/ });
    expect(message).toMatch(/^interrupted at: 0 of 1 agents are ready: the image 127.0.0.1:1\/agent:1 cannot be pulled/);
    expect(message).toContain('connection refused');
    expect(message).toContain('image pull secrets (login)');
  });

  test('a name that no image can have is final', async () => {
    expect(await failure({ image: 'Agent:1' })).toMatch(/^0 of 1 agents are ready: the image Agent:1 .*InvalidImageName/);
  });

  test('an image without Windtunnel is final', async () => {
    await cluster.importPrograms('no-agent:1', ['true']);
    expect(await failure({ image: 'no-agent:1' })).toMatch(/^0 of 1 agents are ready: agents-[^]*executable file not found/);
  });

  test.each<[Partial<AgentJob>, RegExp]>([
    [{ cpu: '1000' }, /no node can schedule agents-\S+: .*Insufficient cpu/],
    [{ nodeSelector: { disk: 'tape' } }, /no node can schedule agents-\S+: .*selector/],
    [{ serviceAccount: 'nobody' }, /serviceaccount "nobody" not found/],
  ])('what holds up %j is named', async (job, until) => {
    expect(await failure(job, { until })).toMatch(/^interrupted at: 0 of 1 agents are ready/);
  });

  test('the wait has a limit', async () => {
    expect(await failure({ cpu: '1000', startLimitMs: 1_000 })).toMatch(/^after 1.* only 0 of 1 agents are ready/);
  });

  test('all missing permissions are named before anything is made', async () => {
    const kubeconfig = await namespace.kubeconfigWith([
      { apiGroups: ['', 'batch'], resources: ['jobs', 'secrets', 'pods'], verbs: ['create', 'list'] },
    ]);
    expect(await failure({}, { kubeconfig })).toMatch(/may not delete jobs of batch .*, get pods\/portforward .*agents\.md/);
  });

  test('a tunnel that the server refuses says why', async () => {
    vi.stubEnv('KUBECONFIG', await namespace.kubeconfigWith([]));
    const refusal = Promise.withResolvers<string>();
    using tunnel = await openTunnel(apiAccess({ namespace: namespace.name }), 'agent', 7_480, refusal.resolve);
    connect(Number(tunnel.endpoint.split(':')[1]), '127.0.0.1').on('error', () => {});
    expect(await refusal.promise).toMatch(/^cannot forward a port to agent .*403.* get and create on pods\/portforward$/);
  });

  test('credentials that the cluster no longer accepts', async () => {
    const kubeconfig = await namespace.kubeconfigWith([]);
    writeFileSync(kubeconfig, readFileSync(kubeconfig, 'utf8').replace(/"token":"[^"]*"/, '"token":"expired"'));
    expect(await failure({}, { kubeconfig })).toContain('the cluster does not accept the credentials of the context');
  });

  test('a namespace that does not exist', async () => {
    expect(await failure({}, { name: 'nowhere' })).toContain(
      'namespaces "nowhere" not found. Create it with: kubectl create namespace nowhere',
    );
  });
});
