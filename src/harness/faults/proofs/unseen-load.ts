// If a service has one address, the run cannot see which member gets a request. When no request fails during a fault, the
// affected member may simply have received no requests.

import type { FaultWindow } from '../../result/schema.ts';
import type { SystemFacts } from '../../systems/system-kind.ts';

const ADVICE =
  "A connection stays with one pod: use more connections at a time, or open a new one for each request with the header 'connection: close'";

/** Adds a warning to the proof if no request failed and the affected service has other members. */
export function withUnseenLoad(fault: FaultWindow, facts: Pick<SystemFacts, 'members' | 'hidesRouting'>): FaultWindow {
  const { nodes, proof, errors = 0, unavailableMs = 0 } = fault;
  if (facts.hidesRouting !== true || errors > 0 || unavailableMs > 0) return fault;
  const spared = new Set(facts.members.filter(({ id }) => !nodes.includes(id)).map(({ service }) => service));
  const unseen = facts.members.filter(({ id, service }) => nodes.includes(id) && spared.has(service));
  if (unseen.length === 0) return fault;
  const [names, services] = [unseen.map(({ id }) => id), [...new Set(unseen.map(({ service }) => service))]];
  const doubt = `no request failed, but ${names.join(', ')} may have received none: the run cannot see which pod of ${services.join(', ')} gets the load. ${ADVICE}`;
  return { ...fault, proof: { ...proof, observations: [...proof.observations, doubt], doubt, doubtKind: 'unseen-load' } };
}
