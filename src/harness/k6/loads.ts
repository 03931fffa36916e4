// Turns the scenarios of a script, or its shortcuts `vus`, `duration`, `iterations` and `stages`, into loads.

import { didYouMean } from '../../runtime/did-you-mean.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { sum } from '../../runtime/sum.ts';
import { parseK6Duration } from './duration.ts';
import type { WrittenOptions } from './options.ts';
import type { Tags } from './series.ts';

export interface ScriptStage {
  readonly durationMs: number;
  readonly target: number;
}

export interface ScriptLoad {
  /** Name of the load. */
  readonly name: string;
  /** Name of the script's scenario, which may begin with a digit. */
  readonly scenario: string;
  readonly executor: string;
  /** Name of the exported function. */
  readonly exec: string;
  readonly env: Readonly<Record<string, string>>;
  readonly tags: Tags;
  readonly startTimeMs: number;
  readonly durationMs: number;
  /** End of the graceful stop, from the start of the test. */
  readonly endMs: number;
  /** Undefined for a load that lasts for a time. */
  readonly iterations: number | undefined;
  readonly stages: readonly ScriptStage[];
  readonly users: number;
  /** The number before that of its first user. Loads that run at the same time have different numbers. */
  readonly firstUser: number;
  /** The options of our load, without its workload. */
  readonly options: WrittenOptions;
}

/** The options of each executor, with the defaults of k6. */
const EXECUTORS: Readonly<Record<string, WrittenOptions>> = {
  'shared-iterations': { vus: 1, iterations: 1, maxDuration: '10m' },
  'per-vu-iterations': { vus: 1, iterations: 1, maxDuration: '10m' },
  'constant-vus': { vus: 1, duration: undefined },
  'ramping-vus': { startVUs: 1, stages: undefined, gracefulRampDown: '30s' },
  'constant-arrival-rate': { rate: undefined, timeUnit: '1s', duration: undefined, preAllocatedVUs: undefined, maxVUs: 0 },
  'ramping-arrival-rate': { startRate: 0, timeUnit: '1s', stages: undefined, preAllocatedVUs: undefined, maxVUs: 0 },
};
const COMMON: WrittenOptions = { startTime: 0, gracefulStop: '30s' };
const DURATIONS = ['startTime', 'gracefulStop', 'duration', 'maxDuration', 'gracefulRampDown', 'timeUnit'];
const SHORTCUTS = ['duration', 'iterations', 'stages', 'scenarios'];

function withoutUnset(options: object): WrittenOptions {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined && value !== null));
}

/** Puts options over others, such as the script's over those of --config. A duration, iterations, stages or scenarios replace all four. */
export function overrideOptions(base: WrittenOptions, written: WrittenOptions): WrittenOptions {
  const own = withoutUnset(written);
  const hasLoad = SHORTCUTS.some((name) => name in own);
  return { ...Object.fromEntries(Object.entries(base).filter(([name]) => !(hasLoad && SHORTCUTS.includes(name)))), ...own };
}

/** Returns the scenarios that the options stand for. A duration, iterations or stages in `overrides` replace all of the script's. */
export function deriveScenarios(
  written: WrittenOptions,
  overrides: WrittenOptions,
  problems: string[],
  notes: string[],
): WrittenOptions {
  const hasScenarios = Object.keys(written['scenarios'] ?? {}).length > 0;
  const isReplaced = SHORTCUTS.some((name) => name in overrides) || ('vus' in overrides && hasScenarios);
  const own = Object.entries(withoutUnset(written)).filter(([name]) => !(isReplaced && SHORTCUTS.includes(name)));
  const all = { ...Object.fromEntries(own), ...overrides };
  const isSet = (name: string): boolean =>
    name in all && (typeof all[name] !== 'object' || Object.keys(all[name] as object).length > 0);
  const [first, ...others] = SHORTCUTS.filter(isSet);
  const conflict = others.find((name) => !(first === 'duration' && name === 'iterations'));
  if (conflict !== undefined) problems.push(`options.${first} and options.${conflict} exclude each other, as in k6: remove one`);
  if (isReplaced && hasScenarios) notes.push("the script's scenarios were replaced by one that runs its default function");
  const { vus, duration, iterations, stages, scenarios } = all;
  if (isSet('iterations')) return { default: { executor: 'shared-iterations', vus, iterations, maxDuration: duration } };
  if (isSet('duration')) return { default: { executor: 'constant-vus', vus, duration } };
  if (isSet('stages')) return { default: { executor: 'ramping-vus', startVUs: vus, stages } };
  if (isSet('scenarios')) return scenarios as WrittenOptions;
  return { default: { executor: 'shared-iterations', vus, iterations: vus } };
}

