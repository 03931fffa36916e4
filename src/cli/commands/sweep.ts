// `windtunnel sweep --vary NAME=VALUE,...`: measures variants in turns, and says how they differ.

import { join, resolve } from 'node:path';
import { parseRange, resolveRange } from '../../harness/gate/trees/commit-range.ts';
import { sweepBlocks } from '../../harness/report/text/blocks/sweep.ts';
import { renderForTerminal } from '../../harness/report/text/layout/terminal-renderer.ts';
import type { Sweep } from '../../harness/result/documents/sweep.ts';
import { documentWithoutSecrets } from '../../harness/result/storage/secrets.ts';
import { attemptWrite } from '../../harness/run/display/attempt-write.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';
import { runSweep, type SweepOutcome } from '../../harness/sweep/sweep.ts';
import { renderSweepMarkdown, SWEEP_PAGE, writeSweep } from '../../harness/sweep/sweep-files.ts';
import { combineSettings, parseSettings, type Setting, toCommitSetting } from '../../harness/sweep/variants.ts';
import { known } from '../../runtime/assert.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { systemClock } from '../../runtime/clock.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { freshSeed } from '../../runtime/random.ts';
import { wantsColour, widthOf } from '../../runtime/terminal.ts';
import { choice, type CommandDefinition, list, text, wholeNumber } from '../command.ts';
import { FORMATS, type SubjectInvocation } from '../gate/gate-options.ts';
import { gateProgress } from '../gate/gate-progress.ts';
import { readBudgetMs } from '../gate/read-budget.ts';
import { hasScenario, readGateInputs, subjectsOf } from '../gate/read-subjects.ts';
import { EVERYDAY_INPUTS, INPUT_NOTE } from '../inputs/input-options.ts';
import { refuseTests } from '../inputs/read-tests.ts';
import { readMaxRate } from '../options/max-rate-options.ts';
import { recordCommand, showSetting } from '../recorded-command.ts';
import { readSweptLoads } from '../sweep/read-scenarios.ts';
import { SWEEP_OPTIONS, type SweepInvocation } from '../sweep/sweep-flags.ts';

const MAX_ROUNDS = 100;

