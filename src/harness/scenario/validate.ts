import { availableParallelism } from 'node:os';
import { z } from 'zod';
import { passProblems, withDefaultPasses } from './passes.ts';
import { checks } from './check-options.ts';
import { consistencyProblems } from './consistency.ts';
import {
  aFunction,
  duration,
  integer,
  matching,
  options,
  PARSE_ONCE,
  problemsOf,
  ScenarioError,
  text,
  trueOrFalse,
  oneOf,
} from '../options/options.ts';
import { defaultGenerators } from './default-generators.ts';
import { factsOf, resolved, type System, systemKind, systemKinds, systemSchema } from '../systems/registry.ts';
import type { SystemData } from '../systems/system-kind.ts';
import { rampingArrivalRate } from '../workloads/executors/ramping-arrival-rate.ts';
import { executors } from '../workloads/executors/registry.ts';
import { fault } from '../faults/fault-options.ts';
import { type LoadOverrides, resizeLoad, withChosenLoads } from './load-overrides.ts';
import { nemesis, validNemesis } from './nemesis-options.ts';
import { resilienceOptions } from './resilience-options.ts';
import { phaseProblems } from './threshold-phases.ts';
import { loadTags, tagProblems } from './user-tags.ts';
import { liveProblem, parseExpression, parseMetric, ThresholdError } from './thresholds.ts';
import type { Threshold } from './thresholds.ts';
import {
  folderOf,
  type ScenarioData,
  type ValidLoad,
  type ValidSaturation,
  type ValidScenario,
  PASSES,
  type Passes,
} from './valid-scenario.ts';
import { type ValidWorkload, workloadKind, workloadKinds } from '../workloads/registry.ts';
import { clientsOptions } from '../workloads/clients/options.ts';
import { loadFileOptions } from '../workloads/users/options.ts';
import { latestWarmupEndMs, middleMs } from './warm-up-length.ts';
import { CONVERGE_WITHIN_MS } from '../workloads/checked/promise-options.ts';
import { slugOptions } from './slug-options.ts';
import { backgroundOptions } from './background-options.ts';

export const MAX_GENERATORS = 16;
const DEFAULT_WARMUP_MS = 2_000;

const workload = workloadKinds
  .schema('kind', ({ schema }) => schema, "a workload such as { kind: 'registers' }")
  // If the workload has an unknown option, zod still calls this transform, but with `z.NEVER` as the input.
  .transform((input) =>
    (input as unknown) === z.NEVER ? z.NEVER : (workloadKind(input['kind'] as string).valid(input) as ValidWorkload),
  );

const load = executors.schema(
  'executor',
  (kind) =>
    options({
      executor: z.literal(kind.kind),
      workload,
      startTime: duration({ zero: 'allowed' }).default(0),
      gracefulStop: duration({ zero: 'allowed' }).default(5_000),
      ...loadFileOptions,
      tags: loadTags.optional(),
      ...kind.options,
    }),
  "a load such as { executor: 'constant-arrival-rate', ... }",
);

const thresholdOptions = options({
  threshold: text("an expression such as 'p(99)<500'"),
  abortOnFail: trueOrFalse().default(false),
  delayAbortEval: duration({ zero: 'allowed' }).default(0),
});
const thresholdInput = z.preprocess((input) => (typeof input === 'string' ? { threshold: input } : input), thresholdOptions);

const thresholds = z
  .record(z.string(), z.array(thresholdInput, "must be a list such as ['p(99)<500']"), 'must be an object')
  .transform((metrics, context): Threshold[] => {
    const parsed: Threshold[] = [];
    for (const [metric, inputs] of Object.entries(metrics)) {
      for (const [at, input] of inputs.entries()) {
        try {
          const selector = parseMetric(metric);
          const expression = parseExpression(input.threshold, selector.name);
          const { threshold, abortOnFail, delayAbortEval: delayAbortEvalMs } = input;
          const never = abortOnFail ? liveProblem(selector, expression) : undefined;
          if (never !== undefined) throw new ThresholdError(`'${threshold}' cannot have abortOnFail: ${never}`);
          parsed.push({ metric, threshold, selector, expression, abortOnFail, delayAbortEvalMs });
        } catch (error) {
          if (!(error instanceof ThresholdError)) throw error;
          context.issues.push({ code: 'custom', message: error.message, path: [metric, at], input });
        }
      }
    }
    return parsed;
  });

