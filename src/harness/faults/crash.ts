import { forAll, toEach } from './each-member.ts';
import { type Evidence, evidence } from './evidence.ts';
import { defineFault } from './fault-kind.ts';
import { without } from './leaders.ts';
import type { SystemControl } from './system-control.ts';

export const crash = defineFault({
  kind: 'crash',
  summary: 'SIGKILL. Started again on its data afterwards',
  provenBy: 'how the process ended, and its return',
  befalls: 'members',
  needs: ['process-control'],
  impact: 'out',
  async begin({ members, system, leaders }) {
    const endings = await toEach(
      members,
      (member) => system.crash(member),
      (member) => system.restart(member),
    );
    const back = new Set<string>();
    return {
      end: () => bringBack(members, system, back),
      proof: () => [
        ...members.map((member, at) =>
          evidence(
            endings[at] === 'SIGKILL',
            `the process of ${leaders.title(member)} ended by SIGKILL`,
            `the process of ${member} ended for another reason: ${endings[at]}`,
          ),
        ),
        ...leaders.replacement(without(members)),
        ...returns(members, back),
      ],
    };
  },
});

/** Starts members again at the same time, and adds each to `back`. Rejects if any fails. */
export function bringBack(members: readonly string[], system: Pick<SystemControl, 'restart'>, back: Set<string>): Promise<void> {
  return forAll(members, async (member) => {
    await system.restart(member);
    back.add(member);
  });
}

export function returns(members: readonly string[], back: ReadonlySet<string>): Evidence[] {
  return members.map((member) => evidence(back.has(member), `${member} came back on its data`, `${member} did not come back`));
}
