import { deferred } from '../../../runtime/deferred.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { duration } from '../../options/options.ts';
import type { DiskState } from '../../systems/parts.ts';
import { disturbDisks, idleDisk } from '../disks/disturbed-disks.ts';
import { forAll, toEach } from '../members/each-member.ts';
import { type Evidence, evidence } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';

const MAX_DELAY_MS = 30_000;

export const slowDisk = defineFault({
  kind: 'slow-disk',
  summary: 'adds the time in `delay` to every fsync and fdatasync',
  provenBy: 'that at least one fsync was delayed',
  befalls: 'members',
  needs: ['disks'],
  options: deferred(() => ({
    /** Time that is added to each fsync, at most '30s'. */
    delay: duration({ zero: 'refused' }),
  })),
  problems: (path, { delay }) =>
    delay > MAX_DELAY_MS ? [`${path}.delay must be at most ${formatDuration(MAX_DELAY_MS)}, not ${formatDuration(delay)}`] : [],
  hunted: { weight: 0.5, options: () => [{ delay: '50ms' }, { delay: '500ms' }] },

  async begin({ options: { delay: delayMs }, members, system: { disks, simulatedDisks } }) {
    if (simulatedDisks) {
      const slow = await disturbDisks(simulatedDisks, members, { fsyncDelayMs: delayMs });
      const proofOf = (member: string): Evidence => {
        const delayed = slow.rise(member, 'delayedFsyncs');
        const seen = `${plural(delayed, 'fsync')} of ${member} took ${formatDuration(delayMs)} longer`;
        return evidence(delayed > 0, seen, idleDisk(member, slow, `${member} did not sync while its disk was slow`));
      };
      return { end: () => slow.end(), proof: () => members.map(proofOf) };
    }
    const undo = (member: string) => disks.inject(member, { inject: 'none', of: 'slow-disk' });
    await toEach(members, (member) => disks.inject(member, { inject: 'slow-disk', delayMs }), undo);
    const ended = new Map<string, DiskState>();
    return {
      end: () =>
        forAll(members, async (member) => {
          ended.set(member, (await undo(member)).before);
        }),
      proof: () => members.map((member) => slowWrites(member, ended.get(member), delayMs)),
    };
  },
});

function slowWrites(member: string, measured: DiskState | undefined, delayMs: number): Evidence {
  if (measured === undefined) return { holds: false, text: `${member} did not report its disk activity` };
  const { syncs, shortestSyncMs, longestSyncMs } = measured;
  if (syncs === 0) return { holds: false, text: `${member} wrote nothing to its disk while it was slow` };
  return {
    // A timer may fire a fraction of a millisecond early.
    holds: shortestSyncMs >= delayMs - 1,
    text: `${syncs} writes to the disk of ${member} took ${formatDuration(shortestSyncMs)} to ${formatDuration(longestSyncMs)}`,
  };
}