export const scenario = options(
  {
    name: matching(/^[a-z0-9-]+$/, "a name of lower case letters, digits and '-'"),
    description: text('a sentence or two'),
    system: systemSchema.prefault({ kind: 'reference' }),
    generators: integer(1, MAX_GENERATORS).optional(),
    operationTimeout: duration({ zero: 'refused' }).default(2_000),
    warmup: duration({ zero: 'allowed' }).optional(),
    warmupLimit: duration({ zero: 'allowed' }).default(15_000),
    recovery: duration({ zero: 'allowed' }).default(3_000),
    loads: z.record(z.string(), load, 'must be an object with a name for each load'),
    setup: aFunction().optional(),
    verify: aFunction().optional(),
    convergeWithin: duration({ zero: 'allowed' }).default(CONVERGE_WITHIN_MS),
    teardown: aFunction().optional(),
    setupTimeout: duration({ zero: 'refused' }).default(60_000),
    clients: clientsOptions.optional(),
    faults: z.array(fault, 'must be a list of faults').default([]),
    nemesis: nemesis.optional(),
    saturation: options({
      p99: duration({ zero: 'refused' }),
      load: text('the name of a load').optional(),
      operation: text("the name of an operation such as 'write'").optional(),
    }).optional(),
    thresholds: thresholds.default([]),
    checks: checks.default({}),
    resilience: resilienceOptions.optional(),
    backgroundWork: backgroundOptions.optional(),
    passes: oneOf(...PASSES).optional(),
    countCalls: trueOrFalse().optional(),
    recordDetails: trueOrFalse().optional(),
    readCalls: trueOrFalse().optional(),
    slugs: slugOptions.optional(),
    preferLinks: trueOrFalse().optional(),
  },
  'a scenario, made with defineScenario',
);

/**
 * Checks what a scenario module exported, and fills in defaults.
 * @param origin file or scenario name for messages
 * @param module path of the scenario's file, from which generators import the functions of workloads
 * @param basedOn path of the scenario file that defines the system, if `module` refers to one with `basedOn`
 * @throws ScenarioError with all problems
 */
export function validateScenario(value: unknown, origin: string, module?: string, basedOn?: string): ValidScenario {
  const parsed = scenario.safeParse(value, PARSE_ONCE);
  if (!parsed.success) throw new ScenarioError(problemsOf(parsed.error, origin));
  const {
    system,
    operationTimeout,
    warmup,
    warmupLimit,
    recovery,
    faults,
    nemesis: drawn,
    saturation,
    loads,
    setup,
    verify,
    convergeWithin,
    teardown,
    setupTimeout,
    ...same
  } = parsed.data;
  const validLoads = Object.fromEntries(Object.entries(loads).map(([name, input]) => [name, validLoad(input)]));
  const warmupMs = warmup ?? Math.min(DEFAULT_WARMUP_MS, latestWarmupEndMs(Object.values(validLoads)));
  return checked(
    withDefaultPasses({
      ...same,
      system: resolved(system, origin, { folder: folderOf(basedOn ?? module) }),
      module,
      ...(basedOn !== undefined && { basedOn }),
      generators: same.generators ?? defaultGenerators(Object.values(validLoads), availableParallelism()),
      operationTimeoutMs: operationTimeout,
      warmupMs,
      ...(warmup === undefined && warmupMs === 0 && { skipsWarmupPhase: true }),
      warmupLimitMs: warmupLimit,
      recoveryMs: recovery,
      loads: validLoads,
      ...((setup ?? verify ?? teardown) && {
        hooks: {
          setup: setup !== undefined,
          teardown: teardown !== undefined,
          timeoutMs: setupTimeout,
          ...(verify && { verify: true, convergeWithinMs: convergeWithin }),
        },
      }),
      faults,
      ...(drawn && { nemesis: validNemesis(drawn) }),
      ...(saturation && { saturation: validSaturation(saturation, validLoads) }),
      totalDurationMs: totalDurationMs(validLoads),
    }),
    origin,
  );
}

