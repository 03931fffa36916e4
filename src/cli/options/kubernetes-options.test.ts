import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { windtunnelHere } from '../testing/windtunnel.ts';

const ON = '--on kubernetes=elsewhere --agents 3 --agent-image windtunnel:1 --dry-run';

const http = (args: string) => windtunnelHere('http', 'http://api.shop/', ...args.split(' '));

test('--dry-run prints the manifests with every option, and asks no cluster', async () => {
  const { code, out, err } = await http(
    `${ON} --namespace load --node-selector disk=ssd --agent-pull-secret a --agent-pull-secret b --agent-service-account tester ` +
      '--agent-toleration spot --agent-toleration example.com/pool=load:NoSchedule --agent-toleration gpu:NoExecute ' +
      '--agent-annotation sidecar.istio.io/inject=false --agent-annotation note=a=b --agent-start-limit 20m',
  );
  expect(code, err).toBe(0);
  const [secret, job] = parseAllDocuments(out).map((document) => document.toJS());
  expect(secret.stringData).toEqual({ token: '<made for each run>' });
  expect(job).toMatchObject({ metadata: { namespace: 'load' }, spec: { completions: 3 } });
  const { metadata, spec } = job.spec.template;
  expect(metadata.annotations).toEqual({ 'sidecar.istio.io/inject': 'false', note: 'a=b' });
  expect(spec).toMatchObject({ nodeSelector: { disk: 'ssd' }, imagePullSecrets: [{ name: 'a' }, { name: 'b' }] });
  expect([spec.serviceAccountName, spec.automountServiceAccountToken]).toEqual(['tester', undefined]);
  expect(spec.tolerations).toEqual([
    { key: 'spot', operator: 'Exists' },
    { key: 'example.com/pool', operator: 'Equal', value: 'load', effect: 'NoSchedule' },
    { key: 'gpu', operator: 'Exists', effect: 'NoExecute' },
  ]);
  expect(spec.containers[0].args.slice(-2)).toEqual(['--idle-limit', '1260s']);
});

test.each([
  ['--on docker --agents 2', "--on takes 'kubernetes' or 'kubernetes=CONTEXT', not 'docker'"],
  ['--on kubernetes', '--on needs --agents with the number of agents to start'],
  ['--on kubernetes --agents 2', '--on needs --agent-image'],
  ['--on kubernetes --agents 10.0.0.1:7480', "--agents takes a whole number from 1 to 1000, not '10.0.0.1:7480'"],
  ['--agent-toleration spot', '--agent-toleration requires --on kubernetes'],
  [`${ON} --agent-toleration spot:Never`, "with one of NoSchedule, PreferNoSchedule, NoExecute, not 'spot:Never'"],
  [`${ON} --agent-annotation inject`, "--agent-annotation takes KEY=VALUE, not 'inject'"],
  [`${ON} --agent-pull-secret a,b`, "--agent-pull-secret takes a name of lower-case letters, digits, '-' and '.', not 'a,b'"],
  [`${ON} --agent-start-limit 0s`, "--agent-start-limit takes a duration above 0, up to 24h, not '0s'"],
])('%s is refused', async (args, message) => {
  expect(await http(args)).toMatchObject({ code: 1, err: expect.stringContaining(message) });
});
