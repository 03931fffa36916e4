// `windtunnel gate --base REF`: measures two commits side by side to see whether one is slower.

import { join } from 'node:path';
import { systemClock } from '../../runtime/clock.ts';
import { runGate } from '../../harness/gate/gate.ts';
import type { GateOutcome } from '../../harness/gate/prepared-gate.ts';
import type { GateOptions } from '../../harness/gate/gate-options.ts';
import { type Injection, INJECTION_KINDS } from '../../harness/gate/subjects/benchmarks/injection.ts';
import type { Shard } from '../../harness/gate/shard.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { canaryEnvironment } from '../../harness/run/process/canaries.ts';
import { choice, type CommandDefinition, flag, list, text } from '../command.ts';
import { resultsFolder } from '../../runtime/folders.ts';
import { buildGateOptions } from '../gate/build-options.ts';
import { createCleanupProgress } from '../gate/cleanup-progress.ts';
import { GATE_OPTIONS, type GateInvocation } from '../gate/gate-options.ts';
import { gateProgress } from '../gate/gate-progress.ts';
import { readGateReports, saveAndReport } from '../gate/gate-reports.ts';
import { loadSubjects } from '../gate/load-subjects.ts';
import { readBudgetMs } from '../gate/read-budget.ts';
import { readGateInputs, subjectsOf } from '../gate/read-subjects.ts';
import { EVERYDAY_INPUTS, INPUT_NOTE } from '../inputs/input-options.ts';
import { printCoverage } from '../../harness/inputs/load-inputs.ts';
import { readMinChange } from '../gate/min-change.ts';
import { runValidation } from '../gate/gate-validation.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { readGrowth } from '../options/growth-options.ts';

