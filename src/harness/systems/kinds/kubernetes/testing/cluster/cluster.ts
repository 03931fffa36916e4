// What tests do with the real cluster. A file *.cluster.long.test.ts begins with
// `describe.skipIf(!hasCluster)`, and each test works in a namespace of its own.

import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { importFromDocker, importPrograms } from './images.ts';
import { addressesOf, CLUSTER_VARIABLE } from './layout.ts';

const folder = process.env[CLUSTER_VARIABLE] ?? '';

export const hasCluster = folder !== '';

export const cluster = {
  /** It allows everything. */
  kubeconfig: join(folder, 'kubeconfig'),
  /** Pods reach this machine at `host`. This machine reaches `node`, pods and Services. There is no DNS. */
  addresses: () => addressesOf(Number(readFileSync(join(folder, 'slot'), 'utf8'))),
  /** With the tag `latest`, a pod would try to pull the image. */
  importFromDocker: (image: string) => importFromDocker(folder, image),
  /** An image with nothing but these programs of this machine, in /bin. */
  importPrograms: (image: string, programs: readonly string[]) => importPrograms(folder, image, programs),
};

export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

export class TestNamespace implements AsyncDisposable {
  readonly name = `test-${randomUUID().slice(0, 8)}`;

  static async create(): Promise<TestNamespace> {
    const namespace = new TestNamespace();
    // A pod is refused until its service account exists.
    await namespace.kubectl('create', 'namespace', namespace.name);
    await namespace.kubectl('wait', '--for=create', 'serviceaccount/default');
    return namespace;
  }

  /** Returns what it printed. */
  kubectl(...args: string[]): Promise<string> {
    return this.#kubectl(args, '');
  }

  async apply(...items: readonly object[]): Promise<void> {
    await this.#kubectl(['apply', '--validate=false', '--filename=-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  }

  /** Returns the path of a kubeconfig whose user has only these rules, in this namespace. */
  async kubeconfigWith(rules: readonly Rule[]): Promise<string> {
    const metadata = { name: `user-${randomUUID().slice(0, 8)}` };
    const apiVersion = 'rbac.authorization.k8s.io/v1';
    await this.apply(
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
      { apiVersion, kind: 'Role', metadata, rules },
      {
        apiVersion,
        kind: 'RoleBinding',
        metadata,
        roleRef: { kind: 'Role', ...metadata },
        subjects: [{ kind: 'ServiceAccount', ...metadata, namespace: this.name }],
      },
    );
    const token = (await this.kubectl('create', 'token', metadata.name)).trim();
    const config = JSON.parse(readFileSync(cluster.kubeconfig, 'utf8')) as object;
    const file = join(folder, `${metadata.name}.kubeconfig`);
    writeFileSync(file, JSON.stringify({ ...config, users: [{ name: 'admin', user: { token } }] }));
    return file;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kubectl('delete', 'namespace', this.name, '--wait=false');
  }

  async #kubectl(args: readonly string[], input: string): Promise<string> {
    const options = [`--kubeconfig=${cluster.kubeconfig}`, `--cache-dir=${join(folder, 'cache')}`, `--namespace=${this.name}`];
    const running = promisify(execFile)('kubectl', [...options, ...args], { maxBuffer: 2 ** 26 });
    running.child.stdin?.on('error', () => {}).end(input);
    return (await running).stdout;
  }
}
