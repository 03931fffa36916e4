// `windtunnel check HISTORY`: checks whether a recorded history is linearizable or serializable,
// and whether acknowledged writes survived.

import { existsSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, dirname } from 'node:path';
import { parseDuration } from '../../runtime/duration.ts';
import { systemClock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { memoryRelief } from '../../runtime/relieve-memory.ts';
import type { AskedOfFile } from '../../harness/check/check-file.ts';
import type { Judgement } from '../../harness/check/judge.ts';
import { judge } from '../../harness/check/judge.ts';
import { judgeFiles } from '../../harness/check/judge-files.ts';
import { helpWith } from '../../harness/check/linearizability/shares.ts';
import { violationPage } from '../../harness/check/output/violation-page.ts';
import { HISTORY_MODELS, MODELS } from '../../harness/history/event.ts';
import { findHistories } from '../../harness/history/find.ts';
import { parseJson } from '../../harness/history/json.ts';
import { CONSISTENCIES, CONSISTENCY_NAMES, consistencyNamed } from '../../harness/history/promises.ts';
import { STANDARD_INPUT } from '../../harness/history/source.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import type { CheckedHistory } from '../../harness/result/documents/checked-history.ts';
import { choice, type CommandDefinition, flag, type Invocation, type OptionSpecs, text } from '../command.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';
import { attempt } from '../../runtime/attempt.ts';

const DEFAULT_TIME_LIMIT = '5m';
const NAMES = Math.max(...HISTORY_MODELS.map((model) => model.length)) + 2;

const OPTIONS = {
  model: {
    short: 'm',
    placeholder: 'MODEL',
    description: 'the data type that the operations use; see the models below',
    defaultText: 'what the file says, or the shape of its values',
  },
  'consistency-model': {
    placeholder: 'NAME',
    description: `what the history has to satisfy: ${CONSISTENCIES.join(', ')}`,
    defaultText: 'what the file says, or the strongest',
  },
  initial: {
    placeholder: 'VALUE',
    description: 'initial value of the object, as JSON',
    defaultText: 'nothing; 0 where only that fits',
  },
  nil: {
    placeholder: 'absent|unknown',
    description: 'whether a read that returned nil found no value, or has an unknown result',
    defaultText: 'absent; a history of another tool is undecided if only that makes it violated',
  },
  'time-limit': {
    placeholder: 'D',
    description: 'give up, with the verdict undecided, after this long for one file',
    defaultText: DEFAULT_TIME_LIMIT,
  },
  json: { description: 'print JSON, one object per file' },
  html: { placeholder: 'FILE', description: 'draw the violations on one page' },
} satisfies OptionSpecs;

type CheckInvocation = Invocation<typeof OPTIONS>;

export const check: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `HISTORY is a file, a folder such as Jepsen's store/, 'latest' for the newest result, or - for standard input; each may be compressed with gzip. Supported formats are
Windtunnel's own format (results/*/*/history-*.jsonl), Jepsen's history.edn and its logs, and operations as JSON.
docs/reference/histories.md describes them, and how to write one.

Models, and their functions:
${HISTORY_MODELS.map((model) => `  ${model.padEnd(NAMES)}${MODELS[model]}`).join('\n')}

The schema of the JSON is results/check.schema.json.
Exit codes: 0 all valid, 95 one is violated, 96 one is undecided, 1 one could not be read.`,
  async run(invocation) {
    if (invocation.positionals.length === 0)
      throw new UsageError('check takes at least one history file, or - for standard input');
    const options = optionsOf(invocation);
    const paths = (await Promise.all(invocation.positionals.map(historiesOf))).flat();
    const html = text(invocation, 'html');
    // Write the file now, so that a bad path fails before the check, which may take minutes.
    if (html !== undefined) write(html, '');
    using interruption = catchInterrupts(() => process.stderr.write('interrupted\n'));
    const reports: CheckedHistory[] = [];
    try {
      for await (const { report, text: lines } of judgements(paths, options, interruption.signal)) {
        reports.push(report);
        if (flag(invocation, 'json')) process.stdout.write(`${JSON.stringify(report)}\n`);
        else (report.verdict === 'refused' ? process.stderr : process.stdout).write(lines);
      }
    } catch (error) {
      if (interruption.signal.aborted) return EXIT.interrupted;
      throw error;
    }
    if (html !== undefined) write(html, violationPage(reports));
    return exitOf(reports);
  },
};

