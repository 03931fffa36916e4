import type { RunningSystem } from '../../systems/running-system.ts';
import type { SystemFacts } from '../../systems/system-kind.ts';
import type { KnownMember } from '../../workloads/driver.ts';

/** Returns the members and whether each is running now. Other checks report members that have exited or left. */
export function knownMembers({ members, events, membership }: RunningSystem, facts: SystemFacts): KnownMember[] {
  const absent = membership?.absent() ?? [];
  return members.map(({ id, endpoint, httpEndpoint }) => {
    const last = events.findLast(({ member, type }) => member === id && (type === 'started' || type === 'exited'));
    const service = [...facts.members, ...absent].find((member) => member.id === id)?.service;
    return { id, service, endpoint, httpEndpoint, runs: last?.type !== 'exited' && !absent.some((member) => member.id === id) };
  });
}
