// A local equivalent of the library k6-utils, written from its documentation.

import { randomUUID } from 'node:crypto';
import type { Exports } from '../loading/instances.ts';
import type { ScriptStage } from '../loads.ts';
import { runChecks } from '../modules/core.ts';
import { chain } from '../rewriting/waiting.ts';
import type { Tags } from '../series.ts';
import type { ScriptUser } from '../user.ts';

/** Half the width of the bell curve of `normalDistributionStages`, in standard deviations. */
const CURVE_WIDTH = 2;

function findBetween(content: string, left: string, right: string, repeat = false): string | string[] | undefined {
  const found: string[] = [];
  for (let start = content.indexOf(left); start >= 0;) {
    const end = content.indexOf(right, start + left.length);
    if (end < 0) break;
    found.push(content.slice(start + left.length, end));
    start = repeat && end + right.length > start ? content.indexOf(left, end + right.length) : -1;
  }
  return repeat && found.length > 0 ? found : found[0];
}

/** The curve takes the middle two thirds of the time. One stage leads up to it, and one down to no users. */
function normalDistributionStages(user: ScriptUser, maxUsers: number, seconds: number, count = 10): object[] {
  const heights = Array.from({ length: count + 1 }, (_, at) => Math.exp(-((CURVE_WIDTH * ((2 * at) / count - 1)) ** 2) / 2));
  const highest = Math.max(...heights);
  const stages = [...heights, 0].map((height, at) => ({
    duration: `${Math.ceil(at === 0 || at > count ? seconds / 6 : (2 * seconds) / (3 * count))}s`,
    target: Math.round((maxUsers * height) / highest),
  }));
  user.note(
    `normalDistributionStages may differ from k6's, whose curve is not documented; its targets here are ${stages.map(({ duration, target }) => `${duration}:${target}`).join(' ')}`,
  );
  return stages;
}

/** Like `check` of k6, but it awaits conditions that are promises. */
function check(user: ScriptUser, value: unknown, conditions: unknown, tags?: Tags): unknown {
  const later: Promise<boolean>[] = [];
  const record = (name: string, result: unknown): boolean => {
    if (!(result instanceof Promise)) return user.recordCheck(name, Boolean(result), tags);
    later.push(result.then((awaited) => record(name, awaited)));
    return true;
  };
  return chain(
    () => runChecks(user, value, conditions, record),
    (holds) => (later.length === 0 ? holds : Promise.all(later).then((all) => holds === true && all.every(Boolean))),
  );
}

function currentStage({ load, script }: ScriptUser): { readonly index: number; readonly stages: readonly ScriptStage[] } {
  if (load === undefined || load.stages.length === 0)
    throw new Error(
      'the current scenario has no stages; use the stage functions of k6-utils only with the executor ramping-vus or ramping-arrival-rate',
    );
  let endMs = load.startTimeMs;
  const index = load.stages.findIndex(({ durationMs }) => script.elapsedMs < (endMs += durationMs));
  return { index: index < 0 ? load.stages.length - 1 : index, stages: load.stages };
}

export function utils(user: ScriptUser, specifier: string): Exports {
  const noMatch = /\/1\.[01]\.\d+\//.test(specifier) ? '' : null;
  const below = (limit: number): number => Math.floor(user.random.float() * limit);
  return {
    check: (value: unknown, conditions: unknown, tags?: Tags) => check(user, value, conditions, tags),
    findBetween(content: string, left: string, right: string, repeat?: boolean) {
      const found = findBetween(content, left, right, repeat);
      if (found === undefined && noMatch === null)
        user.note('findBetween has found nothing, and returned null; check that the text contains both delimiters');
      return found ?? noMatch;
    },
    normalDistributionStages: (users: number, seconds: number, count?: number) =>
      normalDistributionStages(user, users, seconds, count),
    randomIntBetween: (min: number, max: number) => Math.floor(user.random.float() * (max - min + 1) + min),
    randomItem: (items: ArrayLike<unknown>) => items[below(items.length)],
    randomString: (length: number, characters: ArrayLike<string> = 'abcdefghijklmnopqrstuvwxyz') =>
      Array.from({ length }, () => characters[below(characters.length)]).join(''),
    uuidv4: () => randomUUID(),
    getCurrentStageIndex: () => currentStage(user).index,
    tagWithCurrentStageIndex: () => void (user.tags['stage'] = currentStage(user).index),
    tagWithCurrentStageProfile() {
      const { index, stages } = currentStage(user);
      const change = (stages[index]?.target ?? 0) - (stages[index - 1]?.target ?? 0);
      user.tags['stage_profile'] = change > 0 ? 'ramp-up' : change < 0 ? 'ramp-down' : 'steady';
    },
  };
}
