// Plays a trial in virtual time, through the functions that the commands `run`, `gate` and `resilience` call.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_RECOVERY_MS } from '../../../src/harness/explore/resilience/command/target.ts';
import { exitCodeOf } from '../../../src/harness/explore/resilience/questions.ts';
import { testResilience } from '../../../src/harness/explore/resilience/resilience.ts';
import { parseSelector } from '../../../src/harness/explore/resilience/selector.ts';
import { judgeTrees } from '../../../src/harness/gate/gate.ts';
import { exitOf } from '../../../src/harness/report/text/verdict/exit.ts';
import { DETAILS_FILE, detailsSchema } from '../../../src/harness/result/documents/details.ts';
import { documentWithoutSecrets } from '../../../src/harness/result/storage/secrets.ts';
import { sampleRun } from '../../../src/harness/result/testing/sample-run.ts';
import type { RunScenarioOptions } from '../../../src/harness/run/run-options.ts';
import { runScenario } from '../../../src/harness/run/run.ts';
import { toSurveyScenario } from '../../../src/harness/scenario/passes.ts';
import type { Scenario } from '../../../src/harness/scenario/scenario.ts';
import type { ValidScenario } from '../../../src/harness/scenario/valid-scenario.ts';
import { validateScenario } from '../../../src/harness/scenario/validate.ts';
import { varied } from '../../../src/harness/scenario/variant.ts';
import { planQuestions } from '../../../src/harness/verdict/planned-questions.ts';
import { ExpectedError } from '../../../src/runtime/exit-code.ts';
import { forgetSecrets } from '../../../src/runtime/secrets.ts';
import type { Outcome, Player } from '../model/outcome.ts';
import { compile } from '../model/program.ts';
import { DRAIN_TIMEOUT_MS, MIN_CHANGE_MS, planScenario, STRICT_LIMIT } from '../model/settings.ts';
import type { Command } from '../model/trial.ts';
import { runInVirtualTime } from './virtual-time.ts';
import { World } from './world.ts';
import { runSuite } from '../../../src/harness/run/suite/run-suite.ts';

type Answer = Omit<Outcome, 'journals'>;

const { environment: ENVIRONMENT } = sampleRun();

const COMMANDS: Readonly<Record<Command, (world: World) => Promise<Answer>>> = {
  survey: (world) =>
    world.trial.hasTests ? run(world, validate(world)) : run(world, toSurveyScenario(validate(world)), { onSurvey() {} }),
  drain: (world) => run(world, validate(world)),
  counts: (world) => gate(world, true),
  gate: (world) => gate(world, false),
  'worker-stop': stopWorker,
};

export const playVirtual: Player = async (trial) => {
  const world = new World(trial, mkdtempSync(join(tmpdir(), 'windtunnel-generated-')));
  try {
    return { ...(await runInVirtualTime(world.clock, COMMANDS[trial.command](world))), journals: world.journals };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return { exitCode: error.exitCode, reasons: [error.message], journals: world.journals };
  } finally {
    world.ended.abort();
    forgetSecrets();
    rmSync(world.folder, { recursive: true, force: true });
  }
};

function writeScenario({ trial, sides, system }: World, side: keyof World['sides'] = 'head'): Scenario {
  if (trial.hasTests) return { name: 'shop', description: 'Its tests.', system, loads: {} };
  const flow = { kind: 'function', run: () => Promise.reject(new Error('the virtual generator has its own driver')) };
  return { ...planScenario(trial, compile(sides[side]), flow), system } as unknown as Scenario;
}

function validate(world: World, written = writeScenario(world)): ValidScenario {
  return validateScenario(written, 'shop', join(world.folder, 'shop.scenario.ts'));
}

/** The module's folder selects the routes. */
function findLoadOfBase(world: World, tree: string): ValidScenario | undefined {
  if (world.changedFiles.length === 0) return undefined;
  return validateScenario(writeScenario(world, 'base'), 'shop', join(tree, 'shop.scenario.ts'));
}

