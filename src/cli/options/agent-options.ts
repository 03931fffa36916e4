// Flags that choose the machines that issue the load.

import type { AgentsSource } from '../../harness/load/generators/agents/agents.ts';
import { version } from '../../runtime/package-files.ts';
import { userSecret } from '../../runtime/shared-secret.ts';
import { firstGiven, grouped, type Invocation, type OptionName, optionNames, readNamedFile, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { KUBERNETES_OPTIONS, podsOf } from './kubernetes-options.ts';

export const AGENT_OPTIONS = {
  ...grouped('Load from other machines', {
    agents: {
      placeholder: 'HOST:PORT,...',
      description: 'machines that run `windtunnel agent` and issue the load; with --on, the number of agents',
      defaultText: 'this one',
    },
    'agent-token-file': {
      placeholder: 'FILE',
      description: 'token of the agents',
      defaultText: "this user's local token",
    },
    'agent-ca': {
      placeholder: 'FILE',
      description: 'authority (PEM) that signed the certificates of the agents; turns TLS on',
    },
  }),
  ...grouped('Load from Kubernetes', KUBERNETES_OPTIONS),
};

/**
 * Returns the agents, or undefined if this machine issues the load.
 * @param loadMs total duration of all scenarios' loads
 * @throws UsageError
 */
export async function agentsOf(invocation: Invocation<typeof AGENT_OPTIONS>, loadMs: number): Promise<AgentsSource | undefined> {
  const refuse = (names: readonly OptionName<typeof AGENT_OPTIONS>[], reason: string) => {
    const stray = firstGiven(invocation, names);
    if (stray !== undefined) throw new UsageError(`--${stray} ${reason}`);
  };
  if (text(invocation, 'on') !== undefined) {
    refuse(['agent-token-file', 'agent-ca'], 'cannot be used with --on, which gives its agents a token: leave it out');
    return podsOf(invocation, loadMs);
  }
  refuse(optionNames(KUBERNETES_OPTIONS), 'requires --on kubernetes');
  const list = text(invocation, 'agents');
  if (list === undefined) {
    refuse(['agent-token-file', 'agent-ca'], 'requires --agents');
    return undefined;
  }
  const endpoints = list.split(',').map((each) => each.trim());
  const wrong = endpoints.find((each) => !/^.+:\d+$/.test(each));
  if (wrong !== undefined) throw new UsageError(`--agents takes addresses such as 10.0.0.5:7480, not '${wrong}'`);
  const twice = endpoints.find((each, at) => endpoints.indexOf(each) !== at);
  if (twice !== undefined) throw new UsageError(`--agents names ${twice} twice: list each agent once`);
  const [tokenFile, ca] = [text(invocation, 'agent-token-file'), text(invocation, 'agent-ca')];
  const access = {
    token: tokenFile === undefined ? await userSecret(process.env) : (await readNamedFile(tokenFile)).trim(),
    tls: ca === undefined ? undefined : { ca: await readNamedFile(ca) },
  };
  const addresses = endpoints.map((endpoint) => ({ endpoint, access }));
  // Disposing does nothing: the run did not start these agents, so it does not stop them.
  return () => Promise.resolve({ addresses, version: version(), [Symbol.asyncDispose]: () => Promise.resolve() });
}
