// Members that join and leave while the system runs.

import type { Membership } from '../../parts.ts';
import { LaunchError } from '../../running-system.ts';
import { RESCHEDULE_FAULT } from '../../remedies.ts';
import type { MemberProcess } from './member.ts';

export interface MembershipOptions {
  readonly places: readonly { readonly name: string; readonly service: string }[];
  /** Members that do not belong to the system now. Joining and leaving change it. */
  readonly absent: Set<string>;
  readonly server: (member: string) => MemberProcess;
}

export function membershipOf({ places, absent, server }: MembershipOptions): Membership {
  return {
    absent: () => places.filter(({ name }) => absent.has(name)).map(({ name, service }) => ({ id: name, service })),
    async join(member) {
      if (!absent.has(member))
        throw new LaunchError(
          `${member} cannot join, because it belongs to the system already. Choose a \`spare\` instance as the fault's target, or one that has left`,
        );
      await server(member).start();
      // The member counts as present from here on, even if its `join` function fails.
      absent.delete(member);
      return server(member).runStep('join');
    },
    async leave(member) {
      if (!server(member).isRunning) throw new LaunchError(`${member} does not run, so it cannot leave. ${RESCHEDULE_FAULT}`);
      const service = places.find(({ name }) => name === member)?.service;
      if (!places.some((other) => other.service === service && other.name !== member && !absent.has(other.name)))
        throw new LaunchError(
          `${member} cannot leave, because it is the last instance of ${service}. Raise the service's \`count\`, or let another instance join first`,
        );
      const departure = await server(member).leave();
      absent.add(member);
      return departure;
    },
  };
}
