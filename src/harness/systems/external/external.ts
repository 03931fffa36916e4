import type { Cluster } from '../running-system.ts';
import { externalSchema, says, type ValidExternal } from './options.ts';
import { type AskedFor, type Capability, lacksOfLocalProcesses, type Launched, type SystemKind } from '../system-kind.ts';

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
  facts({ members, services, endpoints, httpEndpoints, protocol, [says]: said }) {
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
        ...(controlled.some(({ control }) => control?.kind === 'process') && lacksOfLocalProcesses()),
        ...(controlled.length === 0 && {
          'process-control':
            'needs a system that is launched, or one whose processes or containers are named: external({ services, processes })',
        }),
      },
      store:
        endpoints.length === 0 || said?.protocol === 'unknown'
          ? undefined
          : { protocol: protocol === 'etcd' ? 'etcd' : 'sql', isAssumed: said?.protocol !== 'named' },
      hasOurNodes: false,
      needs: ['a running system'],
      endpoints,
      httpEndpoints,
    };
  },
  async launch(system, context) {
    const { attachExternal } = await import('./system.ts');
    return launchedExternal(await attachExternal({ ...context, system }), system, context.askedFor);
  },
};

export function launchedExternal(cluster: Cluster, system: ValidExternal, askedFor: AskedFor | undefined): Launched {
  const { endpoints, httpEndpoints, services, members, ca, tokenFile } = system;
  return {
    cluster,
    metrics: metricsOf(system, askedFor),
    addresses: {
      endpoints,
      httpEndpoints,
      names: endpoints,
      access: { ca, tokenFile },
      ...(members.length > 0 && { services }),
    },
  };
}

/** Empty unless the scenario asks, because a scrape is a request that nobody scheduled. */
function metricsOf(system: ValidExternal, askedFor: AskedFor | undefined): Launched['metrics'] {
  const { endpoints, httpEndpoints, members, protocol, metrics, [says]: said } = system;
  if (typeof metrics === 'object')
    return members.flatMap(({ name, service, address }) =>
      Object.hasOwn(metrics, service) ? [{ job: service, instance: name, endpoint: address, path: metrics[service] }] : [],
    );
  if (askedFor?.protocol === true && metrics === undefined) {
    // etcd serves its metrics on its only port. Our nodes serve theirs over HTTP only.
    const hasHttp = said?.httpEndpoints === true || askedFor.metrics;
    const all = new Set([...(protocol === 'etcd' ? endpoints : []), ...(hasHttp ? httpEndpoints : [])]);
    return [...all].map((endpoint) => ({ instance: endpoint, endpoint }));
  }
  if (metrics === undefined && askedFor?.metrics !== true) return [];
  return httpEndpoints.map((endpoint) => {
    const member = members.find(({ address }) => address === endpoint);
    // Without the option, thresholds name a member by its address.
    const instance = metrics === undefined ? endpoint : (member?.name ?? endpoint);
    return { job: member?.service ?? 'external', instance, endpoint, path: metrics };
  });
}
