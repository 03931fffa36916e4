// Records gates whose right verdicts are known: unchanged code on a quiet and on a busy machine, and code that was slowed down by
// a known share. The benchmarks to slow down are chosen at random.

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { type Program, startProgram } from '../../../runtime/program.ts';
import { Random } from '../../../runtime/random.ts';
import { createCleanup } from '../../../runtime/clean-up.ts';
import { RULE } from '../../compare/rounds/gate-validation.ts';
import { readChecked } from '../../result/storage/checked-json.ts';
import { captureEnvironment } from '../../result/environment.ts';
import { ResultError } from '../../result/storage/error.ts';
import {
  type Validation,
  VALIDATION_VERSION,
  type ValidationBenchmark,
  type ValidationGate,
  validationSchema,
} from '../../result/documents/gate-validation.ts';
import { pinnableCores, pinned } from '../subjects/cores.ts';
import type { PairedSamples, Projects } from '../subjects/benchmarks/paired-round.ts';
import { BenchmarkExperiment } from '../subjects/benchmarks/benchmark-experiment.ts';
import { listBenchmarks } from '../subjects/benchmarks/benchmarks.ts';
import { makeGateFolder } from '../gate-folder.ts';
import { playRounds } from '../../compare/rounds/play-rounds.ts';
import type { Injection } from '../subjects/benchmarks/injection.ts';
import { prepareTrees } from '../trees/trees.ts';

interface Condition {
  readonly name: string;
  readonly injection?: Injection;
  readonly neighbour?: true;
}

const CONDITIONS: readonly Condition[] = [
  { name: 'quiet' },
  { name: 'busy', neighbour: true },
  ...[0.02, 0.03, 0.05, 0.1, 0.2].map((share): Condition => {
    return { name: `work ${Math.round(100 * share)} %`, injection: { kind: 'work', share } };
  }),
  ...[0.05, 0.1].map((share): Condition => {
    return { name: `allocation ${Math.round(100 * share)} %`, injection: { kind: 'allocation', share } };
  }),
  { name: 'tail 1 %', injection: { kind: 'tail', share: 0.01 } },
];

export interface ValidationOptions {
  readonly checkout: string;
  readonly filter: string | undefined;
  readonly gates: number;
  /** Time budget for all gates, without the set-up. A gate that does not finish in time is not recorded. */
  readonly budgetMs: number;
  readonly seed: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
  /** Called after every gate, so that the results so far can be saved. */
  readonly onGate: (soFar: Validation) => Promise<void>;
}

/** Resolves with the recorded gates, which may be none. @throws TreeError or BenchmarkProcessError at the start */
export async function validateGate(options: ValidationOptions): Promise<Validation> {
  const { clock, signal, seed, onStep } = options;
  const startedAt = new Date(clock.wallTime()).toISOString();
  await using cleanup = createCleanup();
  const folder = await makeGateFolder(cleanup);
  const trees = await prepareTrees({ ...options, base: 'HEAD', head: 'HEAD', prepare: undefined, folder }, cleanup);
  const projects = { base: trees.base.project, head: trees.head.project, checkout: trees.checkout };
  const environment = await captureEnvironment(clock, { folder: options.checkout });
  const validation: Validation = {
    schema: 'windtunnel-gate-validation',
    schemaVersion: VALIDATION_VERSION,
    rule: RULE,
    startedAt,
    environment,
    commit: trees.base.commit,
    seed,
    gates: [],
  };
  // Save the gate's decision rule before anything is measured, so that it cannot be fitted to the results.
  await options.onGate(validation);
  const endMs = clock.now() + options.budgetMs;
  const random = new Random(seed);
  for (let turn = 0; turn < options.gates; turn++) {
    for (const condition of random.fork(`order ${turn}`).shuffle(CONDITIONS)) {
      const leftMs = endMs - clock.now();
      if (signal.aborted || leftMs <= 0) return validation;
      onStep(`gate ${validation.gates.length + 1} of ${options.gates * CONDITIONS.length}: ${condition.name}`);
      const gate = await recordWholeGate(condition, random.fork(`gate ${turn} ${condition.name}`), projects, leftMs, options);
      if (gate === undefined) return validation;
      validation.gates.push(gate);
      await options.onGate(validation);
    }
  }
  return validation;
}

/**
 * Runs and records one gate. Returns undefined if time ran out or the signal was aborted, because a partial gate would count as
 * undecided.
 */