/** Options that the command line can override. */
export interface ScenarioOverrides extends LoadOverrides {
  /** Duration of the warm-up in milliseconds, >= 0. 0 turns off all warm-ups. */
  readonly warmupMs?: number | undefined;
  /** Number of nodes, 1 to 9. */
  readonly nodes?: number | undefined;
  /** Whether traffic goes through links, which network faults need. */
  readonly links?: boolean | undefined;
  /** Replaces the scenario's `readCalls`. Default false if `links` is false. */
  readonly readCalls?: boolean | undefined;
  /** Replaces the scenario's `passes`. Default: 'timed' in place of 'both', if links are turned off. */
  readonly passes?: Passes | undefined;
  /** Turns on the scenario's `countCalls`. */
  readonly countCalls?: boolean | undefined;
  /** Number of threads that issue the load, 1 to 16. */
  readonly generators?: number | undefined;
  /** Replacement system. If both systems are clusters, the node count carries over. */
  readonly system?: System | undefined;
}

/** Changes some options. Throws ScenarioError if the scenario becomes invalid. */
export function withOverrides(whole: ValidScenario, overrides: ScenarioOverrides): ValidScenario {
  // The flags are meant for the load that runs beside the tests.
  if (factsOf(whole.system).hasTests) return whole;
  const scenario = overrides.loads === undefined ? whole : withChosenLoads(whole, overrides.loads);
  const { durationMs, nodes, generators = scenario.generators } = overrides;
  const problems: string[] = [];
  if (durationMs !== undefined && !(durationMs > 0 && Number.isFinite(durationMs)))
    problems.push(`${scenario.name}: --duration must be > 0, not ${durationMs}`);
  if (nodes !== undefined && !(Number.isInteger(nodes) && nodes >= 1 && nodes <= 9))
    problems.push(`${scenario.name}: --nodes must be a whole number from 1 to 9, not ${nodes}`);
  if (!(Number.isInteger(generators) && generators >= 1 && generators <= MAX_GENERATORS))
    problems.push(`${scenario.name}: --generators must be a whole number from 1 to ${MAX_GENERATORS}, not ${generators}`);
  const { system, wrong } = withSystem(scenario, overrides);
  problems.push(...wrong);
  if (problems.length > 0) throw new ScenarioError(problems);
  const loads = Object.fromEntries(
    Object.entries(scenario.loads).map(([name, load]) => [name, resizeLoad(`${scenario.name}: loads.${name}`, load, overrides)]),
  );
  const totalMs = totalDurationMs(loads);
  const isShortened = durationMs !== undefined || overrides.loads !== undefined;
  // If the duration or the loads are overridden, shorten the warm-up, so that at least half of each load is still measured.
  const ownWarmupMs = Math.min(scenario.warmupMs, ...(isShortened ? Object.values(loads).map(middleMs) : []));
  const readCalls = overrides.readCalls ?? (overrides.links === false ? false : undefined);
  const passes = overrides.passes ?? (readCalls === false && scenario.passes === 'both' ? 'timed' : undefined);
  const { skipsWarmupPhase: _, ...withGivenWarmup } = scenario;
  return checked(
    {
      ...(overrides.warmupMs === undefined ? scenario : withGivenWarmup),
      ...(readCalls !== undefined && { readCalls }),
      ...(passes !== undefined && { passes }),
      ...(overrides.countCalls === true && { countCalls: true }),
      system,
      generators: overrides.generators ?? generatorsFor(whole, loads, overrides),
      operationTimeoutMs: overrides.timeoutMs ?? scenario.operationTimeoutMs,
      warmupMs: overrides.warmupMs ?? ownWarmupMs,
      loads,
      totalDurationMs: totalMs,
    },
    scenario.name,
  );
}

/** Chooses the number of generators again for loads of another size, unless the scenario has its own number. */
function generatorsFor(before: ValidScenario, loads: ValidScenario['loads'], { vus, ratePerSecond }: ScenarioOverrides): number {
  const defaultFor = (all: ValidScenario['loads']) => defaultGenerators(Object.values(all), availableParallelism());
  const isKept = (vus ?? ratePerSecond) === undefined || before.generators !== defaultFor(before.loads);
  return isKept ? before.generators : defaultFor(loads);
}

