// Prints a run on standard output and standard error. The command line and the child process of `run()` print the same text.

import { systemClock } from '../../../runtime/clock.ts';
import { wasNotePrinted } from '../../../runtime/printed-notes.ts';
import { isSameOutput, wantsColour } from '../../../runtime/terminal.ts';
import { warnOnStandardError } from '../../../telemetry/otel-variables.ts';
import { screen } from '../../report/formats/screen.ts';
import { text } from '../../report/formats/text.ts';
import { createProgress } from '../../report/text/progress.ts';
import type { Phase, Run } from '../../result/schema.ts';
import type { JobSettings } from '../../k6/job-settings.ts';
import type { ProgressDisplay, RunDisplay } from './display.ts';
import { makeReport } from './make-report.ts';

/** Labels of the phases that the progress line shows. During a fault, the line shows the fault's name. */
const PHASE_WORDS: Partial<Record<Phase, string>> = { warmup: 'warm-up', recovery: 'recovery' };

export interface TerminalOptions {
  /** Prints every step and the whole summary. Default: one screen. */
  readonly isVerbose?: boolean | undefined;
  /** Prints no progress. Default false. */
  readonly isQuiet?: boolean | undefined;
  /** 'full' prints the whole summary, and 'disabled' only the reasons of a failure. */
  readonly summaryMode?: JobSettings['summaryMode'] | undefined;
}

export function createTerminalDisplay({ isVerbose = false, isQuiet = false, summaryMode }: TerminalOptions = {}): RunDisplay {
  return {
    openProgress: () => ({
      ...openProgress(isVerbose),
      ...(isQuiet && { step() {}, beginLoad() {}, updateLoad() {} }),
    }),
    async summarise(run, paths, asked, stream) {
      if (summaryMode === 'disabled' && asked === undefined)
        return run.exit.reasons.forEach((reason) => warnOnStandardError(reason));
      const report = asked ?? { reporter: isVerbose || summaryMode === 'full' ? text : screen };
      const followsNotes = report.reporter === screen && isSameOutput(process[stream].fd, process.stderr.fd);
      await makeReport(report, followsNotes ? omitPrintedNotes(run) : run, paths, process[stream]);
    },
    printLine: (line, stream) => void process[stream].write(`${line}\n`),
    warn: warnOnStandardError,
  };
}

function omitPrintedNotes(run: Run): Run {
  const scenarios = run.scenarios.map((each) => ({ ...each, notes: each.notes?.filter((note) => !wasNotePrinted(note)) }));
  return { ...run, scenarios };
}

function openProgress(isVerbose: boolean): ProgressDisplay {
  const stream = process.stderr;
  const progress = createProgress({ stream, clock: systemClock, colour: wantsColour(stream), isVerbose });
  return {
    note: (line) => progress.note(line),
    step: (step, share) => progress.step(step, share),
    beginLoad: ({ name, totalDurationMs }) => progress.begin(name, totalDurationMs),
    updateLoad: ({ elapsedMs, phase, fault, snapshot, awaited }) =>
      progress.update({
        elapsedMs,
        second: snapshot.second,
        failed: snapshot.failed,
        dropped: isVerbose || snapshot.dropped > 0 ? snapshot.dropped : undefined,
        phase: isVerbose ? phase : PHASE_WORDS[phase],
        ...(fault !== undefined && { fault }),
        awaited,
      }),
    end: () => progress.end(),
  };
}
