// Shows the progress of a command that runs on the gate's engine.

import type { GateProgress } from '../../harness/compare/rounds/play-rounds.ts';
import { createProgress } from '../../harness/report/text/progress.ts';
import { every, systemClock } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { wantsColour } from '../../runtime/terminal.ts';

/** Time between updates of the progress display. */
const TICK_MS = 1_000;

export interface ProgressDisplay {
  readonly note: (line: string) => void;
  readonly update: (progress: GateProgress) => void;
  readonly end: () => void;
}

/**
 * Creates the progress display. On a terminal it redraws one line. In a log it writes the first step at once, and then at most
 * one new step every ten seconds.
 */
export function gateProgress(command: string): ProgressDisplay {
  const stream = process.stderr;
  const progress = createProgress({ stream, clock: systemClock, colour: wantsColour(stream) });
  const startMs = systemClock.now();
  let phase: string | undefined;
  const show = () => progress.update({ elapsedMs: systemClock.now() - startMs, phase });
  const stopTicking = every(systemClock, TICK_MS, show);
  progress.begin(command, 0);
  return {
    note: (line: string) => progress.note(line),
    end() {
      stopTicking();
      progress.end();
    },
    update: ({ step, remainingMs }: GateProgress) => {
      if (phase === undefined && !stream.isTTY) progress.note(`${command}  ${step}`);
      phase = remainingMs === undefined ? step : `${step}, ${formatDuration(remainingMs)} of the budget left`;
      show();
    },
  };
}
