import { deferred } from '../../../runtime/deferred.ts';
import { sleep } from '../../../runtime/clock.ts';
import { plural } from '../../../runtime/numbers.ts';
import { duration } from '../../options/options.ts';
import { forAll, toEach } from '../members/each-member.ts';
import { evidence } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';

/** Mimics garbage collection pauses. The process responds between pauses, so its peers do not consider it dead. */
export const stutter = defineFault({
  kind: 'stutter',
  summary:
    'repeatedly freezes the target for the duration `pause` and resumes it for the duration `run`, as on an overcommitted machine',
  provenBy: 'how often the process was seen frozen, and whether it runs afterwards',
  befalls: 'members',
  needs: ['pausing'],
  options: deferred(() => ({
    /** Length of each stop, > 0. Default '200ms'. */
    pause: duration({ zero: 'refused' }).default(200),
    /** Time between stops, > 0. Default '300ms'. */
    run: duration({ zero: 'refused' }).default(300),
  })),
  hunted: { weight: 0.5 },
  async begin({ options, members, system: { pausing }, clock }) {
    const over = new AbortController();
    const stops = new Map(members.map((member) => [member, 0]));
    const running = new Set<string>();
    /** Sleeps for `ms`, or until the fault ends. */
    const wait = (ms: number) => sleep(clock, ms, over.signal).catch(() => {});
    /** Alternates between pausing and resuming. Expects a paused process, and leaves it running. */
    const alternate = async (member: string) => {
      for (;;) {
        try {
          if (await pausing.isPaused(member)) stops.set(member, (stops.get(member) ?? 0) + 1);
          await wait(options.pause);
        } finally {
          await pausing.resume(member);
        }
        await wait(options.run);
        if (over.signal.aborted) return;
        await pausing.pause(member);
      }
    };
    await toEach(
      members,
      (member) => pausing.pause(member),
      (member) => pausing.resume(member),
    );
    const alternating = forAll(members, alternate);
    // `end` rethrows the error of this loop.
    alternating.catch(() => {});
    return {
      async end() {
        over.abort();
        try {
          await alternating;
        } finally {
          for (const member of members) if (!(await pausing.isPaused(member))) running.add(member);
        }
      },
      proof: () =>
        members.flatMap((member) => {
          const times = stops.get(member) ?? 0;
          return [
            evidence(
              times > 1,
              `the process of ${member} was paused ${plural(times, 'time')}`,
              `the process of ${member} was paused ${plural(times, 'time')} only: the fault must last longer than \`pause\` and \`run\``,
            ),
            evidence(running.has(member), `${member} runs again`, `${member} does not run again`),
          ];
        }),
    };
  },
});
