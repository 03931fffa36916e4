// `windtunnel gate --validate`: measures how often the gate is right, or judges a recorded
// validation.

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '../../runtime/clock.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { freshSeed } from '../../runtime/random.ts';
import { RULE, summariseValidation } from '../../harness/compare/rounds/gate-validation.ts';
import { readValidations, validateGate } from '../../harness/gate/validation/validation.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { renderValidation } from '../../harness/report/text/gate/validation-text.ts';
import { git } from '../../harness/result/environment.ts';
import { resultId } from '../../harness/result/storage/files.ts';
import { writeWhole } from '../../harness/result/storage/whole-file.ts';
import { firstGiven, flag, text, wholeNumber } from '../command.ts';
import { runInstructionsValidation } from './instructions-validation.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { DEFAULT_GATES, type GateInvocation } from './gate-options.ts';
import { layOutRecords } from '../../harness/result/storage/layout.ts';

export async function runValidation(invocation: GateInvocation): Promise<number> {
  const from = text(invocation, 'from');
  const stray = from === undefined ? firstGiven(invocation, ['base', 'head', 'inject', 'shard']) : undefined;
  if (stray !== undefined)
    throw new UsageError(`--validate measures HEAD against itself: it takes no --${stray}. Leave out --${stray}`);
  if (flag(invocation, 'instructions')) return runInstructionsValidation(invocation);
  if (from !== undefined) {
    const recorded = await readValidations(from);
    if (!isDeepStrictEqual(recorded.rule, RULE))
      process.stderr.write(
        `windtunnel: ${from} was recorded by a version of the gate with other rules; it is judged by the current rules\n`,
      );
    process.stdout.write(renderValidation(summariseValidation(recorded)));
    return EXIT.passed;
  }
  const note = (line: string) => process.stderr.write(`${line}\n`);
  using interruption = catchInterrupts(() => note('interrupted: stopping, and keeping the comparisons that have finished'));
  const folder = join(text(invocation, 'results') ?? resultsFolder(), 'gate-validation');
  await mkdir(folder, { recursive: true });
  const commit = (await git(process.cwd(), systemClock, 'rev-parse', 'HEAD')) ?? '';
  const path = join(folder, `${resultId(systemClock.wallTime(), { commit, dirty: false })}.json`);
  const validation = await validateGate({
    checkout: process.cwd(),
    filter: text(invocation, 'filter'),
    gates: wholeNumber(invocation, 'gates', 1, 10_000) ?? DEFAULT_GATES,
    budgetMs: parseDuration(text(invocation, 'budget') ?? '10m'),
    seed: wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
    clock: systemClock,
    signal: interruption.signal,
    onStep: note,
    onGate: (soFar) => writeWhole(path, (file) => file.writeFile(layOutRecords(soFar, 'gates'))),
  });
  process.stdout.write(`${renderValidation(summariseValidation(validation))}\n${shortPath(path)}\n`);
  if (interruption.signal.aborted) return EXIT.interrupted;
  if (validation.gates.length > 0) return EXIT.passed;
  note('no comparison finished in time, so the gate could not be validated: give it a longer --budget, or a narrower --filter');
  return EXIT.invalid;
}
