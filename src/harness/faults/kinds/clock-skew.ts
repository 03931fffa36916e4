import { deferred } from '../../../runtime/deferred.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { between, signedDuration } from '../../options/options.ts';
import type { ClockState } from '../../systems/parts.ts';
import { forAll, toEach } from '../members/each-member.ts';
import type { Evidence } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';

interface Skew {
  readonly offset: number;
  readonly drift: number;
}

/** A member's clocks compared with the harness's, at the time of the member's response. */
interface Compared {
  readonly aheadMs: number;
  readonly monotonicMs: number;
  readonly oursMs: number;
}

const MAX_OFFSET_MS = 24 * 3_600_000;
/** Largest offset at which a clock counts as correct again. It allows for the response time of a busy machine. */
const RIGHT_MS = 1_000;

export const clockSkew = defineFault({
  kind: 'clock-skew',
  summary: "shifts the target's clock by `offset`, and then runs its clock and timers at `drift` times the normal speed",
  provenBy: "the target's clock against Windtunnel's, during the fault and afterwards",
  befalls: 'members',
  needs: ['clocks'],
  options: deferred(() => ({
    /** How far the clock jumps: '+500ms', '-2s'. Give this, `drift` or both. Default 0. */
    offset: signedDuration(MAX_OFFSET_MS).default(0),
    /** Speed of the clock, as a multiple of real time, 0.01 to 2. Default 1. */
    drift: between(0.01, 2).default(1),
  })),
  problems: (path, { offset, drift }) =>
    offset === 0 && drift === 1
      ? [`${path} must have an offset other than 0 or a drift other than 1, or it changes nothing`]
      : [],
  hunted: { isHarsh: true, options: () => [{ offset: '+2s' }, { offset: '-2s' }, { drift: 0.1 }, { drift: 2 }] },

  async begin({ options, members, system: { clocks }, clock }) {
    const compare = ({ wallMs, monotonicMs }: ClockState): Compared => ({
      aheadMs: wallMs - clock.wallTime(),
      monotonicMs,
      oursMs: clock.now(),
    });
    const right = (member: string) => clocks.inject(member, { inject: 'none', of: 'clock-skew' });
    const begun = await toEach(
      members,
      async (member) =>
        compare((await clocks.inject(member, { inject: 'clock-skew', offsetMs: options.offset, drift: options.drift })).after),
      right,
    );
    const ended = new Map<string, { readonly during: Compared; readonly afterwards: Compared }>();
    return {
      end: () =>
        forAll(members, async (member) => {
          const report = await right(member);
          ended.set(member, { during: compare(report.before), afterwards: compare(report.after) });
        }),
      proof: () =>
        members.flatMap((member, at): Evidence[] => {
          const first = begun[at];
          const last = ended.get(member);
          if (first === undefined || last === undefined)
            return [{ holds: false, text: `the clock of ${member} was not read at the end` }];
          return [
            offsetSeen(member, first, last.during, options),
            ...(options.drift === 1 ? [] : [driftSeen(member, first, last.during, options)]),
            {
              holds: Math.abs(last.afterwards.aheadMs) < RIGHT_MS,
              text: `afterwards the clock of ${member} was ${apart(last.afterwards.aheadMs)}`,
            },
          ];
        }),
    };
  },
});

/**
 * Evidence that the clock jumped by at least half of `offset`. Without drift, the offset must also last until the fault ends.
 * With drift this is not required, because the drift may cancel the offset.
 */
function offsetSeen(member: string, first: Compared, last: Compared, { offset, drift }: Skew): Evidence {
  const far = (aheadMs: number) => Math.sign(aheadMs) === Math.sign(offset) && Math.abs(aheadMs) >= Math.abs(offset) / 2;
  return {
    holds: offset === 0 || (far(first.aheadMs) && (drift !== 1 || far(last.aheadMs))),
    text: `the clock of ${member} was ${apart(first.aheadMs)} at the beginning and ${apart(last.aheadMs)} at the end`,
  };
}

/** Evidence that the clock ran at the wrong speed. Half of the drift is enough, because response times distort both readings. */
function driftSeen(member: string, first: Compared, last: Compared, { drift }: Skew): Evidence {
  const rate = (last.monotonicMs - first.monotonicMs) / Math.max(1, last.oursMs - first.oursMs);
  return {
    holds: Math.sign(rate - 1) === Math.sign(drift - 1) && Math.abs(rate - 1) >= Math.abs(drift - 1) / 2,
    text: `the clock of ${member} ran ${rate.toFixed(2)} times as fast as the harness's`,
  };
}

function apart(aheadMs: number): string {
  return `${formatDuration(Math.abs(aheadMs))} ${aheadMs < 0 ? 'behind' : 'ahead'}`;
}
