// `windtunnel bisect GOOD..BAD`: finds the commit that made a benchmark or a service slower.

import { runBisect } from '../../harness/gate/bisect/bisect.ts';
import { parseRange, resolveRange } from '../../harness/gate/trees/commit-range.ts';
import { describeComparison, renderBisect } from '../../harness/report/text/gate/bisect-text.ts';
import type { Bisect } from '../../harness/result/documents/bisect.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { systemClock } from '../../runtime/clock.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { wantsColour, widthOf } from '../../runtime/terminal.ts';
import { choice, type CommandDefinition, flag, type OptionSpecs, text } from '../command.ts';
import { buildGateOptions } from '../gate/build-options.ts';
import { GATE_OPTIONS, SUBJECT_OPTIONS } from '../gate/gate-options.ts';
import { gateProgress } from '../gate/gate-progress.ts';
import { loadSubjects } from '../gate/load-subjects.ts';
import { readMinChange } from '../gate/min-change.ts';
import { readBudgetMs } from '../gate/read-budget.ts';
import { readGateInputs, subjectsOf } from '../gate/read-subjects.ts';
import { EVERYDAY_INPUTS, INPUT_NOTE } from '../inputs/input-options.ts';

const OPTIONS = {
  figure: {
    placeholder: 'PATTERN',
    description: "follow the figure whose id contains it: 'GET /orders p50'",
    defaultText: 'the one that got worse; a count before a time',
  },
  ...SUBJECT_OPTIONS,
  suites: {
    placeholder: 'own|head',
    description: "'own': each commit runs its own benchmark files, if GOOD has them; 'head': all run those of the working tree",
    defaultText: 'own',
  },
  'counts-only': GATE_OPTIONS['counts-only'],
  'min-change': {
    ...GATE_OPTIONS['min-change'],
    description: 'follow only a figure that got worse by this much between GOOD and BAD: a share (20%), or a duration (5ms)',
  },
  budget: {
    placeholder: 'DURATION',
    description: 'time limit for measuring one pair of commits, without the set-up',
    defaultText: 'as long as the measurements need, at least 10m',
  },
  seed: GATE_OPTIONS.seed,
  // --json is the body of a request in other commands.
  json: { description: 'print the result as JSON; `commit` has the id of the commit. Send a JSON body with --data and --header' },
} satisfies OptionSpecs;

export const bisect: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  everyday: [...EVERYDAY_INPUTS, 'figure', 'filter', 'benchmarks', 'prepare', 'command', 'scenarios', 'counts-only', 'json'],
  notes: `${INPUT_NOTE}

Compares GOOD and BAD as the gate does, and then searches for the commit that made one figure worse. A commit is named only if it is
worse than its parent. Otherwise the result is the range that remains. Your checkout stays as it is.

Exit codes: 0 a commit was found; 96 BAD is not worse than GOOD, or no single commit was confirmed; 105 interrupted.

Examples:
  windtunnel bisect v1.0..main
  windtunnel bisect HEAD~50..HEAD --filter orders/total --prepare 'npm run build' --json
  windtunnel bisect v1.0..main compose.yaml --script load.js
  windtunnel bisect v1.0..main --command 'go test -bench Parse -run NONE'`,
  async run(given) {
    const [rangeText, ...positionals] = given.positionals;
    if (rangeText === undefined)
      throw new UsageError('bisect needs GOOD..BAD, a fast commit and a later slow one, such as v1.0..main');
    const refs = parseRange(rangeText, 'bisect');
    const invocation = {
      ...given,
      positionals,
      options: { ...given.options, json: undefined },
      typed: (given.typed ?? []).filter(({ name }) => name !== 'json'),
    };
    const budgetMs = readBudgetMs(given);
    const shareSuites = choice(given, 'suites', ['own', 'head'], 'own') === 'head';
    const inputs = await readGateInputs(invocation, 'bisect starts the system of each commit');
    const minChange = readMinChange(text(given, 'min-change'), inputs);
    const subjects = subjectsOf(invocation, inputs);
    const range = await resolveRange(process.cwd(), refs, systemClock);
    await using loaded = await loadSubjects(invocation, inputs);
    const progress = gateProgress('bisect');
    using interruption = catchInterrupts(() => progress.note('interrupted: stopping, and removing the temporary copies'));
    await using cleanup = createCleanup();
    let result: Bisect;
    try {
      result = await runBisect({
        ...buildGateOptions(invocation, { subjects, loaded, progress, signal: interruption.signal, cleanup }),
        ...minChange,
        range,
        figure: text(given, 'figure'),
        countsOnly: flag(given, 'counts-only'),
        budgetMs,
        shareSuites,
        onComparison: (comparison) => progress.note(describeComparison(comparison)),
      });
    } finally {
      progress.end();
    }
    const screen = { colour: wantsColour(process.stdout), width: widthOf(process.stdout) };
    process.stdout.write(flag(given, 'json') ? `${JSON.stringify(result, null, 2)}\n` : renderBisect(result, screen));
    return result.exit.code;
  },
};
