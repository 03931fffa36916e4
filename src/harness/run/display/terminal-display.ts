// Prints a run on standard output and standard error. The command line and the child process of `run()` print the same text.

import { systemClock } from '../../../runtime/clock.ts';
import { wantsColour, widthOf } from '../../../runtime/terminal.ts';
import { warnOnStandardError } from '../../../telemetry/otel-variables.ts';
import { screen } from '../../report/formats/screen.ts';
import { text } from '../../report/formats/text.ts';
import { GAP } from '../../report/text/layout/block.ts';
import { surveyTable } from '../../report/text/blocks/survey.ts';
import { renderForTerminal } from '../../report/text/layout/terminal-renderer.ts';
import { createProgress } from '../../report/text/progress.ts';
import type { Phase } from '../../result/schema.ts';
import type { JobSettings } from '../../k6/job-settings.ts';
import type { ProgressDisplay, RunDisplay } from './display.ts';
import { makeReport } from './make-report.ts';

/** Labels of the phases that the progress line shows. During a fault, the line shows the fault's name. */
const PHASE_WORDS: Partial<Record<Phase, string>> = { warmup: 'warm-up', recovery: 'recovery' };

/** The survey's table is only a preview. The summary has its figures again, beside the times under load. */
const MAX_SURVEY_LINES = 14;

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
      ...(isQuiet && { step() {}, showSurvey() {}, beginLoad() {}, updateLoad() {} }),
    }),
    async summarise(run, paths, asked, stream) {
      if (summaryMode === 'disabled' && asked === undefined)
        return run.exit.reasons.forEach((reason) => warnOnStandardError(reason));
      await makeReport(asked ?? { reporter: isVerbose || summaryMode === 'full' ? text : screen }, run, paths, process[stream]);
    },
    printLine: (line, stream) => void process[stream].write(`${line}\n`),
    warn: warnOnStandardError,
  };
}

function openProgress(isVerbose: boolean): ProgressDisplay {
  const stream = process.stderr;
  const progress = createProgress({ stream, clock: systemClock, colour: wantsColour(stream), isVerbose });
  return {
    note: (line) => progress.note(line),
    step: (step, share) => progress.step(step, share),
    showSurvey(survey) {
      progress.end();
      const options = { width: widthOf(stream), colour: wantsColour(stream) };
      const blocks = [GAP, surveyTable(survey)];
      stream.write(`${renderForTerminal(blocks, options, isVerbose ? Infinity : MAX_SURVEY_LINES)}\n`);
    },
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
