import type { V1Pod } from '@kubernetes/client-node';
import { type ApiAccess, answered } from './api-access.ts';
import { jsonOf, podsPath } from './api-stream.ts';
import { nameOf, uidOf } from './pod-watch.ts';

/** @param gracePeriodSeconds default: the pod's own @throws KubernetesError */
export async function deletePod(access: ApiAccess, pod: V1Pod, gracePeriodSeconds?: number): Promise<void> {
  const deleted = jsonOf(access, {
    path: `${podsPath(access)}/${nameOf(pod)}`,
    method: 'DELETE',
    // Another pod may have the name by now.
    body: { preconditions: { uid: uidOf(pod) }, ...(gracePeriodSeconds !== undefined && { gracePeriodSeconds }) },
  });
  await answered(access, `delete the pod ${nameOf(pod)}`, deleted);
}

/** Whether no controller would recreate the pod. A partial record cannot show that a pod has no owner. */
export function isBare({ metadata }: V1Pod): boolean {
  return metadata?.creationTimestamp !== undefined && (metadata.ownerReferences ?? []).length === 0;
}
