// `windtunnel gate --validate --instructions`: measures how often instruction counts give the right verdict, or judges counts
// that were recorded earlier.

import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemClock } from '../../runtime/clock.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { freshSeed } from '../../runtime/random.ts';
import { judgeInstructions } from '../../harness/compare/figures/instructions.ts';
import { CORPUS_NAMES, validateInstructions } from '../../harness/gate/validation/instructions-validation.ts';
import { renderCountingTries } from '../../harness/report/text/gate/instructions-validation-text.ts';
import { plainDeep } from '../../harness/report/text/layout/text.ts';
import { readChecked } from '../../harness/result/storage/checked-json.ts';
import { resultId } from '../../harness/result/storage/files.ts';
import {
  type InstructionsValidation,
  instructionsValidationSchema,
} from '../../harness/result/documents/instructions-validation.ts';
import { writeWhole } from '../../harness/result/storage/whole-file.ts';
import { text, wholeNumber } from '../command.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';
import { DEFAULT_TURNS, type GateInvocation } from './gate-options.ts';
import { layOutRecords } from '../../harness/result/storage/layout.ts';

export async function runInstructionsValidation(invocation: GateInvocation): Promise<number> {
  const from = text(invocation, 'from');
  if (from !== undefined) {
    print(await readChecked(from, instructionsValidationSchema, 'recorded validation of counting'));
    return EXIT.passed;
  }
  const filter = text(invocation, 'filter') ?? '';
  const names = CORPUS_NAMES.filter((name) => name.includes(filter));
  if (names.length === 0)
    throw new UsageError(`no benchmark that --validate uses has '${filter}' in its name; choose from ${CORPUS_NAMES.join(', ')}`);
  const note = (line: string) => process.stderr.write(`${line}\n`);
  using interruption = catchInterrupts(() => note('interrupted: stopping, and keeping the comparisons that have finished'));
  const folder = join(text(invocation, 'results') ?? resultsFolder(), 'instructions-validation');
  const pathOf = ({ startedAt, environment }: InstructionsValidation) =>
    join(folder, `${resultId(Date.parse(startedAt), environment.git)}.json`);
  const budget = text(invocation, 'budget');
  const over = new AbortController();
  await using cleanup = new AsyncDisposableStack();
  if (budget !== undefined) cleanup.defer(systemClock.schedule(parseDuration(budget), () => over.abort()));
  const validation = await validateInstructions({
    names,
    turns: wholeNumber(invocation, 'gates', 1, 10_000) ?? DEFAULT_TURNS,
    seed: wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
    clock: systemClock,
    signal: AbortSignal.any([interruption.signal, over.signal]),
    onTry: async (soFar, planned) => {
      note(`try ${soFar.tries.length} of ${planned}`);
      await mkdir(dirname(pathOf(soFar)), { recursive: true });
      await writeWhole(pathOf(soFar), (file) => file.writeFile(layOutRecords(soFar, 'tries')));
    },
  });
  if (validation.tries.length === 0)
    note(
      'no comparison finished, so there is nothing to report: run --validate again with a longer --budget, or a narrower --filter',
    );
  else {
    print(validation);
    process.stdout.write(`\n${shortPath(pathOf(validation))}\n`);
  }
  if (interruption.signal.aborted) return EXIT.interrupted;
  return validation.tries.length > 0 ? EXIT.passed : EXIT.invalid;
}

function print({ tries }: InstructionsValidation): void {
  process.stdout.write(
    renderCountingTries(plainDeep(tries).map((each) => ({ ...each, ...judgeInstructions(each.base, each.head) }))),
  );
}
