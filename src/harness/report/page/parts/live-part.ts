// Shows the status banner of the live page, during a run and just after it.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { Phase } from '../../../result/schema.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';

export interface RunningState {
  readonly kind: 'running';
  /** Current activity, such as 'leader-crash: checking the history'. */
  readonly step: string;
  /** Progress of the run's last scenario. Only while its load runs. */
  readonly load?: {
    readonly elapsedMs: number;
    readonly totalMs: number;
    readonly phase: Phase;
    readonly fault?: string;
  };
  /** Whether the last scenario is still running. */
  readonly isUnderWay: boolean;
}

export interface OverState {
  readonly kind: 'over';
  /** Path of the written page. Undefined if writing failed. */
  readonly page: string | undefined;
}

export type LiveState = RunningState | OverState;

export function runningBoard({ step, load }: RunningState): Markup {
  const happening =
    load === undefined ? step : `${step}, phase ${load.phase}${load.fault === undefined ? '' : ` (${load.fault})`}`;
  // Keep the progress outside the element with `role="status"`, so that screen readers do not announce it every second.
  return markup`<div class="outcome running"><p><strong><span class="seal" aria-hidden="true">●</span> running</strong> <span role="status">${happening}</span></p>
${load !== undefined && progressOf(load)}</div>`;
}

function progressOf({ elapsedMs, totalMs }: NonNullable<RunningState['load']>): Markup {
  const words = `${formatDuration(elapsedMs)} of ${formatDuration(totalMs)}`;
  return markup`<p><progress max="${totalMs}" value="${Math.min(totalMs, Math.round(elapsedMs))}" aria-label="Time since the start of the scenario"></progress> <span class="note">${words}</span></p>`;
}

export function overNote({ page }: OverState): Part {
  const where = page === undefined ? 'Its page could not be written.' : markup`Its page is saved as <code>${page}</code>.`;
  return markup`<div class="over" role="alert"><p><strong>The run is over</strong> and this address no longer works. ${where}</p></div>`;
}
