// kubernetes() in a real cluster, beside what kubectl says.

import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { loadYaml, type V1Pod } from '@kubernetes/client-node';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { start } from '../../../../cli/testing/windtunnel.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { cluster, hasCluster, type Rule, TestNamespace } from './testing/cluster/cluster.ts';
import { pathOf } from './testing/cluster/layout.ts';
import { readRun } from '../../../result/storage/files.ts';
import { FailedStartError } from '../../running-system.ts';
import type { IntendedFault } from '../../system-kind.ts';
import { kubernetes, type KubernetesOptions, kubernetesSchema } from './options.ts';
import { attachKubernetes, type KubernetesSystem } from './system.ts';
import { barePod, deployment, etcd, expose, importImages, NGINX, PROGRAMS, script, TMP } from './testing/workloads.ts';

const missing = PROGRAMS.filter((program) => pathOf(program) === undefined);
if (hasCluster && missing.length > 0)
  process.stderr.write(`\n!!! SKIPPED: kubernetes() was NOT tested in a real cluster: it needs ${missing.join(', ')}\n\n`);

const PATIENCE = { timeout: 100_000, interval: 300 };
const NIGHTLY = { tags: 'nightly' };
const CRASH: IntendedFault = { kind: 'crash', needs: ['processes'] };
const API = { api: { labels: { app: 'api' } } };
const onPods = (...verbs: string[]): Rule => ({ apiGroups: [''], resources: ['pods'], verbs });

let root: string;
beforeAll(() => void (root = mkdtempSync(join(tmpdir(), 'windtunnel-pods-'))));
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

async function podsIn(namespace: TestNamespace, labels: string): Promise<V1Pod[]> {
  return (JSON.parse(await namespace.kubectl('get', 'pods', '--selector', labels, '--output=json')) as { items: V1Pod[] }).items;
}

const made = (namespace: TestNamespace, app: string, count = 1) =>
  vi.waitFor(async () => expect(await podsIn(namespace, `app=${app}`)).toHaveLength(count), PATIENCE);
const killersIn = (namespace: TestNamespace) => podsIn(namespace, 'app.kubernetes.io/managed-by=windtunnel');
const statusOf = ({ status }: V1Pod, container: string) =>
  [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].find(({ name }) => name === container);
const storyOf = ({ events }: KubernetesSystem) =>
  events.map((event) => (event.type === 'exited' ? `${event.expected ? 'ended' : 'fell'}: ${event.how}` : event.type));
const logOf = ({ seen }: KubernetesSystem) => readFileSync(seen[0]?.logFile ?? '', 'utf8');

async function attach(
  namespace: TestNamespace,
  options: KubernetesOptions,
  faults: IntendedFault[] = [],
  config = cluster.kubeconfig,
) {
  const system = kubernetesSchema.parse(kubernetes({ namespace: namespace.name, ...options }));
  // It is read before any other test continues.
  vi.stubEnv('KUBECONFIG', config);
  const running = await attachKubernetes({ system, faults, logFolder: mkdtempSync(join(root, 'logs-')), clock: systemClock });
  return Object.assign(running, { [Symbol.asyncDispose]: () => running.stop() });
}

/** Runs a scenario from the command line, as a user with the Role of the guide. */
async function run(namespace: TestNamespace, options: KubernetesOptions, url: string, duration: string, rest: object) {
  const guide = readFileSync(join(import.meta.dirname, '../../../../../docs/guides/kubernetes.md'), 'utf8');
  const { rules } = loadYaml<{ rules: Rule[] }>(/```yaml\n([^]*?)```/.exec(guide)?.[1] ?? '');
  const folder = mkdtempSync(join(root, 'run-'));
  const load = { executor: 'constant-arrival-rate', rate: 10, duration, preAllocatedVUs: 100, workload: { kind: 'http', url } };
  const system = kubernetes({ namespace: namespace.name, ...options });
  const scenario = { name: 'pods', description: 'For a test.', system, warmup: '0s', recovery: '1s', loads: { load }, ...rest };
  writeFileSync(join(folder, 'pods.scenario.ts'), `export default ${JSON.stringify(scenario)};`);
  const env = { KUBECONFIG: await namespace.kubeconfigWith(rules) };
  const running = start(['run', 'pods.scenario.ts', '--results', 'results'], { cwd: folder, env });
  const result = async () => {
    await running.ended;
    const [file = running.err()] = globSync(join(folder, 'results/*/run.json'));
    const [only] = (await readRun(dirname(file))).scenarios;
    const log = (member: string) => readFileSync(join(dirname(file), 'pods', `${member}.log`), 'utf8');
    const proofs = only?.faults.map(
      ({ proof }) => `${proof.proven ? 'proven' : 'not proven'}: ${proof.observations.slice(1).join('; ')}`,
    );
    return { ...only, proofs, log };
  };
  return { ...running, result };
}

