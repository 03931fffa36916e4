import type { Cluster } from '../cluster.ts';
import { externalSchema, type ValidExternal } from '../external.ts';
import type { Capability, Launched, SystemKind } from '../system-kind.ts';

const CAPABILITIES: readonly Capability[] = [
  'data-folder',
  'links',
  'roles',
  'clock',
  'disk',
  'containers',
  'packet-filter',
  'packet-delay',
];

export const externalKind: SystemKind<ValidExternal> = {
  describes: 'system',
  kind: 'external',
  summary:
    'a system that already runs, and is left running; faults can kill and pause members whose processes or containers you name',
  schema: externalSchema,
  facts({ members, services, endpoints, httpEndpoints, protocol }) {
    const controlled = members.filter(({ control }) => control !== undefined);
    return {
      name: 'external',
      isLaunched: false,
      members: controlled.map(({ name, service }) => ({ id: name, service, hasRoles: false })),
      services: Object.keys(services),
      lacks: {
        ...Object.fromEntries(
          CAPABILITIES.map((each) => [
            each,
            'needs a system that is launched: one that runs already can only be killed and paused',
          ]),
        ),
        ...(controlled.length === 0 && {
          'process-control':
            'needs a system that is launched, or one whose processes or containers are named: external({ services, processes })',
        }),
      },
      speaks: endpoints.length === 0 ? undefined : protocol === 'etcd' ? 'etcd' : 'sql',
      hasOurNodes: false,
      hasTablesToWarmUp: false,
      needs: ['a running system'],
      endpoints,
      httpEndpoints,
    };
  },
  async launch(system, context) {
    const { attachExternal } = await import('../external-system.ts');
    return launchedExternal(await attachExternal({ ...context, system }), system);
  },
};

export function launchedExternal(cluster: Cluster, system: ValidExternal): Launched {
  const { endpoints, httpEndpoints, services, members, protocol, ca, tokenFile } = system;
  // etcd serves its metrics on its only port. Our nodes serve theirs over HTTP only.
  const metrics = [...(protocol === 'etcd' ? endpoints : []), ...httpEndpoints];
  return {
    cluster,
    metrics: metrics.map((endpoint) => ({ instance: endpoint, endpoint })),
    addresses: {
      endpoints,
      httpEndpoints,
      names: endpoints,
      access: { ca, tokenFile },
      ...(members.length > 0 && { services }),
    },
  };
}
