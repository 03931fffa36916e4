import { deferred } from '../../../runtime/deferred.ts';
import { duration, integer } from '../../options/options.ts';
import { MAX_VIRTUAL_USERS } from './arrival-rate.ts';
import { beginAll, ClosedLoop } from './closed-loop.ts';
import { defineExecutor } from './executor-kind.ts';
import { partOf } from './share.ts';

export const constantVus = defineExecutor({
  kind: 'constant-vus',
  summary: 'closed loop: a fixed number of virtual users each run one operation after another',
  options: deferred(() => ({
    /** Number of virtual users. Each does one operation at a time. */
    vus: integer(1, MAX_VIRTUAL_USERS),
    /** How long the load lasts. */
    duration: duration({ zero: 'refused' }),
  })),
  data: ({ vus, duration: durationMs }) => ({ vus, durationMs }),
  demand: ({ vus }) => ({ users: vus }),
  withUsers: (load, vus) => ({ ...load, vus }),
  part: (load, share) => ({ ...load, vus: partOf(load.vus, share) }),
  start({ vus, startTimeMs, durationMs }, context) {
    const loop = new ClosedLoop(startTimeMs + durationMs, context, () => true);
    return {
      start: () => loop.start(startTimeMs, () => beginAll(vus, loop, context)),
      stop: () => loop.stop(),
      freed: (user) => loop.freed(user),
    };
  },
});
