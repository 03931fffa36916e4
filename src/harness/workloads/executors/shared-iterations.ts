import { deferred } from '../../../runtime/deferred.ts';
import { duration, integer } from '../../options/options.ts';
import { MAX_VIRTUAL_USERS } from './arrival-rate.ts';
import { beginAll, ClosedLoop } from './closed-loop.ts';
import { defineExecutor } from './executor-kind.ts';
import { partOf } from './share.ts';

export const MAX_ITERATIONS = 1_000_000_000;

/**
 * The executor in which all users together run a fixed number of iterations. Failed iterations count as done. Faults and the
 * warm-up are scheduled relative to `maxDuration`.
 */
export const sharedIterations = defineExecutor({
  kind: 'shared-iterations',
  summary: 'closed loop: the virtual users together run a fixed total of operations, and then the load ends',
  options: deferred(() => ({
    /** Number of virtual users. Each does one operation at a time. */
    vus: integer(1, MAX_VIRTUAL_USERS),
    /** Number of operations, at least `vus`. */
    iterations: integer(1, MAX_ITERATIONS),
    /** Time after which the load ends, even if iterations remain. Default '10m'. */
    maxDuration: duration({ zero: 'refused' }).default(600_000),
  })),
  data: ({ maxDuration: durationMs, ...same }) => ({ ...same, durationMs }),
  problems: (path, { vus, iterations }) =>
    iterations < vus ? [`${path}.iterations must be at least vus (${vus}), not ${iterations}`] : [],
  demand: ({ vus }) => ({ users: vus }),
  withUsers: (load, vus) => ({ ...load, vus, iterations: Math.max(vus, load.iterations) }),
  part: (load, share) => ({ ...load, vus: partOf(load.vus, share), iterations: partOf(load.iterations, share) }),
  iterations: (load) => load.iterations,
  mustComplete: true,
  start({ vus, iterations, startTimeMs, durationMs }, context) {
    let begun = 0;
    let ended = 0;
    const claim = () => {
      if (begun === iterations) return false;
      begun++;
      return true;
    };
    const loop = new ClosedLoop(startTimeMs + durationMs, context, claim);
    return {
      start: () => loop.start(startTimeMs, () => beginAll(vus, loop, context)),
      stop: () => loop.stop(),
      freed(user) {
        ended++;
        if (ended === iterations) loop.stop();
        else loop.freed(user);
      },
    };
  },
});
