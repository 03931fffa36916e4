// Finds which of a container's volumes survive its restart, or the deletion of its pod.

import type { V1Pod, V1Volume } from '@kubernetes/client-node';
import { lastingContainers } from './api/container-state.ts';
import { uidOf } from './api/pod-watch.ts';

/** Volume types that a container cannot write to. */
const NOT_DATA = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

/** Names the volumes that the container could write to in `before`, and has again in `after`. */
export function keptVolumes(before: V1Pod, after: V1Pod, container: string): string[] {
  const earlier = new Set(writableVolumes(before, container).map((volume) => identityOf(volume, before)));
  return writableVolumes(after, container)
    .filter((volume) => earlier.has(identityOf(volume, after)))
    .map(({ name, persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? name);
}

/** Whether a new pod would lack a volume that the container writes to. */
export function hasVolumeOfItsPod(pod: V1Pod, container: string): boolean {
  return writableVolumes(pod, container).some((volume) => endsWithPod(volume) || volume.hostPath !== undefined);
}

function writableVolumes(pod: V1Pod, container: string): V1Volume[] {
  const mounts = lastingContainers(pod).find(({ name }) => name === container)?.volumeMounts ?? [];
  return (pod.spec?.volumes ?? []).filter(
    (volume) =>
      !NOT_DATA.some((kind) => kind in volume) && mounts.some(({ name, readOnly }) => name === volume.name && readOnly !== true),
  );
}

function endsWithPod({ emptyDir, ephemeral, csi }: V1Volume): boolean {
  return (emptyDir ?? ephemeral ?? csi) !== undefined;
}

function identityOf(volume: V1Volume, pod: V1Pod): string {
  const home = endsWithPod(volume) ? uidOf(pod) : volume.hostPath && pod.spec?.nodeName;
  return JSON.stringify([volume, home]);
}