export const gate: CommandDefinition<typeof GATE_OPTIONS> = {
  options: GATE_OPTIONS,
  everyday: [
    ...EVERYDAY_INPUTS,
    'tests',
    'reporter',
    'base',
    'head',
    'filter',
    'all',
    'benchmarks',
    'instructions',
    'prepare',
    'command',
    'scenarios',
    'window',
    'counts-only',
    'min-change',
    'grow',
    'budget',
    'format',
    'strict',
    'results',
  ],
  notes: `${INPUT_NOTE}

Examples:
  windtunnel gate --base main...
  windtunnel gate compose.yaml --script load.js --base main... --min-change 5ms
  windtunnel gate --base main... --command 'go test -bench . -run NONE' --format markdown`,
  moreNotes: `Each commit is checked out into a folder of its own, with the dependencies that it asks for. The gate measures in rounds, each with a fresh
process for each commit. Both processes run on the same core, and are timed alternately. The gate tries to reach one of these verdicts
after 10, 20 and 30 rounds, or after 4 if the times differ by more than a factor of 1.5:
  slower     more than 3% slower, significant (signed-rank test, 0.5% over all benchmarks and stages), and confirmed by a fresh rerun
  faster     the same rule, in the other direction and without a rerun
  same       the confidence interval lies within 5%; a benchmark with very steady results may end after only 7 rounds
  undecided  none of the above

A benchmark is not affected, and is not measured, if it uses no function, constant, package or data that differs between the commits.
A benchmark that looks slower gets its rounds first, and the first confirmed regression ends the measuring. --all, --inject and --base HEAD measure everything.

The gate also judges the mean time and the memory of each benchmark, and lists them when they changed.

With --instructions, a synchronous benchmark has more work if three counts of each commit agree on more than 0.5%. Its time and memory are outside the scope.
Counting does not see caches, the kernel, other threads or waiting. Everything else is timed, and the gate names it.

A scenario begins with single requests. Their queries and calls may rise by half or by 3, their rows may double or rise by 100, and their response
bytes may double or rise by 1 KiB. A round then runs the same load briefly on each commit. With faults or fixed ports, and with --restart, it starts
a fresh system for each commit and runs the whole scenario. The gate judges the time and the failures of each request, each percentile that a threshold names, the CPU time and memory of
each service, the response time or throughput of all loads together, and the time from each fault to the next write.
Deterministic counts (messages, bytes, fsyncs, frames per operation) are compared exactly.

results/accepted.json lists accepted slowdowns: [{ "benchmark", "ratio", "reason" }]. An entry applies only until it is merged, that is, while the base commit's version of that file lacks it. An entry with a "commit" also applies while HEAD has that commit and the base commit does not. The measured ratio may exceed the listed one by up to 3%; its confidence interval is ignored.
An entry { "benchmark", "unanswered": true, "reason" } lets the gate pass although that route, dependency or figure is undecided. Such an entry never expires, unless it has the name "BASE". That name lets a change pass although the base commit's system is missing or does not start, and applies only until the change is merged.

results/thresholds.json sets how much slower the listed benchmarks may get before the gate fails: [{ "benchmark": "orders/*", "change": "10%" }].

results/renamed.json maps the old names of benchmarks to the new ones: [{ "from": "orders/sum", "to": "orders/total" }]. An entry can also rename a whole suite.

--validate tests the gate itself, and prints how often its verdicts, and those of other statistical rules, were right. It saves every sample
under results/gate-validation/. To count false alarms, it compares identical code on a quiet and on a busy machine. To count missed
regressions, it adds work, allocations or occasional slow calls to half of the benchmarks. With --instructions, it counts the instructions
of ten built-in benchmarks instead, in checkouts that differ in paths, comments and unrelated code. It adds 1% of work in every sixth
comparison, which the gate should detect.

Exit codes: 0 when nothing is slower; 94 when something is slower or a count rose; 95 when HEAD gave wrong results; 96 when it is undecided whether something is slower by more
than 20%, or a route or dependency is undecided; 1 when something cannot be measured; 105 interrupted.

Examples:
  windtunnel gate --base main...
  windtunnel gate --base HEAD~1 --head HEAD --filter raft/ --budget 2m
  windtunnel gate --base origin/main... --prepare 'npm run build' --benchmarks 'packages/*/bench'
  windtunnel gate --base main... --benchmarks off --scenarios steady,closed-loop --window 6s --budget 20m
  windtunnel gate --base main... --command 'go test -run NONE -bench . -benchtime 100ms ./...'
  windtunnel gate --base main... --command 'pytest --benchmark-only --benchmark-json {output}'
  windtunnel gate --base origin/main... --format markdown
  windtunnel gate --base main... --instructions --shard 2/4
  windtunnel gate --validate --gates 20 --budget 2h --filter raft/`,
  async run(invocation) {
    if (flag(invocation, 'validate') && invocation.positionals.length > 0)
      throw new UsageError('--validate measures benchmarks, so it takes no system or scenario: leave out those arguments');
    if (flag(invocation, 'validate')) return runValidation(invocation);
    for (const name of ['gates', 'from'] as const)
      if (text(invocation, name) !== undefined) throw new UsageError(`--${name} requires --validate`);
    const base = text(invocation, 'base');
    if (base === undefined || base === '')
      throw new UsageError('gate needs --base REF, the commit to compare with, such as --base main');
    const reports = await readGateReports(invocation);
    const budgetMs = readBudgetMs(invocation);
    const injection = injectionOf(invocation);
    const instructions = flag(invocation, 'instructions');
    if (instructions && injection !== undefined && injection.kind !== 'work')
      throw new UsageError(
        `--instructions can only --inject work, not ${injection.kind}: write --inject work:20%, or leave out --instructions`,
      );
    if (instructions && flag(invocation, 'cpu-profile'))
      throw new UsageError('--cpu-profile compares times, so it cannot be used with --instructions');
    const growth = readGrowth(invocation);
    const shard = shardOf(invocation);
    const inputs = await readGateInputs(invocation, 'gate starts the system of each commit');
    const { minChange, minChangeMs } = readMinChange(text(invocation, 'min-change'), inputs);
    const subjects = subjectsOf(invocation, inputs);
    using cleanupProgress = createCleanupProgress({ stream: process.stderr, clock: systemClock, colour: false });
    await using loaded = await loadSubjects(invocation, inputs, growth);
    const results = text(invocation, 'results') ?? resultsFolder();
    const progress = gateProgress('gate');
    // The Ctrl-C handler stays installed until the result is written, so that a late Ctrl-C does not lose the result.
    using interruption = catchInterrupts(() => progress.note('interrupted: stopping, and judging what has been measured'));
    await using cleanup = createCleanup();
    let measured: GateOutcome;
    try {
      const options: GateOptions = {
        ...buildGateOptions(invocation, { subjects, loaded, progress, signal: interruption.signal, cleanup }),
        base,
        head: text(invocation, 'head'),
        timed: readTimed(invocation),
        growth,
        countsOnly: flag(invocation, 'counts-only'),
        headEnvironment: canaryEnvironment,
        injection,
        budgetMs,
        strict: flag(invocation, 'strict'),
        minChange,
        minChangeMs,
        acceptedPath: text(invocation, 'accepted') ?? join(process.cwd(), 'results', 'accepted.json'),
        isAcceptedNamed: text(invocation, 'accepted') !== undefined,
        shareSuites: choice(invocation, 'suites', ['own', 'head'], 'own') === 'head',
        profile: flag(invocation, 'cpu-profile'),
        instructions,
        all: flag(invocation, 'all'),
        shard,
      };
      measured = await runGate(options, cleanup);
    } catch (error) {
      // Without the two commits, an interrupted gate has no result to save.
      if (interruption.signal.aborted) return EXIT.interrupted;
      throw error;
    } finally {
      progress.end();
    }
    const code = await saveAndReport(measured, results, reports);
    printCoverage(loaded.loadedInputs, code);
    cleanupProgress.begin();
    return code;
  },
};

function readTimed(invocation: GateInvocation): string[] | undefined {
  const ids = list(invocation, 'timed').flatMap((each) => each.split(','));
  return ids.length === 0 ? undefined : ids.map((id) => id.trim());
}

/**
 * Parses --shard, such as '2/4'.
 * @throws UsageError
 */
function shardOf(invocation: GateInvocation): Shard | undefined {
  const value = text(invocation, 'shard');
  if (value === undefined) return undefined;
  const [, index = 0, of = 0] = /^(\d{1,4})\/(\d{1,4})$/.exec(value)?.map(Number) ?? [];
  if (index < 1 || index > of)
    throw new UsageError(`--shard takes I/N such as 2/4, with I from 1 to N and N up to 9999, not '${value}'`);
  return { index, of };
}

/**
 * Parses --inject, such as '20%' or 'tail:1%'.
 * @throws UsageError
 */
function injectionOf(invocation: GateInvocation): Injection | undefined {
  const value = text(invocation, 'inject');
  if (value === undefined) return undefined;
  const [, kindText = 'work', percent = ''] = /^(?:([a-z]+):)?(\d+(?:\.\d+)?)%$/.exec(value) ?? [];
  const kind = INJECTION_KINDS.find((known) => known === kindText);
  const share = Number(percent) / 100;
  if (kind === undefined || percent === '' || share <= 0 || share > 1)
    throw new UsageError(
      `--inject takes a share such as 20% or KIND:20% (KIND is one of ${INJECTION_KINDS.join(', ')}), not '${value}'`,
    );
  return { kind, share };
}
