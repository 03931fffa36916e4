import { known } from '../../../runtime/assert.ts';
import { MemberRestarts } from '../members/member-restarts.ts';
import { type Evidence, evidence, remark } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';
import { without } from '../proofs/leaders.ts';

/** Time limit for catching up. It is long because all other members must respond, and the whole log must be sent. */
const REJOIN_TIMEOUT_MS = 30_000;

export const wipe = defineFault({
  kind: 'wipe',
  summary: 'kills the target with SIGKILL, and deletes its data. The target restarts with no data when the fault ends',
  provenBy:
    "how the process ended, and whether it started again. A node of Windtunnel's built-in cluster must also catch up with the other nodes",
  // Only one member is wiped, because a system would not recover if several members lost their data.
  befalls: 'member',
  needs: ['processes', 'data'],
  impact: 'out',
  hunted: { isHarsh: true },
  async begin({ members, system: { processes, data }, leaders }) {
    const member = known(members[0], 'the fault befalls one member');
    const how = await data.wipe(member);
    const memberRestarts = new MemberRestarts(processes);
    let hasRejoined = false;
    const returned = (): Evidence[] => {
      if (!memberRestarts.isReady(member)) return memberRestarts.evidence(members);
      if (data.waitForRejoin === undefined)
        return [remark(`${member} started again without its data; nothing checked whether it got any back`)];
      return [evidence(hasRejoined, `${member} caught up from nothing`, `${member} did not catch up`)];
    };
    return {
      async end() {
        await memberRestarts.start(members);
        if (!memberRestarts.isReady(member) || data.waitForRejoin === undefined) return;
        await data.waitForRejoin(member, REJOIN_TIMEOUT_MS);
        hasRejoined = true;
      },
      proof: () => [
        evidence(
          how === 'SIGKILL',
          `the process of ${leaders.title(member)} ended by SIGKILL, and its data was deleted`,
          `the process of ${member} ended for another reason: ${how}`,
        ),
        ...leaders.replacement(without(members)),
        ...returned(),
      ],
    };
  },
});
