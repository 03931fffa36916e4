import type { V1Pod } from '@kubernetes/client-node';
import { type ApiAccess, answered } from './api-access.ts';
import { jsonOf, podsPath } from './api-stream.ts';
import { nameOf, uidOf } from './pod-watch.ts';

/** Deletes a pod. @param gracePeriodSeconds default: the pod's own @throws KubernetesError */
export async function deletePod(access: ApiAccess, pod: V1Pod, gracePeriodSeconds?: number): Promise<void> {
  const deleted = jsonOf(access, {
    path: `${podsPath(access)}/${nameOf(pod)}`,
    method: 'DELETE',
    // Require the same UID, because another pod may have taken the name by now.
    body: { preconditions: { uid: uidOf(pod) }, ...(gracePeriodSeconds !== undefined && { gracePeriodSeconds }) },
  });
  await answered(access, `delete the pod ${nameOf(pod)}`, deleted);
}

/** Whether no controller would recreate the pod. False for incomplete metadata, which may just omit the owner. */
export function isBare({ metadata }: V1Pod): boolean {
  return metadata?.creationTimestamp !== undefined && (metadata.ownerReferences ?? []).length === 0;
}
