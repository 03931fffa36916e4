import { forAll, toEach } from '../members/each-member.ts';
import { evidence } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';
import { without } from '../proofs/leaders.ts';

/** A paused member receives and sends nothing, and does not notice that time has passed. */
export const pause = defineFault({
  kind: 'pause',
  summary: 'freezes the target with SIGSTOP, and resumes it with SIGCONT when the fault ends. Its connections stay open',
  provenBy: 'the state of the process at the start and the end of the fault',
  befalls: 'members',
  needs: ['pausing'],
  impact: 'out',
  hunted: { weight: 3 },
  async begin({ members, system: { pausing }, leaders }) {
    await toEach(
      members,
      (member) => pausing.pause(member),
      (member) => pausing.resume(member),
    );
    const stayed = new Set<string>();
    const resumed = new Set<string>();
    return {
      async end() {
        for (const member of members) if (await pausing.isPaused(member)) stayed.add(member);
        try {
          await forAll(members, (member) => pausing.resume(member));
        } finally {
          for (const member of members) if (!(await pausing.isPaused(member))) resumed.add(member);
        }
      },
      proof: () => [
        ...members.map((member) =>
          evidence(
            stayed.has(member),
            `the process of ${member} was stopped at the beginning and at the end`,
            `the process of ${member} did not stay stopped`,
          ),
        ),
        ...leaders.replacement(without(members)),
        ...members.map((member) => evidence(resumed.has(member), `${member} runs again`, `${member} does not run again`)),
      ],
    };
  },
});