export const sweep: CommandDefinition<typeof SWEEP_OPTIONS> = {
  options: SWEEP_OPTIONS,
  elsewhere: {
    '--window': '--duration, which is the length of the load in each round',
    '--reporter': '--format; the page, the Markdown and the JSON are always saved',
    '--parameter-list': '--vary NAME=VALUE,VALUE',
    '-L': '--vary NAME=VALUE,VALUE',
  },
  everyday: [
    ...EVERYDAY_INPUTS,
    'vary',
    'commits',
    'find-max-rate',
    'filter',
    'benchmarks',
    'command',
    'prepare',
    'rate',
    'vus',
    'duration',
    'rounds',
    'budget',
    'format',
    'results',
  ],
  notes: `${INPUT_NOTE} Without a SYSTEM or --command, the benchmarks are measured.

Exit codes: 0 even if some variants fail; 95 a variant gave a wrong result; 1, 96 or 99 no variant worked; 105 interrupted.

Examples:
  windtunnel sweep --vary BLOCKS=40,160
  windtunnel sweep --vary npm:node=24,26 --filter parse
  windtunnel sweep compose.yaml --url /orders --rate 200 --vary POOL=1,3,10
  windtunnel sweep compose.yaml --url /orders --vary POOL=3,10 --vary REPLICAS=1,2 --find-max-rate
  windtunnel sweep --commits HEAD~5..HEAD --command 'go test -bench . -run NONE'`,
  async run(invocation) {
    refuseTests(invocation, 'sweep');
    const format = choice(invocation, 'format', FORMATS, 'text');
    const settings = await readSettings(invocation);
    const variants = combineSettings(settings, showSetting);
    const command = recordCommand(invocation);
    // The sweep has all of these flags, except for two that only the gate's turns need.
    const ofSubjects = invocation as SweepInvocation & SubjectInvocation;
    const inputs = await readGateInputs(ofSubjects, 'sweep starts the system with the settings of each variant');
    const findsMaxRate = readMaxRate({ ...invocation, options: { ...invocation.options, generators: undefined } }) !== undefined;
    if (findsMaxRate && !hasScenario(inputs)) throw new UsageError('--find-max-rate requires a scenario or a compose file');
    const { patterns, commands } = subjectsOf(ofSubjects, inputs);
    // As with a system, a command is all that is measured, unless a flag asks for benchmarks.
    const isCommandAlone = commands.length > 0 && patterns === undefined;
    const loads = await readSweptLoads(invocation, inputs, known(variants[0], 'there are variants'));
    const options = {
      ...loads,
      checkout: process.cwd(),
      settings: settings.map((each) => ({ ...each, values: each.values.map((value) => showSetting(each.name, value)) })),
      variants,
      patterns: isCommandAlone ? [] : patterns,
      commands,
      filter: text(invocation, 'filter'),
      findsMaxRate,
      prepare: text(invocation, 'prepare'),
      rounds: wholeNumber(invocation, 'rounds', 1, MAX_ROUNDS),
      budgetMs: readBudgetMs(invocation),
      results: resolve(text(invocation, 'results') ?? resultsFolder()),
      seed: wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
      command,
      clock: systemClock,
    };
    const progress = gateProgress('sweep');
    const onStep = (step: string): void => progress.update({ step, elapsedMs: 0, remainingMs: undefined });
    // The Ctrl-C handler stays installed until the result is written, so that a late Ctrl-C does not lose the result.
    using interruption = catchInterrupts(() => progress.note('interrupted: stopping, and judging what has been measured'));
    await using cleanup = createCleanup();
    let outcome: SweepOutcome;
    try {
      outcome = await runSweep({ ...options, signal: interruption.signal, onStep, onNote: progress.note }, cleanup);
    } catch (error) {
      if (interruption.signal.aborted) return EXIT.interrupted;
      throw error;
    } finally {
      progress.end();
    }
    return saveAndReport(outcome, format);
  },
};

/** @throws UsageError or TreeError */
async function readSettings(invocation: SweepInvocation): Promise<Setting[]> {
  const settings = parseSettings(list(invocation, 'vary'));
  const fixed = settings.find(({ name }) => list(invocation, 'env').some((each) => each.startsWith(`${name}=`)));
  if (fixed !== undefined) throw new UsageError(`${fixed.name} is given by both --vary and -e: leave out -e`);
  const commits = text(invocation, 'commits');
  if (commits !== undefined)
    return [...settings, toCommitSetting(await resolveRange(process.cwd(), parseRange(commits, '--commits'), systemClock))];
  if (settings.length === 0)
    throw new UsageError('sweep needs variants: give --vary, such as --vary POOL=1,3,10, or --commits A..B');
  return settings;
}

/** The table is printed even if the disk is full. Resolves with the exit code. */
async function saveAndReport({ sweep: measured, folder }: SweepOutcome, format: (typeof FORMATS)[number]): Promise<number> {
  const result = documentWithoutSecrets(measured, ['subject', 'evidence']);
  const isSaved = await attemptWrite(`the result was not saved in ${folder}`, () => writeSweep(folder, result));
  process.stdout.write(render(result, format));
  if (isSaved && format === 'text') process.stdout.write(`  ${shortPath(join(folder, SWEEP_PAGE))}\n`);
  return isSaved || result.exit.code !== EXIT.passed ? result.exit.code : EXIT.error;
}

function render(result: Sweep, format: (typeof FORMATS)[number]): string {
  if (format === 'json') return `${JSON.stringify(result, null, 2)}\n`;
  if (format === 'markdown') return renderSweepMarkdown(result);
  return renderForTerminal(sweepBlocks(result), { colour: wantsColour(process.stdout), width: widthOf(process.stdout) });
}
