// Adapts a scenario's loads to one try (run) of a hunt: sets their duration, and scales their rate or number of users.

import { MAX_VIRTUAL_USERS } from '../../workloads/executors/arrival-rate.ts';
import { executorOf } from '../../workloads/executors/registry.ts';
import type { ValidStage } from '../../workloads/executors/stages.ts';
import type { ValidLoad } from '../../scenario/valid-scenario.ts';
import type { HuntTarget } from './choices.ts';
import { endOf, type LoadSize, type Plan } from './plan.ts';
import { durationText } from '../../../runtime/duration.ts';

type Options = Readonly<Record<string, unknown>>;

/** Names of the options that set a load's number of users, and of those that set its rate. */
const USERS = ['vus', 'startVUs', 'preAllocatedVUs', 'connections'];
const RATES = ['rate', 'startRate'];
/** Lowest rate, in operations per second. At a lower rate, a short fault might affect no operation. */
const MIN_RATE = 2;
/**
 * Safety factor for the number of virtual users that an open loop needs. An operation may occupy its user for longer than its
 * timeout, because the timeout may be noticed late.
 */
const HEADROOM = 1.5;

export function sizeOf(load: ValidLoad): LoadSize {
  const { users, ratePerSecond } = executorOf(load).demand(load);
  const isOpen = ratePerSecond !== undefined;
  const size = Math.max(1, Math.ceil(ratePerSecond ?? users));
  const canShrink = [...USERS, ...RATES].some((option) => typeof load[option] === 'number');
  return { size, least: canShrink ? Math.min(size, isOpen ? MIN_RATE : 1) : size, isOpen };
}

/**
 * Whether the duration of every load can be changed. False if a custom executor has neither a `duration` nor a `stages` option.
 */
export function isStretchable({ valid, written }: HuntTarget): boolean {
  return Object.entries(valid.loads).every(
    ([name, load]) => isCounted(load) || 'stages' in load || 'duration' in (written.loads[name] ?? {}),
  );
}

/** Returns the duration of the scenario's timed loads and faults, or 0 if it has only loads that count iterations. */
export function spanOf({ valid: { loads, faults, recoveryMs, totalDurationMs } }: HuntTarget): number {
  const timed = Object.values(loads).map((load) => (isCounted(load) ? 0 : load.startTimeMs + load.durationMs));
  return Math.min(totalDurationMs, Math.max(0, ...timed, ...faults.map((fault) => endOf(fault) + recoveryMs)));
}

/** Returns, for each load of the plan, the options that must differ from the scenario's. */
export function loadChanges(target: HuntTarget, { sizes, durationMs }: Plan): Record<string, Options> {
  const { loads, operationTimeoutMs } = target.valid;
  const stretch = isStretchable(target) ? durationMs / (spanOf(target) || durationMs) : 1;
  return Object.fromEntries(
    Object.entries(loads).flatMap(([name, load]) => {
      const size = sizes[name];
      if (size === undefined) return [];
      const share = size / sizeOf(load).size;
      const changes = {
        ...timesOf(load, stretch, durationMs),
        ...sizesOf(load, share),
        ...stagesOf(load, stretch, share),
        ...enoughUsers(load, share, operationTimeoutMs),
      };
      return [[name, changes]];
    }),
  );
}

function isCounted(load: ValidLoad): boolean {
  return load.executor === 'shared-iterations';
}

function timesOf(load: ValidLoad, stretch: number, totalMs: number): Options {
  const startMs = Math.round(load.startTimeMs * stretch);
  const start = startMs === load.startTimeMs ? {} : { startTime: durationText(startMs) };
  // Give a load that counts iterations a duration instead, because its iterations might be over before the first fault.
  if (isCounted(load))
    return {
      ...start,
      executor: 'constant-vus',
      duration: durationText(Math.max(1, totalMs - startMs)),
      iterations: undefined,
      maxDuration: undefined,
    };
  if (stretch === 1 || 'stages' in load) return start;
  return { ...start, duration: durationText(Math.max(1, Math.round((load.startTimeMs + load.durationMs) * stretch) - startMs)) };
}

function sizesOf(load: ValidLoad, share: number): Options {
  if (share === 1) return {};
  const scaled = (options: readonly string[], scale: (value: number, share: number) => number) =>
    options.flatMap((option) => (typeof load[option] === 'number' ? [[option, scale(load[option], share)] as const] : []));
  return Object.fromEntries([...scaled(USERS, usersAt), ...scaled(RATES, rateAt)]);
}

function stagesOf(load: ValidLoad, stretch: number, share: number): Options {
  if (!Array.isArray(load['stages']) || (stretch === 1 && share === 1)) return {};
  const scale = sizeOf(load).isOpen ? rateAt : usersAt;
  const stages = (load['stages'] as readonly ValidStage[]).map(({ target, durationMs }) => ({
    target: scale(target, share),
    duration: durationText(Math.ceil(durationMs * stretch)),
  }));
  return { stages };
}

/**
 * Raises `maxVUs`, because during an outage each operation occupies a virtual user until its timeout. Without a free user,
 * operations are dropped, which makes the try invalid.
 */
function enoughUsers(load: ValidLoad, share: number, operationTimeoutMs: number): Options {
  const { ratePerSecond } = executorOf(load).demand(load);
  const own = load['maxVUs'];
  if (ratePerSecond === undefined || typeof own !== 'number') return {};
  const { timeoutMs = operationTimeoutMs } = load.workload as { readonly timeoutMs?: number | undefined };
  const needed = Math.min(MAX_VIRTUAL_USERS, Math.ceil(((ratePerSecond * share * timeoutMs) / 1_000) * HEADROOM) + 1);
  return needed > own ? { maxVUs: needed } : {};
}

function usersAt(users: number, share: number): number {
  // The small subtraction keeps a floating-point error from rounding the product up.
  return Math.max(Math.min(1, users), Math.ceil(users * share - 1e-9));
}

function rateAt(rate: number, share: number): number {
  return Number((rate * share).toPrecision(4));
}
