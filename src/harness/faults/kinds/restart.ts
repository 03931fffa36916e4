import { MemberRestarts } from '../members/member-restarts.ts';
import { toEach } from '../members/each-member.ts';
import { evidence } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';
import { without } from '../proofs/leaders.ts';

export const restart = defineFault({
  kind: 'restart',
  summary: 'stops the target gracefully with SIGTERM, and starts it again with the same data when the fault ends',
  provenBy: 'how the process ended, and whether it started again',
  befalls: 'members',
  needs: ['processes'],
  impact: 'out',
  hunted: {},
  async begin({ members, system: { processes }, leaders }) {
    const endings = await toEach(
      members,
      (member) => processes.shutDown(member),
      (member) => processes.restart(member),
    );
    const memberRestarts = new MemberRestarts(processes);
    return {
      end: () => memberRestarts.start(members),
      proof: () => [
        ...members.map((member, at) =>
          evidence(
            isOrderly(endings[at]),
            `${leaders.title(member)} ended in good order when it was asked to`,
            `${leaders.title(member)} did not end in good order: ${endings[at]}`,
          ),
        ),
        ...leaders.replacement(without(members)),
        ...memberRestarts.evidence(members),
      ],
    };
  },
});

/**
 * Whether `how` describes a clean shutdown. Some programs shut down cleanly and then exit by the stop signal. Their launcher
 * reports such an exit as 'in good order'.
 */
function isOrderly(how: string | undefined): boolean {
  return how === 'exit code 0' || how?.startsWith('in good order') === true;
}
