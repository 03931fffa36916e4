import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CoreV1Api } from '@kubernetes/client-node';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { listen } from '../../../../../runtime/listen.ts';
import { answered, apiAccess } from './api-access.ts';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'windtunnel-kubernetes-'))));
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

function useKubeconfig(current: string, port = 1): void {
  const config = {
    clusters: [{ name: 'test', cluster: { server: `https://127.0.0.1:${port}` } }],
    users: [{ name: 'test', user: { token: 'a-token' } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': current,
  };
  writeFileSync(join(folder, 'config'), JSON.stringify(config));
  vi.stubEnv('KUBECONFIG', join(folder, 'config'));
}

test('a kubeconfig that is missing, unreadable, or lacks the context', () => {
  useKubeconfig('');
  expect(() => apiAccess({ context: 'tset' })).toThrow(
    "the kubeconfig has no context 'tset'; did you mean 'test'? (there are test)",
  );
  expect(() => apiAccess({})).toThrow('the kubeconfig has no current context (there are test)');
  vi.stubEnv('KUBECONFIG', join(folder, 'nothing'));
  expect(() => apiAccess({})).toThrow(/^the kubeconfig cannot be read: .*nothing/);
  vi.stubEnv('KUBECONFIG', '');
  vi.stubEnv('HOME', folder);
  expect(() => apiAccess({})).toThrow('there is no kubeconfig: write ~/.kube/config, or name a file in KUBECONFIG');
});

test('a server that is gone is named', async () => {
  const server = createServer();
  useKubeconfig('test', await listen(server));
  await server[Symbol.asyncDispose]();
  const access = apiAccess({});
  const answer = access.config.makeApiClient(CoreV1Api).listNamespacedPod({ namespace: 'load' });
  await expect(answered(access, 'list pods', answer)).rejects.toThrow(
    /^cannot list pods: the API server of the context 'test' cannot be reached at https:\S+ \(ECONNREFUSED\)/,
  );
});
