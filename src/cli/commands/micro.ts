// `windtunnel micro [PATTERN]`: runs only the microbenchmarks.

import { parseDuration } from '../../runtime/duration.ts';
import { requireValgrind } from '../../harness/benchmarks/micro/instructions/count.ts';
import { type CommandDefinition, flag, type OptionSpecs, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { BENCHMARKS_OPTION, patternsOf, OUTPUT_OPTIONS, outputsOf } from '../options/measure-options.ts';
import { STEP_TIMEOUT_OPTION } from '../options/step-timeout.ts';

const TIME = '1s';

const OPTIONS = {
  time: {
    short: 't',
    placeholder: 'D',
    description: 'how long each benchmark is measured; from 150ms on, it is warmed up first, and three repeats share the time',
    defaultText: TIME,
  },
  benchmarks: BENCHMARKS_OPTION,
  instructions: { description: 'also count the instructions of synchronous benchmarks with valgrind, for compare and history' },
  'step-timeout': STEP_TIMEOUT_OPTION,
  ...OUTPUT_OPTIONS,
} satisfies OptionSpecs;

export const micro: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `PATTERN selects the benchmarks whose 'suite/name' contains it. The command searches the current project for files that export a suite, and
files that use vitest's bench(), tinybench, mitata or Benchmark.js.

Examples:
  windtunnel micro
  windtunnel micro raft/
  windtunnel micro breaker --time 3s
  windtunnel micro --benchmarks 'packages/*/bench'`,
  async run(invocation) {
    const [filter, ...more] = invocation.positionals;
    if (more.length > 0) throw new UsageError(`micro takes one pattern, not '${invocation.positionals.join(' ')}'`);
    const timeBudgetMs = parseDuration(text(invocation, 'time') ?? TIME);
    if (timeBudgetMs <= 0) throw new UsageError('--time must be above 0');
    const instructions = flag(invocation, 'instructions');
    if (instructions) await requireValgrind();
    const { measure } = await import('../measure.ts');
    return measure(invocation, {
      seed: 0,
      scenarios: [],
      instructions,
      micro: { timeBudgetMs, patterns: patternsOf(invocation), ...(filter !== undefined && { filter }) },
      ...outputsOf(invocation),
    });
  },
};