function write(path: string, content: string): void {
  try {
    writeFileSync(path, content);
  } catch (error) {
    throw new UsageError(
      `cannot write ${path}: ${errorMessage(error)}. Give --html a file in a folder that exists and that you may write to`,
    );
  }
}

function optionsOf(invocation: CheckInvocation): AskedOfFile {
  const model = choice(invocation, 'model', ['', ...HISTORY_MODELS], '');
  const timeLimitMs = parseDuration(text(invocation, 'time-limit') ?? DEFAULT_TIME_LIMIT);
  if (timeLimitMs <= 0) throw new UsageError('--time-limit must be above 0');
  const initial = text(invocation, 'initial');
  const consistency = choice(invocation, 'consistency-model', ['', ...CONSISTENCY_NAMES], '');
  const nil = choice(invocation, 'nil', ['', 'absent', 'unknown'], '');
  return {
    ...(model !== '' && { model }),
    ...(consistency !== '' && { consistency: consistencyNamed(consistency) }),
    ...(initial !== undefined && { initial: valueOf(initial) }),
    ...(nil !== '' && { nil }),
    timeLimitMs,
  };
}

/** Parses a value as JSON. Invalid JSON is taken as a string, so that users need not quote twice. */
function valueOf(written: string): unknown {
  if (written === 'nil') return null;
  const value = attempt(() => parseJson(written));
  return value === undefined ? written : value;
}

async function historiesOf(word: string): Promise<string[]> {
  let path = word;
  if (basename(word) === 'latest' && !existsSync(word)) {
    const { findRun } = await import('../../harness/result/storage/find.ts');
    path = shortPath(dirname(await findRun(word, resultsFolder(), { clock: systemClock })));
  }
  // Skip run.json, which every result folder has, including folders without histories.
  const found = findHistories(path).filter((file) => file === path || basename(file) !== 'run.json');
  if (found.length > 0) return found;
  throw new UsageError(
    `no history in ${path}: it has no history.edn, history.txt, history-*.jsonl or other EDN or JSON file. Name the file of recorded operations, or the result of a scenario that checks correctness`,
  );
}

/** Yields verdicts in file order. Checks several files in parallel, or shows progress if there is only one file. */
async function* judgements(paths: readonly string[], options: AskedOfFile, signal: AbortSignal): AsyncGenerator<Judgement> {
  const isShared = paths.length > 1 && !paths.includes(STANDARD_INPUT);
  if (isShared) {
    yield* judgeFiles(paths, options, availableParallelism(), signal);
    return;
  }
  const relieve = memoryRelief();
  for (const path of paths) {
    const progress = progressOf(path);
    const judgement = await judge(path, {
      ...options,
      help: helpWith(path, availableParallelism()),
      signal,
      onRead: (operations) => {
        relieve();
        progress.show(`${operations.toLocaleString('en-US')} operations read`);
      },
      onProgress: ({ partitionsDone, partitions, steps }) => {
        relieve();
        progress.show(`${partitionsDone} of ${partitions} keys, ${steps.toLocaleString('en-US')} steps`);
      },
    });
    progress.clear();
    yield judgement;
  }
}

/** Returns the exit code of the worst verdict. */
export function exitOf(reports: readonly CheckedHistory[]): number {
  const has = (verdict: CheckedHistory['verdict']) => reports.some((report) => report.verdict === verdict);
  if (has('violated')) return EXIT.violated;
  if (has('unknown')) return EXIT.invalid;
  return has('refused') ? EXIT.error : EXIT.passed;
}

/** Interval between progress lines when stderr is not a terminal. */
const QUIET_MS = 10_000;

function progressOf(path: string): { show(progress: string): void; clear(): void } {
  let shownAt = systemClock.now();
  return {
    show(progress) {
      if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${path}: ${progress}`);
      else if (systemClock.now() - shownAt >= QUIET_MS) {
        shownAt = systemClock.now();
        process.stderr.write(`${path}: ${progress}\n`);
      }
    },
    clear() {
      if (process.stderr.isTTY) process.stderr.write('\r\u001b[K');
    },
  };
}
