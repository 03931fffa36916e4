// `windtunnel hunt SCENARIO`: runs a scenario many times with random faults, and shrinks a failing case.

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { formatDuration, parseDuration } from '../../runtime/duration.ts';
import { freshSeed } from '../../runtime/random.ts';
import {
  type CommandDefinition,
  flag,
  grouped,
  type Invocation,
  type OptionName,
  type OptionSpecs,
  text,
  wholeNumber,
} from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { resultsFolder } from '../../runtime/folders.ts';
import { RESULTS_OPTION } from '../options/measure-options.ts';
import { scenarioNameOf } from '../../harness/inputs/source/scenario-file.ts';
import { EVERYDAY_INPUTS, INPUT_NOTE, INPUT_OPTIONS, SIZE_OPTIONS } from '../inputs/input-options.ts';
import { findSizeOverrides } from '../../harness/inputs/inputs.ts';
import { readInputs, refuseRunningSystem } from '../inputs/read-inputs.ts';
import { refuseTests } from '../inputs/read-tests.ts';

const DEFAULT_BUDGET_MS = 10 * 60_000;
const DEFAULT_REPEATS = 5;
const MAX_REPEATS = 1_000;
/** Shortest allowed try (one run of the hunt). It needs time for a warm-up, a fault that causes an election, and the recovery. */
const SHORTEST_TRY_MS = 10_000;

const HUNT_OPTIONS = {
  ...grouped('Search', {
    budget: {
      short: 'b',
      placeholder: 'D',
      description: "how long to search: '10m', '2h'; the last try runs to its end",
      defaultText: '10m',
    },
    faults: {
      placeholder: 'KINDS',
      description: "kinds of faults to try, such as usual,wipe; 'usual' stands for those that a correct system should survive",
      defaultText: "those of the scenario's nemesis, or usual",
    },
    majorities: { description: 'also kill most instances of a service, or the whole system, at once' },
    duration: {
      short: 'd',
      placeholder: 'D',
      description: 'how long the load of a try lasts, at least 10s',
      defaultText: "the scenario's, but from 30s to 1m",
    },
    seed: { placeholder: 'N', description: 'repeat the tries of the hunt that printed this seed', defaultText: 'a fresh one' },
  }),
  ...grouped('After a failure', {
    shrink: {
      placeholder: 'D',
      description: "how long to search for a smaller case that still fails; '0s' skips that search",
      defaultText: 'as --budget',
    },
    repeats: {
      placeholder: 'N',
      description: 'how often to run the smallest case, to tell how often it fails',
      defaultText: String(DEFAULT_REPEATS),
    },
    save: { placeholder: 'FILE', description: 'write the scenario of the smallest case to this new file too' },
  }),
  results: RESULTS_OPTION,
} satisfies OptionSpecs;

const OPTIONS = {
  ...HUNT_OPTIONS,
  ...INPUT_OPTIONS,
  ...SIZE_OPTIONS,
  duration: HUNT_OPTIONS.duration,
};

type HuntInvocation = Invocation<typeof OPTIONS>;

export const hunt: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  everyday: [...Object.keys(HUNT_OPTIONS), ...EVERYDAY_INPUTS],
  notes: `${INPUT_NOTE}

A hunt runs the load again and again with different faults. Each of these runs is called a try.

Exit codes: 95 a correctness check failed, 99 a service exited or did not recover, 0 nothing was found, 96 nothing was tested, a try stayed undecided, or an operation fails without any fault.

Examples:
  windtunnel hunt compose.yaml --script load.js --budget 10m
  windtunnel hunt ./my.scenario.ts --faults partition,pause
  windtunnel hunt ./my.scenario.ts --faults usual,wipe
  windtunnel hunt ./my.scenario.ts --save bug.scenario.ts`,
  async run(invocation) {
    refuseTests(invocation, 'hunt');
    const inputs = await readInputs(invocation);
    if (inputs.kind === 'scenarios' && inputs.names.length !== 1)
      throw new UsageError(
        'hunt takes one scenario: a compose file, the path of a module, or a name from npx --no-install windtunnel run --list',
      );
    refuseRunningSystem(inputs, 'hunt starts and breaks a fresh system for each try');
    const { ratePerSecond: rate, vus, warmupMs: warmup, timeoutMs: timeout } = findSizeOverrides(inputs);
    const [resized] = Object.entries({ rate, vus, warmup, timeout }).find(([, value]) => value !== undefined) ?? [];
    if (resized !== undefined)
      throw new UsageError(
        `a hunt takes the size of the load from the scenario's file: change it there instead of giving --${resized}`,
      );
    const budgetMs = durationOf(invocation, 'budget', 1) ?? DEFAULT_BUDGET_MS;
    const order = {
      inputs,
      budgetMs,
      shrinkMs: durationOf(invocation, 'shrink', 0) ?? budgetMs,
      durationMs: durationOf(invocation, 'duration', SHORTEST_TRY_MS),
      kinds: text(invocation, 'faults')
        ?.split(',')
        .map((kind) => kind.trim()),
      majorities: flag(invocation, 'majorities'),
      repeats: wholeNumber(invocation, 'repeats', 0, MAX_REPEATS) ?? DEFAULT_REPEATS,
      seed: wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
      save: newFileOf(invocation),
      results: resolve(text(invocation, 'results') ?? resultsFolder()),
    };
    const { carryOutHunt } = await import('../../harness/explore/hunt/carry-out.ts');
    return carryOutHunt(order);
  },
};

function durationOf(invocation: HuntInvocation, name: OptionName<typeof OPTIONS, string>, leastMs: number): number | undefined {
  const value = text(invocation, name);
  const ms = value === undefined ? undefined : parseDuration(value);
  if (ms !== undefined && ms < leastMs)
    throw new UsageError(`--${name} must be at least ${formatDuration(leastMs)}, not '${value}'`);
  return ms;
}

/** Validates the path of --save now, so that a bad path does not fail only after the hunt. */
function newFileOf(invocation: HuntInvocation): string | undefined {
  const file = text(invocation, 'save');
  if (file === undefined) return undefined;
  scenarioNameOf(file, '--save');
  if (!/\.m?ts$/.test(file)) throw new UsageError(`--save writes TypeScript: the name must end in .ts, unlike '${file}'`);
  if (existsSync(file)) throw new UsageError(`${file} exists already; nothing is overwritten: choose another name`);
  if (!existsSync(dirname(file))) throw new UsageError(`there is no folder ${dirname(file)} for --save: create it first`);
  return resolve(file);
}
