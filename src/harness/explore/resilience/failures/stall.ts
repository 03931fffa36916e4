import type { Failure } from '../failure.ts';
import { OVERLOAD, planPatience } from '../overload.ts';

export const stall: Failure = {
  name: 'stall',
  summary: 'no traffic passes for 4 s, and then all of it arrives',
  actsOn: 'link',
  ...OVERLOAD,
  plan({ from, to }, context) {
    const { giveUpMs, triggerMs } = planPatience(context);
    return { faults: [{ fault: { kind: 'hold', between: [from, to] }, durationMs: triggerMs }], load: { giveUpMs } };
  },
  imitates: () => 'a short pause of a dependency at a busy time',
  describe: ({ to }) => `when \`${to}\` stalls under load`,
  describePast: ({ to }) => `a short stall of \`${to}\``,
};
