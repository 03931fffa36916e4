// Waits until the pods of all agents are ready, and reports what delays them.

import type { CoreV1Event, V1Pod } from '@kubernetes/client-node';
import type { Clock } from '../../../../../runtime/clock.ts';
import { formatDuration } from '../../../../../runtime/duration.ts';
import { poll } from '../../../../../runtime/wait.ts';
import { KubernetesError } from './api-access.ts';
import type { AgentJob } from './manifests.ts';
import { isReady, obstacleTo } from './pod-state.ts';

export interface ReadyOptions {
  readonly job: Pick<AgentJob, 'name' | 'agents' | 'startLimitMs'>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
}

/** Reads the state of a job from the cluster. */
export interface JobView {
  /** Lists the job's pods. @throws KubernetesError */
  readonly pods: () => Promise<readonly V1Pod[]>;
  /** Events of the type Warning, of the job or one of its pods. Never rejects. */
  readonly warnings: (name: string) => Promise<readonly CoreV1Event[]>;
}

const POLL_INTERVAL_MS = 1_000;

/** Warnings that only repeat a pod's status, or that delay nothing. */
const NO_NEWS = /^(Error: (ErrImagePull|ImagePullBackOff)|Startup probe failed|MountVolume.SetUp failed for volume "token")/;

/** Resolves with the pods, sorted by index, when all are ready. @throws KubernetesError, or the reason of the signal */
export async function readyAgents({ job, clock, signal, onStep }: ReadyOptions, view: JobView): Promise<readonly V1Pod[]> {
  const said = new Set<string>();
  let pods: readonly V1Pod[] = [];
  let state = '';
  const all = await poll(clock, { intervalMs: POLL_INTERVAL_MS, timeoutMs: job.startLimitMs, signal }, async () => {
    let silence: string | undefined;
    // If listing fails, keep the last list and try again: the API server may be back in a moment.
    pods = await view.pods().catch((error: Error) => {
      silence = error.message;
      return pods;
    });
    signal.throwIfAborted();
    const ready = pods.filter(isReady);
    if (ready.length === job.agents) return ready.toSorted((a, b) => numberOf(a) - numberOf(b));
    const count = `${ready.length} of ${job.agents} agents are ready`;
    const obstacles = pods.flatMap((pod) => obstacleTo(pod) ?? []);
    const final = obstacles.find(({ isFinal }) => isFinal);
    if (final !== undefined) throw new KubernetesError(`${count}: ${final.reason}${imageAdvice(pods)}`);
    const reason = silence ?? (await withWarnings(view, job, pods));
    state = reason === '' ? count : `${count}: ${reason}`;
    // Each state is reported once, because a failing image pull alternates between two states, which would flood the output.
    if (!said.has(state)) onStep(state);
    said.add(state);
    return undefined;
  });
  if (all !== undefined) return all;
  throw new KubernetesError(
    `after ${formatDuration(job.startLimitMs)} (--agent-start-limit) only ${state}\nIf the agents only need more time, raise --agent-start-limit`,
  );
}

/**
 * Returns the reason why one of the pods is not ready, or ''. Reads Kubernetes events too, because only they report three
 * problems: why a job has no pods (a quota, a policy, a missing account), that a pull secret is missing, and why the last image
 * pull failed while a retry is pending.
 */
async function withWarnings(view: JobView, { name }: ReadyOptions['job'], pods: readonly V1Pod[]): Promise<string> {
  const waiting = pods.filter((pod) => !isReady(pod));
  const pod = waiting.find((each) => obstacleTo(each) !== undefined) ?? waiting[0];
  const obstacle = (pod && obstacleTo(pod))?.reason ?? '';
  const events = await view.warnings(pod?.metadata?.name ?? name);
  const news = events.filter(
    ({ message = '', reason }) => !['FailedScheduling', 'MissingClusterDNS'].includes(reason ?? '') && !NO_NEWS.test(message),
  );
  const latest = new Map(news.map(({ reason, message = '' }) => [reason, message]));
  const isNew = (message: string) => !obstacle.includes(message.replace(/^Failed to pull image "[^"]*": /, ''));
  return [obstacle, ...[...latest.values()].filter(isNew)].filter((text) => text !== '').join('; ');
}

/** Returns a hint to check the image if an agent's container has exited. That happens if the image is not Windtunnel's. */
function imageAdvice(pods: readonly V1Pod[]): string {
  const hasEnded = pods
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .some(({ state }) => state?.terminated !== undefined && state.terminated.reason !== 'OOMKilled');
  const image = pods[0]?.spec?.containers[0]?.image;
  return hasEnded
    ? `\nIs ${image} an image of this Windtunnel? \`npx --no-install windtunnel image\` builds one for --agent-image`
    : '';
}

function numberOf({ metadata }: V1Pod): number {
  return Number(metadata?.annotations?.['batch.kubernetes.io/job-completion-index']);
}
