import { forAll, toEach } from '../members/each-member.ts';
import { evidence } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';
import { without } from '../proofs/leaders.ts';

export const disconnect = defineFault({
  kind: 'disconnect',
  summary: 'disconnects the target from its network, and reconnects it when the fault ends',
  provenBy: 'the state that the kernel, the Docker engine or Chaos Mesh reports at the start and the end of the fault',
  befalls: 'members',
  needs: ['disconnecting'],
  impact: 'out',
  hunted: {},
  async begin({ members, system: { disconnecting }, leaders }) {
    await toEach(
      members,
      (member) => disconnecting.disconnect(member),
      (member) => disconnecting.reconnect(member),
    );
    const wasOn = new Set<string>();
    const isBack = new Set<string>();
    const sample = async (connected: Set<string>) => {
      for (const member of members) if (await disconnecting.isConnected(member)) connected.add(member);
    };
    await sample(wasOn);
    return {
      async end() {
        await sample(wasOn);
        try {
          await forAll(members, (member) => disconnecting.reconnect(member));
        } finally {
          await sample(isBack);
        }
      },
      proof: () => [
        ...members.map((member) =>
          evidence(
            !wasOn.has(member),
            `${member} was on no network at the beginning and at the end`,
            `${member} was on the network at the beginning or at the end`,
          ),
        ),
        ...leaders.replacement(without(members)),
        ...members.map((member) =>
          evidence(isBack.has(member), `${member} is on the network again`, `${member} did not come back to the network`),
        ),
      ],
    };
  },
});
