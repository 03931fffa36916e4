// Somebody has only the package. They build an image, and load a Deployment from agents in real
// pods. Needs a Docker engine and a base image too: see testing/base-image.ts.
// @module-tag nightly

import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { V1Pod } from '@kubernetes/client-node';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  cluster,
  hasCluster,
  type Rule,
  TestNamespace,
} from '../../../src/harness/systems/kinds/kubernetes/testing/cluster/cluster.ts';
import { writeTree } from '../../../src/harness/systems/packaging/testing/project.ts';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';
import { installed, type Running, start } from '../../../src/cli/testing/windtunnel.ts';

const { problem } = await baseImage();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: ${problem}, so agents in pods were NOT tested\n\n`);

const ROOT = resolve(import.meta.dirname, '../../..');
const IMAGE = `windtunnel-test:${randomUUID()}`;
const AGENTS = '--selector=app.kubernetes.io/name=windtunnel-agent';
const PATIENCE = { timeout: 120_000, interval: 500 };
const UNDER_LOAD = /\d+\/s .*failed \d+/;

/** Writes a line for each request before it answers, into a file of the node that outlives pods. */
const SERVER = `require('node:http').createServer((request, response) => {
  require('node:fs').appendFileSync('/counts/requests', request.url + '\\n');
  response.end('{ "total": 42 }');
}).listen(8080);`;

const scenario = (
  namespace: string,
  address: string,
) => `import { defineScenario, kubernetes } from '@windtunnel/harness/scenario';
import { isOrder } from './order.js';
export default defineScenario({
  name: 'orders',
  description: 'One of two pods crashes.',
  system: kubernetes({ namespace: '${namespace}', services: { api: { labels: { app: 'api' }, count: 2, address: '${address}' } } }),
  warmup: '2s',
  loads: {
    orders: {
      executor: 'constant-arrival-rate', rate: 20, duration: '20s', preAllocatedVUs: 40, maxVUs: 400,
      workload: { kind: 'http', url: '/orders', check: (answer) => isOrder(answer.json()) },
    },
  },
  faults: [{ kind: 'crash', target: 'api-1', at: '5s', duration: '2s' }],
  // The Service sends requests to the dead pod until kube-proxy has heard of the crash.
  recovery: '6s',
  thresholds: { 'operations_failed{phase:baseline}': ['rate<0.01'] },
});`;

const ORDER = `import { Ajv } from 'ajv';
export const isOrder = new Ajv().compile({ type: 'object', properties: { total: { const: 42 } }, required: ['total'] });`;

const exec = (command: string, args: readonly string[], cwd = ROOT) =>
  promisify(execFile)(command, args, { cwd, maxBuffer: 1 << 24 });

describe.skipIf(!hasCluster || problem !== undefined)('agents from the installed package', { timeout: 300_000 }, () => {
  const cleanup = new AsyncDisposableStack();
  const runs: Running[] = [];
  let project: string;
  let namespace: TestNamespace;
  let address: string;

  function windtunnel(args: readonly string[], kubeconfig = cluster.kubeconfig): Running {
    const program = join(project, 'node_modules/@windtunnel/harness/bin/windtunnel.js');
    rmSync(join(project, 'results'), { recursive: true, force: true });
    runs.push(start(args, { cwd: project, program, env: { KUBECONFIG: kubeconfig } }));
    return runs.at(-1) as Running;
  }
  const on = (agents: number, image = IMAGE) =>
    `--on=kubernetes --namespace=${namespace.name} --agents=${agents} --agent-image=${image} --agent-cpu=700m`.split(' ');
  const http = (...args: string[]) => ['http', `http://${address}/`, '--rate=10', '--duration=5m', ...args];
  const result = () => readRun(join(project, 'results', readdirSync(join(project, 'results'))[0] ?? 'nothing was written'));
  const agentPods = async () => JSON.parse(await namespace.kubectl('get', 'pods', AGENTS, '--output=json')).items as V1Pod[];
  const left = (kinds: string) => namespace.kubectl('get', kinds, AGENTS, '--output=name');

  beforeAll(async () => {
    project = cleanup.adopt(makeTemporaryFolder('test'), (path) => rmSync(path, { recursive: true }));
    namespace = cleanup.use(await TestNamespace.create());
    await namespace.kubectl('create', 'service', 'clusterip', 'api', '--tcp=80:8080');
    address = `${await namespace.kubectl('get', 'service', 'api', '--output=jsonpath={.spec.clusterIP}')}:80`;
    writeTree(project, {
      'package.json': '{ "name": "shop", "private": true, "type": "module" }',
      'orders.scenario.ts': scenario(namespace.name, address),
      'order.ts': ORDER,
    });
    // With the versions of our own installation, npm's cache has the packages.
    const { devDependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
    const others = ['ajv', '@kubernetes/client-node'].map((name) => `${name}@${devDependencies[name]}`);
    await exec(
      'npm',
      ['install', '--save-dev', '--no-audit', '--no-fund', '--prefer-offline', installed().tarball, ...others],
      project,
    );
    const build = windtunnel(['image', './orders.scenario.ts', '--tag', IMAGE]);
    expect(await build.ended, build.err()).toMatchObject({ code: 0 });
    cleanup.defer(async () => void (await exec('docker', ['image', 'rm', IMAGE])));
    await cluster.importFromDocker(IMAGE);
    await namespace.apply(deployment(namespace.name));
    await namespace.kubectl('rollout', 'status', 'deployment/api', '--timeout=180s');
  }, 900_000);
  afterEach(async () => {
    for (const { child } of runs) child.kill('SIGINT');
    await Promise.all(runs.splice(0).map(({ ended }) => ended));
  });
  afterAll(() => cleanup.disposeAsync());

  async function expectNothingLeft(): Promise<void> {
    expect(await left('jobs,pods')).toBe('');
    await expect.poll(() => left('secrets'), PATIENCE).toBe('');
  }

  test('two agents run a scenario that imports a package, through a crash', async () => {
    const counts = ['exec', 'deployment/api', '--container=sidecar', '--', 'sh', '-c'];
    await namespace.kubectl(...counts, ': > /counts/requests');
    const run = windtunnel(['run', './orders.scenario.ts', ...on(2)]);
    const { code } = await run.ended;
    const printed = run.out() + run.err();
    expect(code, printed).toBe(0);
    const [orders] = (await result()).scenarios;
    expect(orders, printed).toMatchObject({
      status: 'complete',
      totals: { scheduled: 400 },
      faults: [{ kind: 'crash', proof: { proven: true } }],
      instrument: { agents: [0, 1].map((number) => ({ endpoint: expect.stringMatching(`^windtunnel-\\w+-${number}-`) })) },
    });
    // A request that failed may have been counted. The crash fails only a few.
    const served = Number(await namespace.kubectl(...counts, 'grep -c orders /counts/requests'));
    const { ok = 0, info = 0 } = orders?.totals ?? {};
    expect(ok, printed).toBeGreaterThan(300);
    expect(served).toBeGreaterThanOrEqual(ok);
    expect(served).toBeLessThanOrEqual(ok + info);
    await expectNothingLeft();
  });

  test('with the Role of the guide: the image comes late, the pod has all options, and is lost in the warm-up', async () => {
    const guide = readFileSync(join(ROOT, 'docs/guides/agents.md'), 'utf8');
    const { rules } = parse(/```yaml\n([^]*?)```/.exec(guide)?.[1] ?? '') as { rules: Rule[] };
    await namespace.apply({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'tester' } });
    // Nothing listens there, in the cluster's own network.
    const late = `127.0.0.1:1/agent:${randomUUID()}`;
    const options = ['service-account=tester', 'pull-secret=login', 'toleration=pool=load:NoSchedule', 'annotation=team=shop'];
    const args = http('--warmup=4m', ...on(1, late), ...options.map((option) => `--agent-${option}`));
    const run = windtunnel(args, await namespace.kubeconfigWith(rules));
    await run.printed(/cannot be pulled/);
    const socket = join(dirname(cluster.kubeconfig), 'containerd.sock');
    await exec('ctr', ['--address', socket, '--namespace=k8s.io', 'images', 'tag', `docker.io/library/${IMAGE}`, late]);
    await run.printed(UNDER_LOAD);
    const [{ metadata, spec } = {}] = await agentPods();
    expect(metadata?.annotations).toMatchObject({ team: 'shop' });
    expect(spec).toMatchObject({ serviceAccountName: 'tester', imagePullSecrets: [{ name: 'login' }] });
    expect(spec?.tolerations).toContainEqual({ key: 'pool', operator: 'Equal', value: 'load', effect: 'NoSchedule' });

    await namespace.kubectl('delete', 'pod', metadata?.name ?? '', '--wait=false');
    expect(await run.ended, run.out()).toMatchObject({ code: 96 });
    const { exit, scenarios } = await result();
    expect(exit.reasons).toEqual(exit.reasons.map(() => expect.stringContaining(`${metadata?.name}`)));
    expect(exit.reasons).toContainEqual(expect.stringContaining(`; the pod ${metadata?.name} was deleted`));
    expect(scenarios[0]?.thresholds.filter(({ passed }) => !passed)).toEqual([]);
    expect(run.err()).toContain(`${metadata?.name} was deleted`);
    await expectNothingLeft();
  });

  test('Ctrl-C keeps what was measured, and removes everything', async () => {
    const run = windtunnel(http(...on(1)));
    await run.printed(UNDER_LOAD);
    run.child.kill('SIGINT');
    expect(await run.ended).toMatchObject({ code: 105 });
    expect((await result()).scenarios).toMatchObject([{ status: 'interrupted' }]);
    await expectNothingLeft();
  });

  // It waits a minute and a half.
  test('when the run is killed, the cluster removes everything', async () => {
    const run = windtunnel(http(...on(1)));
    await run.printed(UNDER_LOAD);
    run.child.kill('SIGKILL');
    await expect.poll(() => left('jobs,pods,secrets'), { ...PATIENCE, timeout: 200_000 }).toBe('');
  });
});

function deployment(namespace: string): object {
  const labels = { app: 'api' };
  const both = { image: IMAGE, securityContext: { runAsUser: 0 }, volumeMounts: [{ name: 'counts', mountPath: '/counts' }] };
  const readinessProbe = { tcpSocket: { port: 8_080 }, periodSeconds: 1 };
  const spec = {
    terminationGracePeriodSeconds: 1,
    containers: [
      { ...both, name: 'api', command: ['node', '-e', SERVER], ports: [{ containerPort: 8_080 }], readinessProbe },
      { ...both, name: 'sidecar', command: ['sleep', 'infinity'] },
    ],
    volumes: [{ name: 'counts', hostPath: { path: `/run/${namespace}`, type: 'DirectoryOrCreate' } }],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'api' },
    spec: { replicas: 2, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}
