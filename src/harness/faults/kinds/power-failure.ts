import { deferred } from '../../../runtime/deferred.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import { CLIENT } from '../../links/rule.ts';
import { trueOrFalse } from '../../options/options.ts';
import type { Parts, PowerLoss } from '../../systems/parts.ts';
import { MemberRestarts } from '../members/member-restarts.ts';
import { withRule } from '../network/disturbance.ts';
import { keepsDataElsewhere } from '../disks/disturbed-disks.ts';
import { forAll, toEach } from '../members/each-member.ts';
import { type Evidence, evidence, remark } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';
import { bothWays } from '../network/traffic.ts';

/** Maximum number of files that a proof lists for each member. The files that lost most come first. */
const MAX_FILES = 5;

export const powerFailure = defineFault({
  kind: 'power-failure',
  summary:
    'stops all targets at the same instant, and discards the writes that they had not synced to disk. The targets restart with the remaining data when the fault ends',
  provenBy: 'how the processes ended, and how many bytes each file lost, if any',
  befalls: 'members',
  needs: ['processes', 'simulatedDisks'],
  impact: 'out',
  options: deferred(() => ({
    /** Whether some sectors of the unsynced writes survive. The seed chooses them. Default false. */
    torn: trueOrFalse().default(false),
  })),
  hunted: { weight: 2, options: () => [{}, { torn: true }] },
  async begin({ options: { torn }, members, everybody, system, leaders, random }) {
    const victims = members.map((member) => ({ member, tornSeed: torn ? random.uint32() : undefined }));
    let endSilence: (() => Promise<void>) | undefined;
    // `cutPower` calls this to block the members' traffic after the disks are frozen. If traffic were blocked first, an idle
    // member would have time to sync everything, and would lose no data.
    const goSilent = async (): Promise<void> => {
      endSilence = await silence(members, [...everybody.map(({ id }) => id), CLIENT], system);
    };
    const losses = await system.simulatedDisks.cutPower(victims, goSilent).catch(async (error: unknown) => {
      await Promise.allSettled([endSilence?.()]);
      await Promise.allSettled(members.map((member) => system.processes.restart(member)));
      throw error;
    });
    // A member that was already down was stopped by another fault, which will restart it.
    const killed = losses.flatMap(({ member, how }) => (how === undefined ? [] : [member]));
    const memberRestarts = new MemberRestarts(system.processes);
    return {
      async end() {
        try {
          await endSilence?.();
        } finally {
          await memberRestarts.start(killed);
        }
      },
      proof: () => [
        ...losses.map((loss) => lossOf(loss, leaders.title(loss.member))),
        ...(endSilence ? [] : [remark('without links, the others saw the connections close at once')]),
        ...memberRestarts.evidence(killed),
      ],
    };
  },
});

/**
 * Blocks all traffic of `members`. This is needed because a killed process closes its connections, while a machine without power
 * sends nothing. Resolves with a function that unblocks the traffic, or with undefined if the system cannot block it.
 */
async function silence(
  members: readonly string[],
  everybody: readonly string[],
  { disconnecting, network }: Parts,
): Promise<(() => Promise<void>) | undefined> {
  if (disconnecting) {
    const reconnect = (member: string) => disconnecting.reconnect(member);
    await toEach(members, (member) => disconnecting.disconnect(member), reconnect);
    return () => forAll(members, reconnect);
  }
  if (network === undefined) return undefined;
  const directions = bothWays(members, everybody);
  const held = await network.apply(withRule(directions, { block: 'hold' }));
  return async () => {
    // Reset the old connections, because a rebooted machine would not know them.
    await network.reset(directions);
    await held.lift();
  };
}

function lossOf({ member, how, writtenBytes, bytes, files, names }: PowerLoss, title: string): Evidence {
  if (writtenBytes === 0) return { holds: false, text: keepsDataElsewhere(member) };
  const named = files.map((file) => `${formatCount(file.bytes)} of ${file.path}${file.torn ? ' (torn)' : ''}`);
  const lost = [
    ...(files.length === 0 ? [] : [`${plural(bytes, 'unsynced byte')}: ${firstOf(named)}`]),
    ...(names.length === 0 ? [] : [`${plural(names.length, 'change')} of names: ${firstOf(names)}`]),
  ];
  return evidence(
    how === undefined || how === 'SIGKILL',
    `${title} lost power${how === undefined ? ' while it was down' : ''}, and ${lost.length === 0 ? 'had nothing unsynced' : `lost ${lost.join('; and ')}`}`,
    `the process of ${member} ended for another reason: ${how}`,
  );
}

function firstOf(all: readonly string[]): string {
  const more = all.length > MAX_FILES ? `, and ${plural(all.length - MAX_FILES, 'more file')}` : '';
  return `${all.slice(0, MAX_FILES).join(', ')}${more}`;
}
