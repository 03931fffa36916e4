import { known } from '../../../runtime/assert.ts';
import { defineFault } from '../fault-kind.ts';

export const leave = defineFault({
  kind: 'leave',
  summary: "its service's `leave` runs, the member is stopped, and its data is deleted. Only `join` brings it back",
  provenBy: 'the member running before, `leave` succeeding, and its process ending',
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
