// Flags that start agents in a Kubernetes cluster for a run.

import { randomBytes } from 'node:crypto';
import type { AgentsSource } from '../../harness/generators/agents/agents.ts';
import type { AgentJob } from '../../harness/kubernetes/manifests.ts';
import { systemClock } from '../../runtime/clock.ts';
import { withPackage } from '../../runtime/optional-package.ts';
import { type Invocation, type OptionSpec, text, UsageError, wholeNumber } from '../command.ts';
import { version } from '../../runtime/version.ts';

const [CPU, MEMORY] = ['1', '512Mi'];

export const KUBERNETES_OPTIONS = {
  on: {
    placeholder: 'kubernetes[=CONTEXT]',
    description: 'start the agents there, as many as --agents says, and remove them after the run',
  },
  'agent-image': {
    placeholder: 'IMAGE',
    description: 'with --on: image of this Windtunnel; see `windtunnel image`',
  },
  namespace: {
    placeholder: 'NAME',
    description: 'with --on: namespace of the agents',
    defaultText: "the context's",
  },
  'agent-cpu': { placeholder: 'N', description: "with --on: cores of each agent: '500m'", defaultText: CPU },
  'agent-memory': { placeholder: 'SIZE', description: 'with --on: memory of each agent', defaultText: MEMORY },
  'node-selector': {
    multiple: true,
    placeholder: 'LABEL=VALUE',
    description: 'with --on: label that the nodes must have; may be repeated',
  },
  'dry-run': { description: 'with --on: print the manifests as YAML, and run nothing' },
} satisfies Record<string, OptionSpec>;

const MOST_AGENTS = 1_000;
/** Time for a run's warm-ups and checks, and for waiting for the cluster. */
const SPARE_SECONDS = 3_600;

/** @param loadMs total duration of all scenarios' loads. @throws UsageError */
export async function podsOf(invocation: Invocation, loadMs: number): Promise<AgentsSource> {
  const job = jobOf(invocation, loadMs);
  const [, context] = /^kubernetes(?:=(.+))?$/.exec(text(invocation, 'on') ?? '') ?? [];
  const place = { context, namespace: text(invocation, 'namespace') };
  const { startAgentPods } = await agentPods();
  return async ({ signal, onStep }) => {
    const started = await startAgentPods({ place, job, clock: systemClock, signal, onStep });
    const access = { token: job.token };
    return {
      addresses: started.agents.map(({ pod, endpoint }) => ({ pod, endpoint, access })),
      version: version(),
      [Symbol.asyncDispose]: () => started[Symbol.asyncDispose](),
    };
  };
}

/** Returns the output of `--dry-run`. @throws UsageError */
export async function manifestsOf(invocation: Invocation, loadMs: number): Promise<string> {
  const job = jobOf(invocation, loadMs);
  const { agentManifests } = await agentPods();
  return agentManifests({ ...job, namespace: text(invocation, 'namespace'), token: '<made for each run>' });
}

function agentPods() {
  return withPackage('@kubernetes/client-node', 'Kubernetes needs', () => import('../../harness/kubernetes/agent-pods.ts'));
}

function jobOf(invocation: Invocation, loadMs: number): Omit<AgentJob, 'namespace'> {
  const on = text(invocation, 'on');
  if (on === undefined || !/^kubernetes(=.+)?$/.test(on))
    throw new UsageError(`--on takes 'kubernetes' or 'kubernetes=CONTEXT', not '${on}'`);
  const agents = wholeNumber(invocation, 'agents', 1, MOST_AGENTS);
  if (agents === undefined) throw new UsageError('--on needs --agents, which says how many: --agents 4');
  const image = text(invocation, 'agent-image');
  if (image === undefined)
    throw new UsageError('--on needs --agent-image: `windtunnel image` builds one, and the cluster must be able to pull it');
  return {
    name: `windtunnel-${randomBytes(4).toString('hex')}`,
    image,
    agents,
    token: randomBytes(32).toString('hex'),
    cpu: quantity(invocation, 'agent-cpu', /^(\d+(\.\d+)?|\d+m)$/, CPU),
    memory: quantity(invocation, 'agent-memory', /^\d+(\.\d+)?([KMGT]i|[kMGT])?$/, MEMORY),
    nodeSelector: Object.fromEntries(((invocation.options['node-selector'] ?? []) as readonly string[]).map(labelOf)),
    activeDeadlineSeconds: Math.ceil((2 * loadMs) / 1_000) + SPARE_SECONDS,
  };
}

function quantity(invocation: Invocation, name: string, form: RegExp, otherwise: string): string {
  const value = text(invocation, name) ?? otherwise;
  if (!form.test(value)) throw new UsageError(`--${name} takes a quantity such as '${otherwise}', not '${value}'`);
  return value;
}

function labelOf(label: string): readonly [string, string] {
  const [, name, value] = /^([^=]+)=(.*)$/.exec(label) ?? [];
  if (name === undefined || value === undefined) throw new UsageError(`--node-selector takes LABEL=VALUE, not '${label}'`);
  return [name, value];
}
