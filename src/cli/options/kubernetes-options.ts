// Flags that start agents in a Kubernetes cluster for a run.

import { randomBytes } from 'node:crypto';
import type { V1Toleration } from '@kubernetes/client-node';
import type { AgentsSource } from '../../harness/load/generators/agents/agents.ts';
import type { AgentJob } from '../../harness/systems/kinds/kubernetes/api/manifests.ts';
import { systemClock } from '../../runtime/clock.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { withPackage } from '../../runtime/optional-package.ts';
import { version } from '../../runtime/package-files.ts';
import { type Invocation, list, type OptionName, type OptionSpecs, text, type TextSpec, wholeNumber } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

const [CPU, MEMORY, START_LIMIT] = ['1', '512Mi', '5m'];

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
  'agent-toleration': {
    multiple: true,
    placeholder: 'TAINT',
    description: 'with --on: taint that the nodes may have, as KEY[=VALUE][:EFFECT]; may be repeated',
  },
  'agent-pull-secret': {
    multiple: true,
    placeholder: 'NAME',
    description: "with --on: secret with a login for the image's registry; may be repeated",
  },
  'agent-service-account': {
    placeholder: 'NAME',
    description: 'with --on: service account of the agents',
    defaultText: "the namespace's, without its token",
  },
  'agent-annotation': {
    multiple: true,
    placeholder: 'KEY=VALUE',
    description: "with --on: annotation of the agents' pods; may be repeated",
  },
  'agent-start-limit': {
    placeholder: 'D',
    description: 'with --on: time for all agents to become ready',
    defaultText: START_LIMIT,
  },
  'dry-run': { description: 'with --on: print the manifests as YAML, and run nothing' },
} satisfies OptionSpecs;

/** With --on, --agents is the number of agents. */
type PodOptions = typeof KUBERNETES_OPTIONS & { agents: TextSpec };

const MAX_AGENTS = 1_000;
/** Seconds added to the deadline of the agents' Kubernetes job, to cover the run's warm-ups and checks. */
const SPARE_SECONDS = 3_300;
const LONGEST_START_MS = 24 * 3_600_000;

const EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];
/** Key of a label, taint or annotation: a name, perhaps after a domain. */
const KEY = /^([a-z\d.-]+\/)?[a-z\d]([\w.-]*[a-z\d])?$/i;

/** @param loadMs total duration of all scenarios' loads. @throws UsageError */
export async function podsOf(invocation: Invocation<PodOptions>, loadMs: number): Promise<AgentsSource> {
  const job = jobOf(invocation, loadMs);
  const [, context] = /^kubernetes(?:=(.+))?$/.exec(text(invocation, 'on') ?? '') ?? [];
  const place = { context, namespace: text(invocation, 'namespace') };
  const { startAgentPods } = await agentPods();
  return async ({ signal, onStep }) => {
    const started = await startAgentPods({ place, job, clock: systemClock, signal, onStep });
    const access = { token: job.token };
    return {
      addresses: started.agents.map((agent) => ({ ...agent, access })),
      version: version(),
      [Symbol.asyncDispose]: () => started[Symbol.asyncDispose](),
    };
  };
}

/** Returns the output of `--dry-run`. @throws UsageError */
export async function manifestsOf(invocation: Invocation<PodOptions>, loadMs: number): Promise<string> {
  const job = jobOf(invocation, loadMs);
  const { agentManifests } = await agentPods();
  return agentManifests({ ...job, namespace: text(invocation, 'namespace'), token: '<made for each run>' });
}

function agentPods() {
  return withPackage(
    '@kubernetes/client-node',
    'Kubernetes needs',
    () => import('../../harness/systems/kinds/kubernetes/api/agent-pods.ts'),
  );
}

function jobOf(invocation: Invocation<PodOptions>, loadMs: number): Omit<AgentJob, 'namespace'> {
  const on = text(invocation, 'on');
  if (on === undefined || !/^kubernetes(=.+)?$/.test(on))
    throw new UsageError(`--on takes 'kubernetes' or 'kubernetes=CONTEXT', not '${on}'`);
  const agents = wholeNumber(invocation, 'agents', 1, MAX_AGENTS);
  if (agents === undefined) throw new UsageError('--on needs --agents with the number of agents to start, such as --agents 4');
  const image = text(invocation, 'agent-image');
  if (image === undefined)
    throw new UsageError('--on needs --agent-image: `windtunnel image` builds one, and the cluster must be able to pull it');
  const startLimit = text(invocation, 'agent-start-limit') ?? START_LIMIT;
  const startLimitMs = parseDuration(startLimit);
  if (startLimitMs <= 0 || startLimitMs > LONGEST_START_MS)
    throw new UsageError(`--agent-start-limit takes a duration above 0, up to 24h, not '${startLimit}'`);
  const account = text(invocation, 'agent-service-account');
  return {
    name: `windtunnel-${randomBytes(4).toString('hex')}`,
    image,
    agents,
    token: randomBytes(32).toString('hex'),
    cpu: quantity(invocation, 'agent-cpu', /^(\d+(\.\d+)?|\d+m)$/, CPU),
    memory: quantity(invocation, 'agent-memory', /^\d+(\.\d+)?([KMGT]i|[kMGT])?$/, MEMORY),
    nodeSelector: pairs(invocation, 'node-selector', 'LABEL=VALUE'),
    tolerations: list(invocation, 'agent-toleration').map(tolerationOf),
    pullSecrets: list(invocation, 'agent-pull-secret').map((name) => objectName('agent-pull-secret', name)),
    serviceAccount: account === undefined ? undefined : objectName('agent-service-account', account),
    annotations: pairs(invocation, 'agent-annotation', 'KEY=VALUE'),
    startLimitMs,
    activeDeadlineSeconds: Math.ceil((2 * loadMs + startLimitMs) / 1_000) + SPARE_SECONDS,
  };
}

function quantity(
  invocation: Invocation<PodOptions>,
  name: OptionName<PodOptions, string>,
  form: RegExp,
  otherwise: string,
): string {
  const value = text(invocation, name) ?? otherwise;
  if (!form.test(value)) throw new UsageError(`--${name} takes a quantity such as '${otherwise}', not '${value}'`);
  return value;
}

function pairs(
  invocation: Invocation<PodOptions>,
  name: OptionName<PodOptions, readonly string[]>,
  form: string,
): Record<string, string> {
  const entries = list(invocation, name).map((pair) => {
    const [, key = '', value = ''] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
    if (!KEY.test(key)) throw new UsageError(`--${name} takes ${form}, not '${pair}'`);
    return [key, value] as const;
  });
  return Object.fromEntries(entries);
}

function objectName(flagName: OptionName<PodOptions>, value: string): string {
  if (!/^[a-z\d]([a-z\d.-]*[a-z\d])?$/.test(value))
    throw new UsageError(`--${flagName} takes a name of lower-case letters, digits, '-' and '.', not '${value}'`);
  return value;
}

/** Parses a taint in the syntax of `kubectl taint`. An omitted value or effect matches any. */
function tolerationOf(taint: string): V1Toleration {
  const [, key = '', value, effect] = /^([^=:]+)(?:=([\w.-]*))?(?::(.*))?$/.exec(taint) ?? [];
  if (!KEY.test(key) || (effect !== undefined && !EFFECTS.includes(effect)))
    throw new UsageError(`--agent-toleration takes KEY[=VALUE][:EFFECT] with one of ${EFFECTS.join(', ')}, not '${taint}'`);
  return { key, ...(value === undefined ? { operator: 'Exists' } : { operator: 'Equal', value }), ...(effect && { effect }) };
}
