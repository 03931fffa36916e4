import { withPackage } from '../../../../runtime/optional-package.ts';
import { kubernetesSchema, podMembers, type ValidKubernetes } from './options.ts';
import type { SystemKind } from '../../system-kind.ts';

const NOT_IN_PODS =
  'is not available with kubernetes: the cluster only kills pods and makes new ones. Use the fault crash or restart';
const CHAOS_MESH = 'needs Chaos Mesh in the cluster: kubernetes({ chaosMesh: true })';

export const kubernetesKind: SystemKind<ValidKubernetes> = {
  describes: 'system',
  kind: 'kubernetes',
  summary: 'workloads of a Kubernetes cluster; their pods can be killed, and with Chaos Mesh cut off and slowed',
  schema: kubernetesSchema,
  facts(system) {
    const { services, chaosMesh } = system;
    const { address } = Object.values(services).at(-1) ?? {};
    return {
      name: 'kubernetes',
      isLaunched: false,
      hidesRouting: true,
      members: podMembers(system).map((member) => ({ ...member, hasRoles: false })),
      services: Object.keys(services),
      offers: {
        processes: true,
        disconnecting: chaosMesh || CHAOS_MESH,
        packetDelay: chaosMesh || CHAOS_MESH,
        data: NOT_IN_PODS,
        pausing: NOT_IN_PODS,
        clocks: NOT_IN_PODS,
        disks: NOT_IN_PODS,
        network:
          'is not available with kubernetes: its pods reach one another directly. With Chaos Mesh, use the fault disconnect or delay-packets',
        roles: 'is not available with kubernetes: the leader is unknown. Name a service or a member as the target',
        packetFilter:
          'is not available with kubernetes: the run could not confirm that packets were dropped. With Chaos Mesh, use the fault disconnect',
      },
      needs: ['a Kubernetes cluster'],
      endpoints: address === undefined ? [] : [address],
      httpEndpoints: address === undefined ? [] : [address],
    };
  },
  async launch(system, context) {
    const load = () => import('./system.ts');
    const { attachKubernetes } = await withPackage('@kubernetes/client-node', 'Kubernetes needs', load);
    const running = await attachKubernetes({ ...context, system });
    const addresses = Object.entries(system.services).flatMap(([name, { address }]) =>
      address === undefined ? [] : [[name, [address]] as const],
    );
    const { endpoints = [], httpEndpoints = [] } = kubernetesKind.facts(system);
    return {
      system: running,
      metrics: running.metrics,
      addresses: { endpoints, httpEndpoints, names: endpoints, services: Object.fromEntries(addresses) },
    };
  },
};
