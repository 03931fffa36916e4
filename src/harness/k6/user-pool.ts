// The users of a script in one generator. As in k6, they are loaded before the test, and a later scenario reuses those of an earlier
// one.

import { systemClock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { Random } from '../../runtime/random.ts';
import type { Share } from '../workloads/executors/share.ts';
import { executorOf } from '../workloads/executors/registry.ts';
import type { AnyLoad } from '../workloads/executors/registry.ts';
import type { FlowContext } from '../workloads/function/inputs.ts';
import { isRenewed } from '../workloads/users/load-users.ts';
import { withPlace } from './loading/parse.ts';
import type { ScriptLoad } from './loads.ts';
import { BUILT_INS } from './modules/registry.ts';
import { copyForUser, scriptDataOf } from './setup-data.ts';
import type { SharedState } from './shared-state.ts';
import { ScriptUser } from './user.ts';
import type { PreparedUsers } from './valid-script.ts';

/** Time between two reports of progress. */
const SLICE_MS = 500;
/** A user that takes this long to load would noticeably delay the requests of others. */
const SLOW_USER_MS = 5;
/** Time to spend on slow users that a load with an arrival rate may need beyond its `preAllocatedVUs`. */
const SPARE_USERS_MS = 5_000;

export interface PooledUser {
  readonly user: ScriptUser;
  /** The user's own copy of the result of `setup`. */
  readonly data: unknown;
}

export class UserPool {
  readonly #script: SharedState;
  readonly #loads: readonly ScriptLoad[];
  /** The users by `__VU`. Several have the same number only if a scenario or the gate has changed the script's loads. */
  readonly #users = new Map<number, PooledUser[]>();
  /** The users by the `state` of their flows. */
  readonly #byState = new WeakMap<object, PooledUser>();
  /** The source of the random numbers that each user's top-level code draws. */
  #random: Random | undefined;

  constructor(script: SharedState, loads: readonly ScriptLoad[]) {
    this.#script = script;
    this.#loads = loads;
  }

  /** Loads the users of a generator, and yields from time to time. Throws if the script's top-level code does. */
  *prepare(
    loads: Readonly<Record<string, AnyLoad>>,
    share: Share,
    setup: unknown,
    random?: Random,
  ): Generator<PreparedUsers, PreparedUsers> {
    this.#random = random;
    const peakOf = (load: AnyLoad): number => executorOf(load).demand(load).users;
    const needed = this.#idsOf(loads, share, (load) => ('preAllocatedVUs' in load ? Number(load.preAllocatedVUs) : peakOf(load)));
    const ids = new Set([...needed, ...this.#idsOf(loads, share, peakOf)]);
    let [prepared, spareMs, fastestMs, reportedMs] = [0, 0, Infinity, systemClock.now()];
    for (const id of ids) {
      const isSpare = !needed.has(id);
      if (isSpare && (fastestMs < SLOW_USER_MS || spareMs > SPARE_USERS_MS)) break;
      if (systemClock.now() - reportedMs > SLICE_MS) {
        yield { prepared, total: isSpare ? ids.size : needed.size };
        reportedMs = systemClock.now();
      }
      const startMs = systemClock.now();
      this.#create(id, setup);
      const tookMs = systemClock.now() - startMs;
      fastestMs = Math.min(fastestMs, tookMs);
      if (isSpare) spareMs += tookMs;
      prepared++;
    }
    return { prepared, total: prepared };
  }

  /** Returns the user for an iteration. */
  take(load: ScriptLoad, flow: Pick<FlowContext, 'user' | 'state' | 'setup'>): PooledUser {
    let taken = this.#byState.get(flow.state);
    if (taken?.user.load !== load) this.#byState.set(flow.state, (taken = this.#choose(load, flow)));
    return taken;
  }

  #choose(load: ScriptLoad, { user: number, state, setup }: Pick<FlowContext, 'user' | 'state' | 'setup'>): PooledUser {
    const id = load.firstUser + number + 1;
    const all = this.#users.get(id);
    const own = isRenewed(state) ? undefined : all?.findLast(({ user }) => user.load === load);
    if (own !== undefined) return own;
    const isFree = ({ user }: PooledUser): boolean =>
      !isRenewed(state) && user.hasEnded && (user.load?.endMs ?? 0) <= load.startTimeMs;
    const taken = all?.find(isFree) ?? this.#create(id, setup);
    this.#script.loadBegan(load.startTimeMs);
    taken.user.enter(load);
    return taken;
  }

  #idsOf(loads: Readonly<Record<string, AnyLoad>>, { index, of }: Share, countOf: (load: AnyLoad) => number): Set<number> {
    const ids = new Set<number>();
    for (const { name, firstUser } of this.#loads) {
      const count = loads[name] === undefined ? 0 : countOf(loads[name]);
      for (let number = index; number < count; number += of) ids.add(firstUser + number + 1);
    }
    return ids;
  }

  #create(id: number, setup: unknown): PooledUser {
    try {
      const user = new ScriptUser(this.#script, BUILT_INS, id, this.#random?.fork(`user ${id}`));
      const made = { user, data: copyForUser(scriptDataOf(setup)) };
      this.#users.set(id, [...(this.#users.get(id) ?? []), made]);
      return made;
    } catch (error) {
      this.#script.files.mapStack(error);
      throw new Error(`the script could not be loaded for user ${id}: ${errorMessage(withPlace(error))}`, { cause: error });
    }
  }
}