const answers = (url: string) =>
  vi.waitFor(async () => expect((await fetch(url, { signal: AbortSignal.timeout(1_000) })).ok).toBe(true), PATIENCE);

describe.skipIf(!hasCluster || missing.length > 0).concurrent('in a real cluster', { timeout: 240_000 }, () => {
  beforeAll(importImages);

  test('nginx, with sidecars and without a shell, is killed and restarted under load', async () => {
    await using namespace = await TestNamespace.create();
    const spec = {
      initContainers: [script('mesh', ':', { restartPolicy: 'Always' })],
      containers: [script('agent'), NGINX.container],
      volumes: [TMP, NGINX.volume],
    };
    await namespace.apply(NGINX.files, deployment('web', 2, spec, { 'kubectl.kubernetes.io/default-container': 'nginx' }));
    const address = await expose(namespace, 'web', 80);
    await answers(`http://${address}/before`);
    const faults = [
      { kind: 'crash', target: 'web-1', at: '2s', duration: '1s' },
      { kind: 'restart', target: 'web-2', at: '4s', duration: '1s' },
    ];
    const running = await run(namespace, { services: { web: { labels: { app: 'web' }, count: 2, address } } }, '/', '12s', {
      faults,
    });
    const { proofs, faults: windows = [], casualties = [], notes = [], log } = await running.result();
    expect(proofs, running.out()).toEqual([
      expect.stringMatching(
        /^proven: the process of web-1 ended by SIGKILL; all 2 processes of the container nginx .* no SIGTERM; web-1 came back in its pod web-\S+, without the files that it wrote: no volume kept them(; no request failed, but web-1 may have received none: .*)?$/,
      ),
      expect.stringMatching(/^proven: web-2 ended in good order .*; web-2 came back in the new pod web-\S+, without the files/),
    ]);
    // Chance decides which pod has the connections.
    for (const { proof, errors, unavailableMs = 0 } of windows)
      expect(proof.doubt !== undefined).toBe(errors === 0 && unavailableMs === 0);
    expect([...casualties, ...notes]).toEqual([]);
    expect(await killersIn(namespace)).toEqual([]);
    const killed =
      (await podsIn(namespace, 'app=web')).find((pod) => log('web-1').includes(`the pod ${pod.metadata?.name}`)) ?? {};
    expect(statusOf(killed, 'nginx')).toMatchObject({ restartCount: 1, lastState: { terminated: { exitCode: 137 } } });
    expect(['agent', 'mesh'].map((name) => statusOf(killed, name)?.restartCount)).toEqual([0, 0]);
    // nginx tells of every signal that it can catch.
    expect(log('web-1')).not.toMatch(/signal|\/before/);
    expect(log('web-2')).toMatch(/SIGTERM[^]*: exit\n[^]*start worker processes/);
    const lives = await Promise.all(
      ['true', 'false'].map((is) => namespace.kubectl('logs', killed.metadata?.name ?? '', `--previous=${is}`)),
    );
    expect(log('web-1').match(/ \/$/gm)).toHaveLength(lives.join('').match(/^\/$/gm)?.length ?? -1);
  });

  test('etcd in a StatefulSet comes back on its volume, and its metrics are read in every life', NIGHTLY, async () => {
    await using namespace = await TestNamespace.create();
    await namespace.apply(...etcd(namespace));
    const address = await expose(namespace, 'etcd', 2379);
    await answers(`http://${address}/health`);
    const call = async (path: string, body: object) =>
      (await fetch(`http://${address}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) })).json();
    await call('put', { key: btoa('k'), value: btoa('kept') });
    const faults = [
      { kind: 'crash', target: 'etcd', at: '2s', duration: '1s' },
      { kind: 'restart', target: 'etcd', at: '15s', duration: '1s' },
    ];
    const thresholds = { 'metric{name:etcd_server_has_leader}': ['max==1'] };
    const services = { etcd: { labels: { app: 'etcd' }, address, metrics: '/metrics' } };
    const running = await run(namespace, { services }, '/version', '18s', { faults, thresholds });
    const result = await running.result();
    expect(result.proofs, running.out()).toEqual([
      expect.stringMatching(
        /^proven: .* by SIGKILL; the only process .*; etcd came back in its pod etcd-0, on its volume data-etcd-0$/,
      ),
      expect.stringMatching(/^proven: .*; etcd came back in the new pod etcd-0, on its volume data-etcd-0$/),
    ]);
    await answers(`http://${address}/health`);
    expect(await call('range', { key: btoa('k') })).toMatchObject({ kvs: [{ value: btoa('kept') }] });
    expect(result.thresholds).toContainEqual(
      expect.objectContaining({ metric: expect.stringContaining('has_leader'), observed: 1 }),
    );
    expect(result.memberResources?.map(({ member }) => member)).toEqual(['etcd']);
    expect(result.log('etcd').match(/etcd Version/g)).toHaveLength(2);
  });

  test(
    'a container that ends by itself comes back, also from CrashLoopBackOff; its sidecar is not the member',
    NIGHTLY,
    async () => {
      await using namespace = await TestNamespace.create();
      await namespace.apply(barePod('api', { containers: [script('agent'), script('api')], volumes: [TMP] }));
      await using system = await attach(namespace, { services: API });
      const end = (name: string) => namespace.kubectl('exec', 'api', '-c', 'agent', '--', 'sh', '-c', `: >/tmp/end-${name}`);
      const story = ['started'];
      for (const _ of ['at once', 'after the back-off']) {
        await end('api');
        story.push('fell: exit code 3', 'started');
        await vi.waitFor(() => expect(storyOf(system)).toEqual(story), PATIENCE);
      }
      await end('agent');
      await vi.waitFor(
        () =>
          expect(system.notes).toEqual([
            'the sidecar agent of api restarted, in the pod api. To see why, try kubectl logs --previous api -c agent',
          ]),
        PATIENCE,
      );
      await system.stop();
      expect(storyOf(system)).toEqual(story);
      expect(system.events[3]).toMatchObject({ outputTail: 'api begins\napi gives up' });
      expect(logOf(system).match(/api gives up/g)).toHaveLength(2);
      expect((await podsIn(namespace, 'app=api')).map((pod) => statusOf(pod, 'api')?.restartCount)).toEqual([2]);
    },
  );

  test(
    'a native sidecar can be the member; a bare pod is killed but never deleted; a failed start is told',
    NIGHTLY,
    async () => {
      await using namespace = await TestNamespace.create();
      const mesh = script('mesh', '[ ! -e /tmp/lock ] || { echo locked; exit 4; }; : >/tmp/lock', { restartPolicy: 'Always' });
      const startupProbe = { exec: { command: ['sh', '-c', 'sleep 1'] }, timeoutSeconds: 30, periodSeconds: 1 };
      await namespace.apply(
        barePod('api', { initContainers: [{ ...mesh, startupProbe }], containers: [script('api')], volumes: [TMP] }),
      );
      const services = (container: string) => ({ services: { api: { ...API.api, container } } });
      await expect(attach(namespace, services('mess'))).rejects.toThrow(/has no container 'mess'.*\(there are api, mesh\)/);
      const restart = { kind: 'restart', needs: ['processes'], target: 'api' } as const;
      await expect(attach(namespace, services('mesh'), [restart])).rejects.toThrow(
        'the pod api is not deleted, because no controller',
      );
      await using system = await attach(namespace, services('mesh'), [CRASH]);
      expect(await system.processes.crash('api')).toBe('SIGKILL');
      await expect(system.processes.restart('api')).rejects.toThrow(FailedStartError);
      expect(system.events[2]).toMatchObject({ how: 'exit code 4', failedStart: 'ended', outputTail: 'mesh begins\nlocked' });
    },
  );

  test('a second crash is spared the back-off; a rollout is followed, and is no casualty', NIGHTLY, async () => {
    await using namespace = await TestNamespace.create();
    await namespace.apply(deployment('api', 1, { containers: [script('api', ':', { volumeMounts: [] })] }));
    await made(namespace, 'api');
    await using system = await attach(namespace, { services: API }, [CRASH]);
    for (const where of ['its pod', 'the new pod']) {
      expect(await system.processes.crash('api')).toBe('SIGKILL');
      await system.processes.restart('api');
      expect(system.processes.seenOfReturn?.('api')).toContain(`came back in ${where}`);
    }
    expect(logOf(system)).not.toContain('got SIGTERM');
    await namespace.kubectl('rollout', 'restart', 'deployment/api');
    const story = ['started', 'ended: SIGKILL', 'started', 'ended: SIGKILL', 'started', 'ended: exit code 0', 'started'];
    await vi.waitFor(() => expect(storyOf(system)).toEqual(story), PATIENCE);
    await system.stop();
    expect(system.notes).toEqual([expect.stringMatching(/^the pod api-\S+ of api was deleted by something other/)]);
    await made(namespace, 'api');
    expect(system.seen[0]?.pod?.metadata?.uid).toBe((await podsIn(namespace, 'app=api'))[0]?.metadata?.uid);
    expect(logOf(system)).toContain('got SIGTERM');
  });

  test('the permissions that this scenario lacks are named, and a crash that may not kill says so', NIGHTLY, async () => {
    await using namespace = await TestNamespace.create();
    await namespace.apply(deployment('api', 1, { containers: [script('api')], volumes: [TMP] }));
    await made(namespace, 'api');
    const [lister, watcher, deleter] = await Promise.all(
      [['list'], ['list', 'watch'], ['list', 'watch', 'delete']].map((verbs) => namespace.kubeconfigWith([onPods(...verbs)])),
    );
    await expect(attach(namespace, { services: { api: { ...API.api, metrics: '/metrics' } } }, [CRASH], lister)).rejects.toThrow(
      `may not watch pods (for following the members), get pods/proxy (for the metrics of api), delete pods (for the fault crash) in the namespace ${namespace.name}`,
    );
    await using watching = await attach(namespace, { services: API, chaosMesh: true }, [], watcher);
    expect(watching.notes).toEqual([expect.stringMatching(/^no logs are collected: .* may not get pods\/log/)]);
    await expect(
      attach(namespace, { services: API, chaosMesh: true }, [{ kind: 'disconnect', needs: ['disconnecting'] }]),
    ).rejects.toThrow('Chaos Mesh is not installed');

    await namespace.kubectl('label', 'namespace', namespace.name, 'pod-security.kubernetes.io/enforce=baseline');
    await expect(attach(namespace, { services: API, crash: { by: 'kill' } }, [CRASH])).rejects.toThrow(
      /SIGKILL cannot be sent to api: .*violates PodSecurity/,
    );
    await using other = await TestNamespace.create();
    await using killing = await attach(namespace, { services: API, crash: { by: 'kill', namespace: other.name } }, [CRASH]);
    expect(await killing.processes.crash('api')).toBe('SIGKILL');
    await killing.processes.restart('api');
    expect(killing.processes.seenOfReturn?.('api')).toMatch(/in its pod \S+, on its volume tmp$/);

    await using deleting = await attach(namespace, { services: API }, [CRASH], deleter);
    expect(deleting.notes[1]).toMatch(/^a crash of api deletes its pod, .* may not create pods, get pods, create pods\/attach/);
    expect(await deleting.processes.crash('api')).toBe('exit code 0');
    await deleting.processes.restart('api');
    expect(deleting.processes.seenOfReturn?.('api')).toMatch(/in the new pod \S+, without the files/);
  });

  test('a wait has a limit, and Ctrl-C ends it; the killer ends with a run that is killed', NIGHTLY, async () => {
    await using namespace = await TestNamespace.create();
    // It is ready only in its first life.
    const readinessProbe = { exec: { command: ['sh', '-c', '[ ! -e /tmp/again ]'] }, periodSeconds: 1, timeoutSeconds: 30 };
    const once = script('api', '[ ! -e /tmp/once ] || : >/tmp/again; : >/tmp/once', { readinessProbe });
    await namespace.apply(barePod('api', { containers: [once], volumes: [TMP] }));
    const crash = { faults: [{ kind: 'crash', target: 'api', at: '1s', duration: '100ms' }] };
    const begin = (rest: object) =>
      run(namespace, { services: API }, `http://${cluster.addresses().node}:10256/livez`, '60s', rest);

    const killed = await begin({ faults: [{ ...crash.faults[0], at: '50s' }] });
    await killed.printed(/\d+\/s .*failed \d+/);
    killed.child.kill('SIGKILL');
    await vi.waitFor(
      async () => expect(await killersIn(namespace)).toMatchObject([{ status: { phase: 'Succeeded' } }]),
      PATIENCE,
    );

    const afterCrash = await begin(crash);
    await vi.waitFor(
      async () => expect((await podsIn(namespace, 'app=api')).map((pod) => statusOf(pod, 'api')?.restartCount)).toEqual([1]),
      PATIENCE,
    );
    afterCrash.child.kill('SIGINT');
    expect((await afterCrash.result()).proofs).toEqual([expect.stringContaining('interrupted while it waited for a pod of api')]);
    expect(await afterCrash.ended).toMatchObject({ code: 105 });
    expect(await killersIn(namespace)).toHaveLength(1);

    const beforeLoad = await begin({});
    await beforeLoad.printed(/waiting for api: the container api runs, but its probe does not pass/);
    beforeLoad.child.kill('SIGINT');
    expect(await beforeLoad.ended, beforeLoad.out()).toMatchObject({ code: 105 });
    await expect(attach(namespace, { services: { api: { ...API.api, readyWithin: '1s' } } })).rejects.toThrow(
      'api is not ready after 1.0s (readyWithin): the container api runs, but its probe does not pass',
    );
  });
});
