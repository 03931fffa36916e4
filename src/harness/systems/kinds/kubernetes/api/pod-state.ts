// Reads from a pod's status whether it is ready, and what prevents that.

import type { V1ContainerStateTerminated, V1Pod } from '@kubernetes/client-node';

export interface Obstacle {
  /** Why the pod is not ready, as a sentence without a final period. */
  readonly reason: string;
  /** Whether the problem is permanent, so that waiting is useless. */
  readonly isFinal: boolean;
}

/** Image pull problems that may be temporary: a registry is busy, or a push is in progress. */
const PULL_PROBLEMS = ['ErrImagePull', 'ImagePullBackOff', 'RegistryUnavailable', 'ImageInspectError'];
/** Image problems that do not resolve on their own. */
const IMAGE_PROBLEMS = ['InvalidImageName', 'ErrImageNeverPull', 'SignatureValidationFailed'];
const CONFIGURATION_PROBLEMS = ['CreateContainerConfigError', 'CreateContainerError', 'RunContainerError'];

export function isReady({ metadata, status }: V1Pod): boolean {
  const condition = status?.conditions?.find(({ type }) => type === 'Ready');
  return condition?.status === 'True' && metadata?.deletionTimestamp === undefined;
}

/** Returns the reason why a pod is not ready. Undefined if it only needs more time. */
export function obstacleTo({ metadata, spec, status }: V1Pod): Obstacle | undefined {
  const name = metadata?.name;
  const unscheduled = status?.conditions?.find(({ type, status: is }) => type === 'PodScheduled' && is === 'False');
  if (unscheduled !== undefined)
    return { reason: `no node can schedule ${name}: ${unscheduled.message ?? 'Kubernetes does not say why'}`, isFinal: false };
  for (const { state, name: container } of status?.containerStatuses ?? []) {
    const { reason = '', message = '' } = state?.waiting ?? {};
    const isFinal = IMAGE_PROBLEMS.includes(reason);
    if (isFinal || PULL_PROBLEMS.includes(reason)) {
      const image = spec?.containers.find((each) => each.name === container)?.image;
      return { reason: `the image ${image} cannot be pulled (${reason}${message && `: ${message}`})`, isFinal };
    }
    if (CONFIGURATION_PROBLEMS.includes(reason)) return { reason: `${name} cannot start (${reason}: ${message})`, isFinal: true };
    const end = state?.terminated;
    if (end !== undefined) return { reason: `${name} ended: ${endingOf(end)}`, isFinal: true };
  }
  return status?.phase === 'Failed' ? { reason: `${name} failed: ${status.message ?? status.reason}`, isFinal: true } : undefined;
}

/** Describes an exit, such as 'OOMKilled, exit code 137', followed by the last output of a failed program. */
function endingOf({ reason, exitCode, message }: V1ContainerStateTerminated): string {
  const why = reason === undefined || reason === 'Error' || reason === 'Completed' ? '' : `${reason}, `;
  return `${why}exit code ${exitCode}${message === undefined ? '' : `\n${message.trimEnd()}`}`;
}
