// `windtunnel bench`: microbenchmarks, then the standard scenarios.

import { packageFolder } from '../../runtime/package-files.ts';
import { freshSeed } from '../../runtime/random.ts';
import { loadScenarios } from '../../harness/scenario/discover.ts';
import { impossibleOn } from '../../harness/scenario/system-consistency.ts';
import { withOverrides } from '../../harness/scenario/validate.ts';
import {
  choice,
  type CommandDefinition,
  firstGiven,
  flag,
  type Invocation,
  optionNames,
  type OptionSpecs,
  wholeNumber,
} from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import type { CommandPlan } from '../measure.ts';
import {
  BENCHMARKS_OPTION,
  GENERATORS_OPTION,
  generatorsOf,
  outputsOf,
  patternsOf,
  RECORDING_OPTIONS,
  recordingOf,
  SEED_OPTION,
} from '../options/measure-options.ts';
import { STEP_TIMEOUT_OPTION } from '../options/step-timeout.ts';
import { SYSTEM_OPTIONS, systemOf } from '../options/system-options.ts';

/** The preset 'quick' may take 150 seconds on two cores. 'full' is long enough for a stable p99.9. */
const PRESETS = {
  quick: { timeBudgetMs: 150, durationMs: undefined },
  full: { timeBudgetMs: 2_000, durationMs: 60_000 },
} as const;

const STANDARD_SCENARIOS = ['steady', 'leader-crash', 'bad-network'] as const;

/** Number of rounds for --observer-cost, which measures the cost of tracing. Six rounds give 96.9 % confidence intervals. */
const OBSERVER_ROUNDS = 6;

const OPTIONS = {
  preset: {
    placeholder: 'NAME',
    description: 'quick (two to three minutes) or full (several minutes)',
    defaultText: 'quick',
  },
  'load-size': {
    placeholder: 'SIZE',
    description: "the scenarios' load: full, reduced (40 % of the rates), minimal (10 %), or auto, which fits the free cores",
    defaultText: 'auto',
  },
  ...SYSTEM_OPTIONS,
  benchmarks: BENCHMARKS_OPTION,
  generators: GENERATORS_OPTION,
  'observer-cost': {
    description:
      'measure what tracing costs instead: run the same load with no, 1 % and 100 % tracing in turn; a round takes over two minutes',
  },
  rounds: {
    placeholder: 'N',
    description: 'with --observer-cost: number of rounds, 3 to 50',
    defaultText: String(OBSERVER_ROUNDS),
  },
  seed: SEED_OPTION,
  'step-timeout': STEP_TIMEOUT_OPTION,
  ...RECORDING_OPTIONS,
} satisfies OptionSpecs;

type BenchInvocation = Invocation<typeof OPTIONS>;

export const bench: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  everyday: ['preset', 'load-size', 'target', 'benchmarks', 'seed', 'verbose', 'results', 'ui'],
  notes: `To run only your microbenchmarks, use windtunnel micro. To load your own application, use windtunnel run.

The standard scenarios are ${STANDARD_SCENARIOS.join(', ')}. They run on the system that --target names, which by default is Windtunnel's own replicated store. bad-network is left out if that system does not support network faults. Each microbenchmark is warmed up and measured in three processes, or with the preset quick in two that agree. Ctrl-C keeps what has been measured.`,
  async run(invocation) {
    if (invocation.positionals.length > 0) {
      throw new UsageError(
        `bench takes no arguments, not '${invocation.positionals.join(' ')}'; to run a single scenario, use 'npx --no-install windtunnel run NAME', and for microbenchmarks 'npx --no-install windtunnel micro PATTERN'`,
      );
    }
    const rounds = wholeNumber(invocation, 'rounds', 3, 50);
    if (flag(invocation, 'observer-cost')) return carryOut(invocation, observerPlan(invocation, rounds ?? OBSERVER_ROUNDS));
    if (rounds !== undefined) throw new UsageError('--rounds requires --observer-cost');
    const preset = choice(invocation, 'preset', ['quick', 'full'], 'quick');
    const { timeBudgetMs, durationMs } = PRESETS[preset];
    const overrides = { durationMs, generators: generatorsOf(invocation), system: systemOf(invocation) };
    const hasLinks = overrides.system === undefined || impossibleOn(overrides.system, 'partition') === undefined;
    const names = STANDARD_SCENARIOS.filter((name) => hasLinks || name !== 'bad-network');
    const scenarios = await loadScenarios(names, packageFolder('scenarios'));
    return carryOut(invocation, {
      profile: preset,
      loadSize: choice(invocation, 'load-size', ['auto', 'full', 'reduced', 'minimal'], 'auto'),
      seed: wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
      scenarios: scenarios.map((scenario) => withOverrides(scenario, overrides)),
      micro: { timeBudgetMs, isQuick: preset === 'quick', patterns: patternsOf(invocation) },
      ...recordingOf(invocation),
    });
  },
};

async function carryOut(invocation: BenchInvocation, plan: CommandPlan): Promise<number> {
  const { measure } = await import('../measure.ts');
  return measure(invocation, plan);
}

/**
 * Builds the plan for --observer-cost.
 * @throws UsageError for flags that have no effect on that plan
 */
function observerPlan(invocation: BenchInvocation, observerRounds: number): CommandPlan {
  const stray = firstGiven(invocation, [
    'preset',
    'load-size',
    'benchmarks',
    'generators',
    'traces',
    'sample',
    'receive',
    'read-traces',
    'metrics-port',
    'requests',
    ...optionNames(SYSTEM_OPTIONS),
  ]);
  if (stray !== undefined)
    throw new UsageError(
      `--${stray} cannot be used with --observer-cost, which runs its own load on local processes. Leave out --${stray}`,
    );
  return {
    seed: wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
    scenarios: [],
    observerRounds,
    ...outputsOf(invocation),
  };
}
