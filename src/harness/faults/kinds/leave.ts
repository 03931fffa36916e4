import { known } from '../../../runtime/assert.ts';
import { defineFault } from '../fault-kind.ts';

export const leave = defineFault({
  kind: 'leave',
  summary: "calls the service's function `leave`, stops the member, and deletes its data. Only `join` brings the member back",
  provenBy: 'the member was running, `leave` succeeded, and the process ended',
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