function listOptions(world: World) {
  const { clock, folder, trial } = world;
  return {
    virtualMachine: world,
    clock,
    folder,
    seed: trial.seed,
    signal: world.ended.signal,
    onStep() {},
    onProgress() {},
  };
}

async function run(world: World, scenario: ValidScenario, more?: Partial<RunScenarioOptions>): Promise<Answer> {
  const result = documentWithoutSecrets(
    await (world.trial.hasTests ? runSuite : runScenario)(scenario, { ...listOptions(world), ...more }),
  );
  const { code, reasons } = exitOf({ status: 'complete', microbenchmarks: [], scenarios: [result] }, planQuestions(scenario));
  return { exitCode: code, reasons, run: result };
}

async function gate(world: World, countsOnly: boolean): Promise<Answer> {
  const { folder: checkout, clock, trial } = world;
  const tree = (side: string) => ({ folder: join(checkout, side), project: join(checkout, side), commit: side, dirty: false });
  await using cleanup = new AsyncDisposableStack();
  const { gate: result } = await judgeTrees({
    ...listOptions(world),
    scenarios: [validate(world)],
    findLoadOfBase: (_, { base }) => Promise.resolve(findLoadOfBase(world, base.folder)),
    countsOnly,
    minChangeMs: countsOnly ? undefined : MIN_CHANGE_MS,
    lists: { acceptances: [], thresholds: trial.hasStrictLimit === true ? STRICT_LIMIT : [] },
    trees: { base: tree('base'), head: tree('head'), checkout },
    checkout,
    base: 'HEAD~1',
    head: 'HEAD',
    command: ['gate'],
    environment: ENVIRONMENT,
    startMs: clock.now(),
    startedWallMs: clock.wallTime(),
    cleanup,
    gaps: [],
    lapsed: [],
    renamings: [],
    cores: [],
    patterns: [],
    strict: false,
    shareSuites: false,
    profile: false,
    acceptedPath: '',
    thresholdsPath: '',
    budgetMs: undefined,
    filter: undefined,
    injection: undefined,
    prepare: undefined,
    valgrind: undefined,
  });
  return { exitCode: result.exit.code, reasons: result.exit.reasons, gate: result };
}

async function stopWorker(world: World): Promise<Answer> {
  const written = writeScenario(world);
  const valid = validate(world);
  const limits = { timeoutMs: valid.operationTimeoutMs, recoveryMs: DEFAULT_RECOVERY_MS, warmupMs: valid.warmupMs };
  const matrix = await testResilience({
    ...listOptions(world),
    target: { ...limits, valid, written, rate: undefined, drainTimeoutMs: DRAIN_TIMEOUT_MS },
    only: [parseSelector('worker-stop', '--only', ['worker-stop'])],
    skip: [],
    optional: [],
    accept: [],
    parallel: 1,
    machine: {
      cores: 2,
      freeBytes: () => Infinity,
      waitForRoom: () => Promise.resolve(),
      findChangedFile: () => Promise.resolve(undefined),
    },
    async play(variant, path) {
      const folder = join(world.folder, path);
      const scenario = validate(world, varied(written, { ...variant, recordDetails: true }, path));
      const result = await runScenario(scenario, { ...listOptions(world), folder });
      return { result, details: detailsSchema.parse(JSON.parse(readFileSync(join(folder, result.name, DETAILS_FILE), 'utf8'))) };
    },
    writeRepeat: (_, file) => Promise.resolve({ file, command: '' }),
    onMatrix: () => Promise.resolve(),
  });
  return {
    exitCode: exitCodeOf(matrix, false),
    reasons: (matrix.questions ?? []).flatMap((each) => ('reason' in each ? each.reason : [])),
    weaknesses: matrix.rows.flatMap(({ weaknesses }) => weaknesses.map(({ kind }) => kind)),
  };
}
