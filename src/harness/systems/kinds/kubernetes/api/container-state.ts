// Reads one container's state from its pod. A "life" is one run of the container in that pod, from start to exit.

import type { V1Container, V1ContainerStateTerminated, V1ContainerStatus, V1Pod } from '@kubernetes/client-node';

export interface ContainerEnd {
  /** The container's exit code. Undefined if the cluster does not know it. */
  readonly exitCode: number | undefined;
  readonly reason: string | undefined;
}

export interface ContainerState {
  /** Restart count of the container, from 0. It numbers the container's runs ("lives") in this pod. */
  readonly life: number;
  /** The container runtime's ID for the latest run, without a prefix such as 'containerd://'. */
  readonly id: string | undefined;
  readonly isRunning: boolean;
  readonly isReady: boolean;
  /** Wall-clock time at which the container started, if it is running. */
  readonly startedMs: number | undefined;
  /** How the container's latest run ended. Undefined if it has not ended. */
  readonly end: ContainerEnd | undefined;
  /** How the container's previous run ended, if the status still reports it. */
  readonly previousEnd: ContainerEnd | undefined;
}

const DEFAULT_CONTAINER = 'kubectl.kubernetes.io/default-container';

/** The containers that run as long as the pod does: its own, then sidecars among its init containers. */
export function lastingContainers({ spec }: V1Pod): V1Container[] {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')];
}

/** Returns a service's main container. Undefined if the pod has none called `wanted`. */
export function containerOf(pod: V1Pod, service: string, wanted: string | undefined): V1Container | undefined {
  const all = lastingContainers(pod);
  const called = (name: string | undefined) => all.find((each) => each.name === name);
  if (wanted !== undefined) return called(wanted);
  return called(pod.metadata?.annotations?.[DEFAULT_CONTAINER]) ?? called(service) ?? all[0];
}

export function stateOf({ status }: V1Pod, container: string): ContainerState {
  const all: readonly Partial<V1ContainerStatus>[] = [
    ...(status?.containerStatuses ?? []),
    ...(status?.initContainerStatuses ?? []),
  ];
  const { restartCount = 0, containerID, ready, state, lastState } = all.find(({ name }) => name === container) ?? {};
  const last = lastState?.terminated;
  // In CrashLoopBackOff, the kubelet moves the status of the latest exit into `lastState`.
  const isHeldBack = state?.waiting !== undefined && last !== undefined && last.containerID === containerID;
  const startedAt = state?.running?.startedAt;
  return {
    life: restartCount,
    id: containerID?.split('://').at(-1),
    isRunning: state?.running !== undefined,
    isReady: ready === true,
    startedMs: startedAt && new Date(startedAt).getTime(),
    end: endOf(isHeldBack ? last : state?.terminated),
    previousEnd: isHeldBack ? undefined : endOf(last),
  };
}

function endOf(terminated: V1ContainerStateTerminated | undefined): ContainerEnd | undefined {
  if (terminated === undefined) return undefined;
  const { exitCode, reason } = terminated;
  // Treat the exit code as unknown in this case: the kubelet invents exit code 137 for a container that it cannot find.
  return { exitCode: reason === 'ContainerStatusUnknown' ? undefined : exitCode, reason };
}