export function readLoads(scenarios: WrittenOptions, problems: string[]): ScriptLoad[] {
  const loads = Object.entries(scenarios).flatMap(([scenario, given]) => {
    try {
      return [readLoad(scenario, withoutUnset(given ?? {}))];
    } catch (error) {
      problems.push(`options${scenario === 'default' ? '' : `.scenarios.${scenario}`}: ${errorMessage(error)}`);
      return [];
    }
  });
  const placed = new Map<ScriptLoad, ScriptLoad>();
  for (const load of loads.toSorted((a, b) => a.startTimeMs - b.startTimeMs)) {
    const running = [...placed.values()].filter(({ endMs }) => endMs > load.startTimeMs);
    placed.set(load, { ...load, firstUser: Math.max(0, ...running.map(({ firstUser, users }) => firstUser + users)) });
  }
  return loads.map((load) => placed.get(load) ?? load);
}

function readLoad(
  scenario: string,
  { executor, exec = 'default', env = {}, tags = {}, options: more, ...given }: WrittenOptions,
): ScriptLoad {
  const defaults = typeof executor === 'string' && Object.hasOwn(EXECUTORS, executor) ? EXECUTORS[executor] : undefined;
  if (defaults === undefined)
    throw new TypeError(
      `the executor ${JSON.stringify(executor)} is not available; choose one of ${Object.keys(EXECUTORS).join(', ')}`,
    );
  if (Object.keys(more ?? {}).length > 0)
    throw new TypeError(
      'options.browser is not available, because Windtunnel drives no browser; remove that scenario from the script',
    );
  const names = Object.keys({ ...COMMON, ...defaults });
  const unknown = Object.keys(given).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new TypeError(
      `${executor as string} has no option '${unknown}'${didYouMean(unknown, names) || `; it has ${names.join(', ')}`}`,
    );
  const values: Record<string, unknown> = { ...COMMON, ...defaults, ...given };
  const missing = names.find((name) => values[name] === undefined);
  if (missing !== undefined) throw new TypeError(`${executor as string} needs the option '${missing}'`);
  const ms = (name: string): number => (name in values ? parseK6Duration(values[name], name) : 0);
  // Numbers from __ENV are text, which k6 accepts in some places.
  const number = (name: string): number => (name in values ? toNumber(values[name], name) : 0);
  const stages = readStages(values['stages'] ?? []);
  const options: Record<string, unknown> = Object.fromEntries(
    names
      .filter((name) => name !== 'stages')
      .map((name) => [name, DURATIONS.includes(name) ? `${ms(name).toFixed(3)}ms` : number(name)]),
  );
  if ('stages' in values)
    options['stages'] = stages.map(({ durationMs, target }) => ({ duration: `${durationMs.toFixed(3)}ms`, target }));
  const ramped = executor === 'ramping-vus' ? stages.map(({ target }) => target) : [];
  const users = Math.max(1, ...['vus', 'startVUs', 'preAllocatedVUs', 'maxVUs'].map(number), ...ramped);
  if ('maxVUs' in values) Object.assign(options, { preAllocatedVUs: Math.max(1, number('preAllocatedVUs')), maxVUs: users });
  const durationMs = ms('duration') + ms('maxDuration') + sum(stages, (stage) => stage.durationMs);
  return {
    name: /^[A-Za-z]/.test(scenario) ? scenario : `scenario-${scenario}`,
    scenario,
    executor: executor as string,
    exec: String(exec),
    env: Object.fromEntries(Object.entries(env as object).map(([name, value]) => [name, String(value)])),
    tags: tags as Tags,
    startTimeMs: ms('startTime'),
    durationMs,
    endMs: ms('startTime') + durationMs + ms('gracefulStop'),
    iterations: 'iterations' in values ? number('iterations') * (executor === 'per-vu-iterations' ? users : 1) : undefined,
    stages,
    users,
    firstUser: 0,
    options: { executor, ...options },
  };
}

function toNumber(value: unknown, name: string): number {
  const number = typeof value === 'number' || (typeof value === 'string' && value.trim() !== '') ? Number(value) : NaN;
  if (!Number.isFinite(number))
    throw new TypeError(`${name} must be a number, not ${typeof value === 'number' ? value : JSON.stringify(value)}`);
  return number;
}

function readStages(stages: unknown): ScriptStage[] {
  if (!Array.isArray(stages)) throw new TypeError("stages must be a list such as [{ duration: '30s', target: 10 }]");
  return (stages as readonly (WrittenOptions | undefined)[]).map((stage, at) => ({
    durationMs: parseK6Duration(stage?.['duration'], `stages[${at}].duration`),
    target: toNumber(stage?.['target'], `stages[${at}].target`),
  }));
}