async function recordWholeGate(
  condition: Condition,
  random: Random,
  projects: Projects,
  leftMs: number,
  options: ValidationOptions,
): Promise<ValidationGate | undefined> {
  const over = new AbortController();
  const cancel = options.clock.schedule(leftMs, () => over.abort(new Error('the time budget is used up')));
  const signal = AbortSignal.any([options.signal, over.signal]);
  try {
    const gate = await recordGate(condition, random, projects, { ...options, signal });
    return signal.aborted ? undefined : gate;
  } catch (error) {
    if (signal.aborted && error === signal.reason) return undefined;
    throw error;
  } finally {
    cancel();
  }
}

async function recordGate(
  condition: Condition,
  random: Random,
  projects: Projects,
  { clock, signal, filter }: ValidationOptions,
): Promise<ValidationGate> {
  const startedAt = new Date(clock.wallTime()).toISOString();
  await using cleanup = createCleanup();
  const cores = pinnableCores();
  if (condition.neighbour) {
    const neighbour = startNeighbour(cores[0]);
    cleanup.defer(() => stop(neighbour));
  }
  const chosen = random.fork('injections');
  const injected = new Map<string, Injection | undefined>();
  const rounds = { first: new Map<string, PairedSamples[]>(), rerun: new Map<string, PairedSamples[]>() };
  const list = await listBenchmarks(projects, { filter }, { clock, signal, random: random.fork('list'), core: undefined });
  const timeable = list.both.filter(({ isCountOnly }) => !isCountOnly);
  const experiments = timeable.map((benchmark) => {
    const { id } = benchmark;
    const injection = condition.injection !== undefined && chosen.chance(0.5) ? condition.injection : undefined;
    injected.set(id, injection);
    return new BenchmarkExperiment(benchmark, {
      projects,
      injection,
      onRound: (which, samples) => rounds[which].set(id, [...(rounds[which].get(id) ?? []), samples]),
    });
  });
  const series = await playRounds(experiments, { budgetMs: Infinity, cores, random, clock, signal, onProgress: () => {} });
  const recorded = series.filter(({ error, metric }) => error === undefined && metric.measure === 'time');
  return {
    condition: condition.name,
    seed: random.seed,
    startedAt,
    benchmarks: recorded.map(({ metric: { id }, seconds }): ValidationBenchmark => {
      const injection = injected.get(id);
      return {
        id,
        ...(injection && { injected: injection }),
        first: (rounds.first.get(id) ?? []).map(rounded),
        rerun: (rounds.rerun.get(id) ?? []).map(rounded),
        seconds,
      };
    }),
  };
}

/** Rounds samples to five significant digits, which is more than the clock resolves. */
function rounded({ base, head }: PairedSamples): { base: number[]; head: number[] } {
  const round = (samples: readonly number[]) => samples.map((sample) => Number(sample.toPrecision(5)));
  return { base: round(base), head: round(head) };
}

function startNeighbour(core: number | undefined): Program {
  const source = sourcePath('harness/gate/validation/neighbour-program.ts');
  return startProgram(pinned(core, [process.execPath, source]), { stdio: ['ignore', 'ignore', 'ignore', 'ipc'], detached: true });
}

async function stop({ child, ended }: Program): Promise<void> {
  child.kill('SIGKILL');
  await ended;
}

/**
 * Reads a recorded validation, or all in a folder.
 * @throws ResultError naming the file and what does not fit, or files recorded under different
 * rules
 */
export async function readValidations(path: string): Promise<Pick<Validation, 'rule' | 'gates'>> {
  const isFolder = await stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );
  if (!isFolder) return readValidation(path);
  const files = (await readdir(path)).filter((name) => name.endsWith('.json')).sort();
  const read = await Promise.all(files.map((name) => readValidation(join(path, name))));
  const [first] = read;
  if (first === undefined) throw new ResultError('missing', `no recorded validation in ${path}`);
  const other = read.findIndex(({ rule }) => !isDeepStrictEqual(rule, first.rule));
  if (other >= 0)
    throw new ResultError(
      'invalid',
      `${join(path, known(files[other], 'it was read'))} was recorded under a different rule from ${files[0]}: judge it alone`,
    );
  return { rule: first.rule, gates: read.flatMap(({ gates }) => gates) };
}

function readValidation(path: string): Promise<Validation> {
  return readChecked(path, validationSchema, 'recorded validation');
}
