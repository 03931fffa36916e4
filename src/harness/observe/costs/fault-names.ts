// Names faults for their accounts. Members are interchangeable, so a fault on one of them is named by that member's role.

import type { ValidFault } from '../../faults/fault-kind.ts';
import { subjectOf } from '../../faults/scheduling/begin-fault.ts';
import type { PlannedFault } from '../../faults/scheduling/schedule.ts';
import type { FaultWindow, RoleChange } from '../../result/schema.ts';

export type AimedFault = Pick<FaultWindow, 'kind' | 'target'>;

/** Returns a key that is equal for the faults that may share an account. @param replicas only those that have roles */
export function classifyFault({ kind, target }: AimedFault, replicas: readonly string[]): string {
  const isOneReplica = replicas.includes(target) || (target === 'random' && replicas.length > 0);
  return `${kind} ${isOneReplica ? 'a replica' : target}`;
}

export function aimOf(fault: ValidFault): AimedFault {
  return { kind: fault.kind, target: subjectOf(fault) };
}

/** Returns a text that is equal for faults with the same options, whenever they begin and whomever they hit. */
export function describeOptions({ atMs: _atMs, target: _target, optional: _optional, ...options }: ValidFault): string {
  return JSON.stringify(options);
}

/** Returns a name such as 'crash of leader'. A second fault of that kind with other options is 'crash 2 of leader'. */
export function nameFault(
  fault: FaultWindow,
  planned: readonly PlannedFault[],
  replicas: readonly string[],
  leader: string | undefined,
): string {
  const own = classifyFault(fault, replicas);
  const alike = planned.filter((each) => each.by === 'scenario' && classifyFault(aimOf(each.fault), replicas) === own);
  const variants = [...new Set(alike.map((each) => describeOptions(each.fault)))];
  const distance = (each: PlannedFault): number => Math.abs(each.fault.atMs - fault.startMs);
  const [nearest] = alike.toSorted((a, b) => distance(a) - distance(b));
  const number = nearest === undefined ? 1 : 1 + variants.indexOf(describeOptions(nearest.fault));
  const [member] = fault.nodes;
  const isByRole = own !== classifyFault(fault, []) && leader !== undefined && replicas.includes(member ?? '');
  const role = member === leader ? 'leader' : 'follower';
  const target = fault.target === 'isolate-leader' ? 'leader' : fault.target;
  return `${fault.kind}${number === 1 ? '' : ` ${number}`} of ${isByRole ? role : target}`;
}

/** Returns the replica that led at an instant. */
export function findLeaderAt(roles: readonly RoleChange[], replicas: readonly string[], atMs: number): string | undefined {
  let leaders: string[] = [];
  for (const { node, role } of roles.filter((each) => each.atMs <= atMs && replicas.includes(each.node))) {
    leaders = leaders.filter((each) => each !== node);
    if (role === 'leader') leaders.push(node);
  }
  return leaders.at(-1);
}
