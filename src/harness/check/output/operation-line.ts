// Formats one operation as a line of text: when, who, what.

import { formatDuration } from '../../../runtime/duration.ts';
import type { Operation } from '../operation.ts';

/** Shows when an operation ran. Without times, shows the positions of its events. */
export function spanOf({ calledNs, returnedNs, calledAt, returnedAt }: Operation): string {
  const timed = !Number.isNaN(calledNs);
  const begin = timed ? instant(calledNs) : `event ${calledAt}`;
  if (!Number.isFinite(returnedAt)) return `${begin} .. ?`;
  return `${begin} .. ${timed ? instant(returnedNs) : `event ${returnedAt}`}`;
}

/** Formats a time with millisecond precision even late in a run, because readers want to see which operation was first. */
function instant(ns: number): string {
  return ns < 1e9 ? formatDuration(ns / 1e6) : `${(ns / 1e9).toFixed(3)}s`;
}

/** Formats an operation with its times, process and outcome. `text` is the model's description of it. */
export function lineOf(operation: Operation, text: string): string {
  const { index, process, node, outcome, error } = operation;
  const where = node === undefined ? '' : ` on ${node}`;
  const reason = error === undefined ? '' : ` (${error})`;
  const ended = outcome === 'ok' ? '' : `, ${outcome}${reason}`;
  return `event ${index}, ${spanOf(operation)}, process ${process}${where}: ${text}${ended}`;
}
