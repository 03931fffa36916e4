import { MemberRestarts } from '../members/member-restarts.ts';
import { toEach } from '../members/each-member.ts';
import { evidence, remark } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';
import { without } from '../proofs/leaders.ts';

export const crash = defineFault({
  kind: 'crash',
  summary:
    "kills the target with SIGKILL, and restarts it when the fault ends. The target's files keep all writes, even those without an fsync",
  provenBy: 'how the process ended, and whether it started again',
  befalls: 'members',
  needs: ['processes'],
  impact: 'out',
  hunted: { weight: 4 },
  async begin({ members, system: { processes }, leaders }) {
    const endings = await toEach(
      members,
      (member) => processes.crash(member),
      (member) => processes.restart(member),
    );
    const memberRestarts = new MemberRestarts(processes);
    // Observations of each member's exit. The system may still add to these lists while the members restart.
    const seen = members.map((member) => processes.seenOfEnd?.(member) ?? []);
    return {
      end: () => memberRestarts.start(members),
      proof: () => [
        ...members.map((member, at) =>
          evidence(
            endings[at] === 'SIGKILL',
            `the process of ${leaders.title(member)} ended by SIGKILL`,
            `the process of ${member} ended for another reason: ${endings[at]}`,
          ),
        ),
        ...seen.flat().map(remark),
        ...leaders.replacement(without(members)),
        ...memberRestarts.evidence(members),
        ...(processes.seenOfReturn ? [] : [remark('unsynced data survived it: only a power-failure loses that')]),
      ],
    };
  },
});
