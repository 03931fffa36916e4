// Runs agents as pods of a Kubernetes cluster, and reaches them through its API server.
//
// Nothing stays in the cluster, even if this process dies. Agents exit when they lose the connection to their run. The cluster
// then deletes the job, together with its pods and its secret.

import { BatchV1Api, CoreV1Api, dumpYaml, type V1Pod } from '@kubernetes/client-node';
import type { Clock } from '../../../../../runtime/clock.ts';
import { errorMessage } from '../../../../../runtime/error-message.ts';
import { poll } from '../../../../../runtime/wait.ts';
import { answered, type ApiAccess, apiAccess, isNotFound, type Place } from './api-access.ts';
import { AGENT_PORT, type AgentJob, jobOf, secretOf } from './manifests.ts';
import { type Permission, requirePermissions } from './permissions.ts';
import { obstacleTo } from './pod-state.ts';
import { openTunnel } from './pod-tunnel.ts';
import { type JobView, readyAgents } from './ready-agents.ts';

export interface AgentPodsOptions {
  readonly place: Place;
  readonly job: Omit<AgentJob, 'namespace'>;
  readonly clock: Clock;
  /** Ends the wait for pods. */
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
}

export interface AgentPods extends AsyncDisposable {
  readonly agents: readonly {
    readonly pod: string;
    /** host:port on this machine that leads to the agent. */
    readonly endpoint: string;
    /** Resolves with the reason why the pod ended, in one line. Undefined if it runs, or the cluster does not say. */
    readonly whyGone: () => Promise<string | undefined>;
  }[];
}

const REMOVAL_LIMIT_MS = 20_000;
const REMOVAL_POLL_MS = 250;

const PERMISSIONS: readonly Permission[] = [
  { verb: 'create', resource: 'jobs', group: 'batch', purpose: 'starting the agents' },
  { verb: 'delete', resource: 'jobs', group: 'batch', purpose: 'removing the agents' },
  { verb: 'create', resource: 'secrets', purpose: "the agents' token" },
  { verb: 'list', resource: 'pods', purpose: 'finding the agents' },
  // Port forwarding uses a WebSocket, which begins with a GET and so needs 'get'. Newer API servers also require 'create', as
  // they do for kubectl.
  { verb: 'get', resource: 'pods/portforward', purpose: 'reaching the agents' },
];

/** The manifests as YAML, for `kubectl apply`. */
export function agentManifests(job: AgentJob): string {
  return [secretOf(job, undefined), jobOf(job)].map((manifest) => dumpYaml(manifest)).join('---\n');
}

/**
 * Starts the agents' pods, and resolves when all are ready.
 * @throws KubernetesError, or the reason of the signal; the job is then removed from the cluster
 */
export async function startAgentPods(options: AgentPodsOptions): Promise<AgentPods> {
  const { onStep, signal } = options;
  const access = apiAccess(options.place, { interrupt: signal });
  const { namespace } = access;
  const job = { ...options.job, namespace };
  await requirePermissions(access, PERMISSIONS, 'agents.md');
  signal.throwIfAborted();
  onStep(`starting ${job.agents} agents as the job ${job.name} in the namespace ${namespace} of ${access.context}`);
  const view = viewOf(access, job.name);
  await using cleanup = new AsyncDisposableStack();
  const creation = access.config.makeApiClient(BatchV1Api).createNamespacedJob({ namespace, body: jobOf(job) });
  // The cleanup is registered first, because a request without a response may still have created the job.
  cleanup.defer(() => removeJob(access, view, options));
  const created = await answered(access, 'create the job of the agents', creation);
  const body = secretOf(job, created.metadata?.uid);
  const core = access.config.makeApiClient(CoreV1Api);
  await answered(access, 'create the secret with the token', core.createNamespacedSecret({ namespace, body }));
  const names = (await readyAgents(options, view)).map(({ metadata }) => metadata?.name ?? '');
  const agents = await Promise.all(
    names.map(async (pod) => ({
      pod,
      endpoint: cleanup.use(await openTunnel(access, pod, AGENT_PORT, onStep)).endpoint,
      whyGone: () =>
        view.pods().then(
          (pods) => lossOf(pod, pods)?.split('\n')[0],
          () => undefined,
        ),
    })),
  );
  const rest = cleanup.move();
  return {
    agents,
    async [Symbol.asyncDispose]() {
      // Check once more for agent pods that have ended. The cluster may have more details by now. Also, if the load never began,
      // no earlier check was made.
      const pods = await view.pods().catch(() => undefined);
      for (const loss of names.flatMap((name) => (pods && lossOf(name, pods)) ?? [])) onStep(loss);
      await rest.disposeAsync();
    },
  };
}

function viewOf(access: ApiAccess, job: string): JobView {
  const { config, namespace } = access;
  const core = config.makeApiClient(CoreV1Api);
  const labelSelector = `app.kubernetes.io/instance=${job}`;
  return {
    pods: async () =>
      (await answered(access, 'list the pods of the agents', core.listNamespacedPod({ namespace, labelSelector }))).items,
    // Errors, such as a missing permission to read events, give an empty list.
    warnings: (name) =>
      core.listNamespacedEvent({ namespace, fieldSelector: `involvedObject.name=${name},type=Warning` }).then(
        ({ items }) => items,
        () => [],
      ),
  };
}

/** Returns the reason why an agent's pod ended, or undefined if it runs. */
function lossOf(name: string, pods: readonly V1Pod[]): string | undefined {
  const pod = pods.find(({ metadata }) => metadata?.name === name);
  const disruption = pod?.status?.conditions?.find(({ type, status }) => type === 'DisruptionTarget' && status === 'True');
  if (disruption !== undefined) return `the cluster has ended ${name}: ${disruption.message ?? disruption.reason}`;
  return pod === undefined || pod.metadata?.deletionTimestamp !== undefined
    ? `the pod ${name} was deleted`
    : obstacleTo(pod)?.reason;
}

/** Deletes the job, and waits until its pods are gone, so that their resources are free for the next run. Never rejects. */
async function removeJob(access: ApiAccess, view: JobView, { job: { name }, clock, onStep }: AgentPodsOptions): Promise<void> {
  const { config, namespace } = access;
  try {
    // The cluster deletes pods and secret in the background.
    const deleted = config.makeApiClient(BatchV1Api).deleteNamespacedJob({ name, namespace, propagationPolicy: 'Background' });
    await answered(access, `delete the job ${name} in ${namespace}, so the cluster will do it later`, deleted);
    const limits = { intervalMs: REMOVAL_POLL_MS, timeoutMs: REMOVAL_LIMIT_MS };
    const areGone = await poll(clock, limits, async () => (await view.pods()).length === 0);
    if (!areGone) onStep(`the cluster is still removing the pods of the job ${name} in ${namespace}`);
  } catch (error) {
    if (!isNotFound((error as Error).cause)) onStep(errorMessage(error));
  }
}