/** Options that all clusters of nodes have. */
const OF_CLUSTERS: readonly string[] = ['nodes', 'reads', 'links'];

function withSystem(
  { name, system: own, module, basedOn }: ValidScenario,
  { system: other, nodes, links }: ScenarioOverrides,
): { readonly system: SystemData; readonly wrong: readonly string[] } {
  if (other === undefined && nodes === undefined && links === undefined) return { system: own, wrong: [] };
  const { kind } = other ?? own;
  const { schema } = systemKinds.named(kind);
  const takes = (option: string) => schema instanceof z.ZodObject && option in schema.shape;
  const shared = Object.entries(own).filter(([option]) => OF_CLUSTERS.includes(option) && takes(option));
  const changed = { ...(nodes !== undefined && { nodes }), ...(links !== undefined && takes('links') && { links }) };
  const input = other === undefined ? { ...own, ...changed } : { ...Object.fromEntries(shared), ...other, ...changed };
  const refused = (who: string) => ({
    system: own,
    wrong: [
      `${name}: --nodes applies only to a reference cluster or etcd that the run starts: ${who} has a fixed number of members. Remove --nodes`,
    ],
  });
  if (nodes !== undefined && !takes('nodes')) return refused(kind);
  const linked = (system: SystemData) => (links === false ? (systemKind(system).withoutLinks?.(system) ?? system) : system);
  if (other === undefined && Object.keys(changed).length === 0) return { system: linked(own), wrong: [] };
  const parsed = systemSchema.safeParse(input, { reportInput: true });
  if (!parsed.success) return { system: own, wrong: problemsOf(parsed.error, `${name}: --target`) };
  const system = resolved(parsed.data, name, { folder: folderOf(basedOn ?? module) });
  const facts = factsOf(system);
  return nodes !== undefined && !facts.isLaunched ? refused(facts.name) : { system: linked(system), wrong: [] };
}

function checked(data: ScenarioData, origin: string): ValidScenario {
  const problems = [...consistencyProblems(data), ...phaseProblems(data), ...tagProblems(data), ...passProblems(data)];
  if (problems.length > 0) throw new ScenarioError(problems.map((problem) => `${origin}: ${problem}`));
  return data as ValidScenario;
}

function validLoad(input: z.output<typeof load>): ValidLoad {
  const { executor, startTime: startTimeMs, gracefulStop: gracefulStopMs, workload, ...own } = input as LoadInput;
  const kind = executors.named(executor);
  // Separate the options `data`, `files` and `tags` from the executor's options. A user's executor may define these names itself.
  const { inputs, others = [] } = Object.groupBy(Object.entries(own), ([option]) => {
    if (option in kind.options) return 'others';
    return option in loadFileOptions ? 'inputs' : 'tags';
  });
  const userTags = 'tags' in kind.options ? undefined : (own['tags'] as ValidLoad['userTags']);
  const given = inputs?.filter(([, value]) => value !== undefined) ?? [];
  return {
    executor,
    startTimeMs,
    gracefulStopMs,
    workload,
    ...kind.data(Object.fromEntries(others)),
    ...(userTags !== undefined && { userTags }),
    ...(given.length > 0 && { inputs: Object.fromEntries(given) }),
  };
}

interface LoadInput {
  readonly executor: string;
  readonly startTime: number;
  readonly gracefulStop: number;
  readonly workload: ValidWorkload;
  readonly [option: string]: unknown;
}

function validSaturation(
  {
    p99: p99Ms,
    load,
    operation,
  }: { readonly p99: number; readonly load?: string | undefined; readonly operation?: string | undefined },
  loads: Readonly<Record<string, ValidLoad>>,
): ValidSaturation {
  const names = Object.keys(loads);
  // If no load ramps its arrival rate, take the first load. Validation then rejects that load with a clear message.
  const ramp = names.find((name) => loads[name]?.executor === rampingArrivalRate.kind) ?? names[0] ?? '';
  return { p99Ms, load: load ?? ramp, operation };
}

function totalDurationMs(loads: Readonly<Record<string, ValidLoad>>): number {
  return Math.max(0, ...Object.values(loads).map((load) => load.startTimeMs + load.durationMs));
}
