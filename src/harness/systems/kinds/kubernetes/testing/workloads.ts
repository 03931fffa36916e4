// Manifests of real programs for the cluster of the tests. Only the image of scripts has a shell.

import { cluster, type TestNamespace } from './cluster/cluster.ts';

const IMAGES = { nginx: ['nginx'], etcd: ['etcd'], scripts: ['sh', 'sleep', 'rm'] };

export const PROGRAMS = Object.values(IMAGES).flat();

export async function importImages(): Promise<void> {
  await Promise.all(Object.entries(IMAGES).map(([name, programs]) => cluster.importPrograms(`pods-${name}:1`, programs)));
}

const probe = (path: string, port: number) => ({ httpGet: { path, port }, periodSeconds: 1, timeoutSeconds: 5 });

/** It runs `first`, and then until SIGTERM, or until there is the file /tmp/end-NAME. */
export function script(name: string, first = ':', more: object = {}): object {
  const wait = `until [ -e /tmp/end-${name} ]; do sleep 0.2; done; rm /tmp/end-${name}; echo ${name} gives up; exit 3`;
  const command = ['sh', '-c', `trap 'echo got SIGTERM; exit 0' TERM; echo ${name} begins; ${first}; ${wait}`];
  return { name, image: 'pods-scripts:1', command, volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }], ...more };
}

export const TMP = { name: 'tmp', emptyDir: {} };

const NGINX_CONFIG = `daemon off; pid /dev/shm/pid; error_log stderr notice; user root root; events {}
http {
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path /dev/shm;`).join(' ')}
  log_format short '$request_uri';
  access_log /dev/stdout short;
  server { listen 80; return 200 ok; }
}`;

/** A master process and a worker, which end at once on SIGTERM. */
export const NGINX = {
  files: {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'nginx' },
    data: { 'nginx.conf': NGINX_CONFIG, passwd: 'root:x:0:0::/:/\n', group: 'root:x:0:\n' },
  },
  volume: { name: 'files', configMap: { name: 'nginx' } },
  container: {
    name: 'nginx',
    image: 'pods-nginx:1',
    command: ['nginx', '-e', 'stderr', '-c', '/etc/nginx.conf'],
    readinessProbe: probe('/ready', 80),
    volumeMounts: ['nginx.conf', 'passwd', 'group'].map((file) => ({ name: 'files', mountPath: `/etc/${file}`, subPath: file })),
  },
};

export function deployment(app: string, replicas: number, spec: object, annotations: object = {}): object {
  const template = { metadata: { labels: { app }, annotations }, spec };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: app },
    spec: { replicas, selector: { matchLabels: { app } }, template },
  };
}

export function barePod(app: string, spec: object): object {
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: app, labels: { app } }, spec };
}

/** A StatefulSet of one, whose claim gets a volume on the node. */
export function etcd({ name }: TestNamespace): object[] {
  const storage = { accessModes: ['ReadWriteOnce'], storageClassName: name };
  const url = 'http://0.0.0.0:2379';
  const container = {
    name: 'etcd',
    image: 'pods-etcd:1',
    command: ['etcd', '--data-dir=/data/etcd', `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
    ports: [{ containerPort: 2379 }],
    readinessProbe: probe('/health', 2379),
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  return [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: { ...storage, capacity: { storage: '1Gi' }, hostPath: { path: `/var/lib/${name}` } },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'etcd' },
      spec: {
        selector: { matchLabels: { app: 'etcd' } },
        template: { metadata: { labels: { app: 'etcd' } }, spec: { containers: [container] } },
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { ...storage, resources: { requests: { storage: '1Gi' } } } }],
      },
    },
  ];
}

/** Makes a Service, and returns its host:port. */
export async function expose(namespace: TestNamespace, app: string, port: number): Promise<string> {
  await namespace.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: app },
    spec: { selector: { app }, ports: [{ port }] },
  });
  return `${await namespace.kubectl('get', 'service', app, '--output=jsonpath={.spec.clusterIP}')}:${port}`;
}
