import { known } from '../../../runtime/assert.ts';
import { defineFault } from '../fault-kind.ts';

export const leave = defineFault({
  kind: 'leave',
  summary:
    'removes a member (an instance) from a clustered service. The fault calls the `leave` function that you defined for the service, stops the member, and deletes its data. Only the fault `join` brings the member back',
  provenBy: 'that the member was running before, that `leave` succeeded, and that the process ended',
  befalls: 'member',
  needs: ['membership'],
  impact: 'out',
  async begin({ members, system: { membership }, leaders }) {
    const member = known(members[0], 'the fault befalls one member');
    const { step, how } = await membership.leave(member);
    return {
      proof: () => [
        ...(step === undefined ? [] : [{ holds: true, text: step }]),
        { holds: true, text: `${leaders.title(member)} ran before, and has ended (${how})` },
      ],
    };
  },
});
