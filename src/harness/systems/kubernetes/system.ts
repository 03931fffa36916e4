// Attaches to workloads of a Kubernetes cluster, and leaves them running.

import { join } from 'node:path';
import { CoreV1Api, type V1Pod } from '@kubernetes/client-node';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { type ApiAccess, answered, apiAccess } from '../../kubernetes/api-access.ts';
import { type Chaos, ChaosMesh, type Disturbance } from '../../kubernetes/chaos-mesh.ts';
import { AttachedSystem } from '../found/attached-system.ts';
import type { Parts } from '../parts.ts';
import { LaunchError, memberAt } from '../running-system.ts';
import { podMembers, type ValidKubernetes } from './options.ts';
import { startedOrStopped } from '../members/launched-system.ts';
import { PodMember } from './member.ts';

export interface KubernetesSystemOptions {
  readonly system: ValidKubernetes;
  readonly logFolder: string;
  readonly clock: Clock;
}

/**
 * @throws LaunchError or KubernetesError if pods or Chaos Mesh are missing; then nothing has been
 * done to the system
 */
export async function attachKubernetes(options: KubernetesSystemOptions): Promise<KubernetesSystem> {
  const { system, clock } = options;
  const access = apiAccess(system);
  const mesh = system.chaosMesh ? await ChaosMesh.find(access, clock) : undefined;
  const running = new KubernetesSystem(options, access, mesh);
  return startedOrStopped(running, () => running.find());
}

export class KubernetesSystem extends AttachedSystem<PodMember> {
  readonly disconnecting: Parts['disconnecting'];
  readonly packetDelay: Parts['packetDelay'];
  readonly #system: ValidKubernetes;
  readonly #access: ApiAccess;
  /** UIDs of all pods ever assigned to a member. */
  readonly #taken = new Set<string>();

  constructor({ system, logFolder, clock }: KubernetesSystemOptions, access: ApiAccess, mesh: ChaosMesh | undefined) {
    super(clock);
    this.#system = system;
    this.#access = access;
    const members = podMembers(system);
    this.members = members.map(({ id, service }) => memberAt(id, system.services[service]?.address ?? ''));
    this.servers = new Map(
      members.map(({ id, service }) => {
        const member = new PodMember({
          id,
          access,
          choose: () => this.#choose(service),
          logFile: join(logFolder, `${id}.log`),
          clock,
          onEvent: this.report,
        });
        return [id, member];
      }),
    );
    if (mesh === undefined) return;
    const disturb = (member: string, disturbance: Disturbance) => mesh.disturb(this.server(member).pod, disturbance);
    const cutOff = new Map<string, Chaos>();
    this.disconnecting = {
      disconnect: async (member) => void cutOff.set(member, await disturb(member, { kind: 'partition' })),
      async reconnect(member) {
        await cutOff.get(member)?.lift();
        cutOff.delete(member);
      },
      isConnected: async (member) => (await cutOff.get(member)?.isInForce()) !== true,
    };
    this.packetDelay = (member, delay) => disturb(member, { kind: 'delay', ...delay });
  }

  async find(): Promise<void> {
    for (const [service, { count, labels }] of Object.entries(this.#system.services)) {
      const found = (await this.#podsOf(service)).length;
      const wanted = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
      if (found !== count)
        throw new LaunchError(
          `${service} has ${found} pods with the labels ${wanted.join(', ')} in the namespace ${this.#access.namespace}, not ${count}: see \`count\` and \`labels\``,
        );
    }
    await this.startServers();
  }

  /** Takes the next pod of a service that is not a member yet. Undefined while there is none. */
  async #choose(service: string): Promise<V1Pod | undefined> {
    const free = (await this.#podsOf(service)).find(({ metadata }) => !this.#taken.has(metadata?.uid ?? ''));
    if (free !== undefined) this.#taken.add(known(free.metadata?.uid, 'a pod has an id'));
    return free;
  }

  /** Sorted by name, without pods that are ending. */
  async #podsOf(service: string): Promise<readonly V1Pod[]> {
    const { labels } = known(this.#system.services[service], 'it is one of the system');
    const labelSelector = Object.entries(labels)
      .map(([name, value]) => `${name}=${value}`)
      .join(',');
    const { config, namespace } = this.#access;
    const list = config.makeApiClient(CoreV1Api).listNamespacedPod({ namespace, labelSelector });
    const { items } = await answered(this.#access, `list the pods of ${service}`, list);
    const isOver = ({ metadata, status }: V1Pod) =>
      metadata?.deletionTimestamp !== undefined || status?.phase === 'Succeeded' || status?.phase === 'Failed';
    const nameOf = ({ metadata }: V1Pod) => metadata?.name ?? '';
    return items.filter((pod) => !isOver(pod)).toSorted((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }));
  }
}
