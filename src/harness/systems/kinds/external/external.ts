import { NODE_RATIOS } from '../../members/node-ratios.ts';
import { metricsAt } from '../../found/metrics-paths.ts';
import { PARTS } from '../../parts.ts';
import type { KeptSpans } from '../../running-system.ts';
import {
  type AskedFor,
  type Launched,
  offersOfLocalProcesses,
  type Store,
  type SystemAddresses,
  type SystemKind,
} from '../../system-kind.ts';
import { externalSchema, says, type ValidExternal } from './options.ts';

const NOT_LAUNCHED =
  'needs a system that the run starts: one that is already running allows only crashes, pauses, and network faults on its containers';
const NOT_CONTAINERS =
  'needs a system that the run starts, or one that names containers and no processes: external({ services, containers })';
const NOT_NAMED =
  'needs a system that the run starts, or one whose processes or containers are named: external({ services, processes })';

/**
 * Returns the system kind `external`.
 * @param spansOfNodes connects to Windtunnel nodes to read their spans, if the running system consists of such nodes
 */
export const externalKind = (
  spansOfNodes: (addresses: SystemAddresses) => Promise<readonly KeptSpans[]>,
): SystemKind<ValidExternal> => ({
  describes: 'system',
  kind: 'external',
  summary:
    'a system that already runs, and is left running; faults can kill and pause services whose processes or containers you name, and disturb the network of those containers',
  schema: externalSchema,
  facts(system) {
    const { members, services, endpoints, httpEndpoints } = system;
    const controlled = members.filter(({ control }) => control !== undefined);
    const isControlled = controlled.length > 0 || NOT_NAMED;
    return {
      name: 'external',
      isLaunched: false,
      members: controlled.map(({ name, service }) => ({ id: name, service, hasRoles: false })),
      services: Object.keys(reachable(services)),
      offers: {
        ...Object.fromEntries(Object.keys(PARTS).map((part) => [part, NOT_LAUNCHED])),
        processes: isControlled,
        pausing: isControlled,
        network: (controlled.length > 0 && controlled.every(({ control }) => control?.kind === 'container')) || NOT_CONTAINERS,
        ...(controlled.some(({ control }) => control?.kind === 'process') && offersOfLocalProcesses()),
      },
      store: storeOf(system),
      counterRatios: storeOf(system)?.protocol === 'sql' ? NODE_RATIOS : undefined,
      needs: ['a running system'],
      endpoints,
      httpEndpoints,
    };
  },
  async launch(system, context) {
    const { attachExternal } = await import('./system.ts');
    const { endpoints, httpEndpoints, services, members, ca, tokenFile } = system;
    const addresses = {
      endpoints,
      httpEndpoints,
      names: endpoints,
      access: { ca, tokenFile },
      ...(members.length > 0 && { services: reachable(services) }),
    };
    const spans = storeOf(system)?.protocol === 'sql' ? () => spansOfNodes(addresses) : undefined;
    return {
      system: await attachExternal({ ...context, system, spans }),
      metrics: metricsOf(system, context.askedFor),
      addresses,
    };
  },
});

/** Leaves out the services that publish no port. */
function reachable(services: ValidExternal['services']): ValidExternal['services'] {
  return Object.fromEntries(Object.entries(services).filter(([, addresses]) => addresses.length > 0));
}

function storeOf({ endpoints, protocol, [says]: said }: ValidExternal): Store | undefined {
  if (endpoints.length === 0 || said?.protocol === 'unknown') return undefined;
  return { protocol: protocol === 'etcd' ? 'etcd' : 'sql', isAssumed: said?.protocol !== 'named' };
}

export function metricsOf(system: ValidExternal, askedFor: AskedFor | undefined): Launched['metrics'] {
  const { endpoints, httpEndpoints, protocol, metrics, [says]: said } = system;
  if (askedFor?.protocol !== true || (metrics ?? system.metricsPort) !== undefined) return metricsAt(system, askedFor);
  // etcd serves its metrics on its gRPC port. Windtunnel nodes serve metrics only on their HTTP port.
  const hasHttp = said?.httpEndpoints === true || askedFor.metrics;
  const all = new Set([...(protocol === 'etcd' ? endpoints : []), ...(hasHttp ? httpEndpoints : [])]);
  return [...all].map((endpoint) => ({ instance: endpoint, endpoint }));
}
