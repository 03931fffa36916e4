import { deferred } from '../../../runtime/deferred.ts';
import { duration, integer } from '../../options/options.ts';
import { MAX_VIRTUAL_USERS } from './arrival-rate.ts';
import { beginAll, ClosedLoop } from './closed-loop.ts';
import { defineExecutor } from './executor-kind.ts';
import { partOf } from './share.ts';
import { MAX_ITERATIONS } from './shared-iterations.ts';

/**
 * The executor in which each user runs a fixed number of iterations. Failed iterations count as done. Faults and the warm-up are
 * scheduled relative to `maxDuration`.
 */
export const perVuIterations = defineExecutor({
  kind: 'per-vu-iterations',
  summary: 'closed loop: each user does the same number of operations, and the load ends with the last one',
  options: deferred(() => ({
    /** Number of virtual users. Each does one operation at a time. */
    vus: integer(1, MAX_VIRTUAL_USERS),
    /** Number of operations of each user. */
    iterations: integer(1, MAX_ITERATIONS),
    /** Time after which the load ends, even if iterations remain. Default '10m'. */
    maxDuration: duration({ zero: 'refused' }).default(600_000),
  })),
  data: ({ maxDuration: durationMs, ...same }) => ({ ...same, durationMs }),
  demand: ({ vus }) => ({ users: vus }),
  withUsers: (load, vus) => ({ ...load, vus }),
  part: (load, share) => ({ ...load, vus: partOf(load.vus, share) }),
  iterations: ({ vus, iterations }) => vus * iterations,
  // Number the iterations user by user. A generator with an extra user runs more iterations, so the numbers would have gaps if
  // the generators took them in turn.
  iterationOf({ vus }, share, at) {
    const own = partOf(vus, share);
    return Math.floor(at / own) * vus + (at % own) * share.of + share.index;
  },
  mustComplete: true,
  start({ vus, iterations, startTimeMs, durationMs }, context) {
    const done = new Uint32Array(vus);
    let busy = vus;
    const loop = new ClosedLoop(startTimeMs + durationMs, context, () => true);
    return {
      start: () => loop.start(startTimeMs, () => beginAll(vus, loop, context)),
      stop: () => loop.stop(),
      freed(user) {
        if (++(done[user.index] as number) < iterations) loop.freed(user);
        else if (--busy === 0) loop.stop();
      },
    };
  },
});
