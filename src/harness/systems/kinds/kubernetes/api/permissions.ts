// Asks the cluster what its user may do, as `kubectl auth can-i` does.

import type { ApiException, V1SelfSubjectAccessReview } from '@kubernetes/client-node';
import { type ApiAccess, answered, KubernetesError } from './api-access.ts';
import { jsonOf } from './api-stream.ts';

export interface Permission {
  readonly verb: string;
  /** Kubernetes resource, such as 'pods' or 'pods/log'. */
  readonly resource: string;
  /** API group. Default: the core group. */
  readonly group?: string;
  /** Why the permission is needed. Messages put it after 'for'. */
  readonly purpose: string;
}

/**
 * Says which permissions are missing, if any. If the server gives no answer for a permission, the permission counts as granted.
 * @throws KubernetesError if the server cannot be reached
 */
export async function lackOfPermissions(access: ApiAccess, wanted: readonly Permission[]): Promise<string | undefined> {
  const answers = await Promise.all(wanted.map((permission) => isAllowed(access, permission)));
  const missing = wanted
    .filter((_, at) => !answers[at])
    .map(({ verb, resource, group, purpose }, at, all) => {
      const why = all[at + 1]?.purpose === purpose ? '' : ` (for ${purpose})`;
      return `${verb} ${resource}${group ? ` of ${group}` : ''}${why}`;
    });
  if (missing.length === 0) return undefined;
  return `the user of the context '${access.context}' may not ${missing.join(', ')} in the namespace ${access.namespace}`;
}

/**
 * Checks that the user has the `wanted` permissions.
 * @param guide the page in docs/guides that shows the Role
 * @throws KubernetesError that names all missing permissions
 */
export async function requirePermissions(
  access: ApiAccess,
  wanted: readonly Permission[],
  guide = 'kubernetes.md',
): Promise<void> {
  const lack = await lackOfPermissions(access, wanted);
  if (lack !== undefined) throw new KubernetesError(`${lack}: docs/guides/${guide} has the Role that a run needs`);
}

function isAllowed(access: ApiAccess, { verb, resource: whole, group = '' }: Permission): Promise<boolean> {
  const [resource = '', subresource = ''] = whole.split('/');
  const spec = { resourceAttributes: { namespace: access.namespace, verb, group, resource, subresource } };
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const allowed = jsonOf<V1SelfSubjectAccessReview>(access, { path, method: 'POST', body: { spec } }).then(
    ({ status }) => status?.allowed !== false,
    (error: Partial<ApiException<unknown>>) => {
      if (typeof error.code !== 'number' || error.code === 401) throw error;
      return true;
    },
  );
  return answered(access, 'ask for permissions', allowed);
}
