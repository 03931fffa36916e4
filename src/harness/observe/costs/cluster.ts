// Says which members of a system replicate each other, and which of them got the requests.

import { sum } from '../../../runtime/sum.ts';
import type { CostAccount } from '../../result/parts/costs.ts';
import { isChecked, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { factsOf } from '../../systems/registry.ts';
import type { Member } from '../../systems/running-system.ts';
import type { Work } from './work.ts';

/** A member that gets this share of the requests' bytes gets nearly all requests. The rest are checks of roles and retries. */
const NEARLY_ALL = 0.9;

/**
 * Returns the members that may replicate each other: those of the service with roles, or else of the largest service. A compose
 * file gives each member a service of its own, so under a checked load all members count. Empty if there are no such members.
 */
export function listReplicas(scenario: Pick<ValidScenario, 'system' | 'loads'>): Member[] {
  const { members, isLaunched } = factsOf(scenario.system);
  if (!isLaunched) return [];
  const services = [...Map.groupBy(members, ({ service }) => service).values()];
  const replicated = services.filter(({ length }) => length > 1).toSorted((a, b) => b.length - a.length);
  const chosen = replicated.find((all) => all.some(({ hasRoles }) => hasRoles)) ?? replicated[0];
  if (chosen !== undefined) return chosen;
  return members.length > 1 && hasCheckedLoad(scenario) ? [...members] : [];
}

export function hasCheckedLoad({ loads }: Pick<ValidScenario, 'loads'>): boolean {
  return Object.values(loads).some(({ workload }) => isChecked(workload));
}

/**
 * Returns the replicas that can be each other's leader and followers, which an API and its database cannot. These are the members
 * with roles, or else those whose services differ only by a number, such as etcd1 and etcd2. Empty if there are fewer than two.
 */
export function listPeers(replicas: readonly Member[]): string[] {
  const withRoles = replicas.filter(({ hasRoles }) => hasRoles);
  const namesakes = Map.groupBy(replicas, ({ service }) => service.replaceAll(/[-_]?\d+/g, ''));
  const groups = [withRoles, ...[...namesakes.values()].toSorted((a, b) => b.length - a.length)];
  const peers = groups.find(({ length }) => length > 1) ?? [];
  return peers.map(({ id }) => id);
}

/** Returns the replica that sent the most to other members. Without `role`, it stands for the leader. */
function findBusiestSender(work: Work, replicas: readonly string[]): string | undefined {
  const senders = replicas.flatMap((member) => {
    const bytes = work.members.get(member)?.bytes;
    return bytes === undefined || bytes === 0 ? [] : { member, bytes };
  });
  return senders.toSorted((a, b) => b.bytes - a.bytes)[0]?.member;
}

/**
 * Returns the role of the peer that got nearly all requests. Undefined for a system without peers.
 * @param targets the members that a fault is about to hit
 */
export function findEntry(
  work: Work,
  replicas: readonly Member[],
  knownLeader?: string,
  targets: readonly string[] = [],
): CostAccount['through'] {
  const peers = listPeers(replicas);
  const leader = knownLeader ?? findBusiestSender(work, peers);
  const bytesTo = (members: readonly string[]): number => sum(members.flatMap((each) => work.requestBytes.get(each) ?? []));
  const total = bytesTo(peers);
  if (leader === undefined || total === 0) return undefined;
  const followers = peers.filter((each) => each !== leader);
  if (bytesTo([leader]) >= NEARLY_ALL * total) return 'leader';
  if (bytesTo(followers.filter((each) => targets.includes(each))) >= NEARLY_ALL * total) return 'target';
  return bytesTo(followers) >= NEARLY_ALL * total ? 'follower' : 'any';
}
