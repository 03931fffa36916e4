// Runs one try of a hunt: writes its scenario file, runs the file, and keeps the try's folder if the try has a finding.

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { raisedTimeoutMs } from '../../../runtime/step-timeout.ts';
import { listPrintedNotes, runScenarioFile } from '../../run/run-file.ts';
import type { Member } from '../../systems/running-system.ts';
import { brokenOutcome, type Outcome, outcomeOf } from './outcome.ts';
import type { Plan } from './plan.ts';

export interface PlayerOptions {
  /** The hunt's folder. A try that fails leaves a folder in it. */
  readonly folder: string;
  readonly members: readonly Member[];
  /** Returns the text of a plan's scenario, for a file at this path. */
  readonly sourceOf: (plan: Plan, file: string) => string;
  /** Gets the notes that a try prints about its system, such as the outside servers that it uses. */
  readonly onNote?: (note: string) => void;
  readonly clock: Clock;
  /** When aborted, the try ends as on Ctrl-C. */
  readonly signal: AbortSignal;
}

const TRY_FILE = 'try.scenario.ts';
/** A try counts as hung if it exceeds the duration of its load by this much. The limit leaves time to build images. */
const MAX_OVERRUN_MS = 10 * 60_000;

export async function play(plan: Plan, number: number, options: PlayerOptions): Promise<Outcome> {
  const { members, clock, signal } = options;
  const name = `try-${number}`;
  const folder = join(options.folder, name);
  const file = join(folder, TRY_FILE);
  await mkdir(folder);
  await writeFile(file, options.sourceOf(plan, file));
  const overrunMs = raisedTimeoutMs(MAX_OVERRUN_MS);
  const timeoutMs = plan.durationMs + overrunMs;
  const run = await runScenarioFile(file, { seed: plan.seed, folder, timeoutMs, clock, signal });
  for (const note of listPrintedNotes(run)) options.onNote?.(note);
  const outcome = run.problem === undefined ? outcomeOf(run.result, members) : brokenOutcome(run.problem);
  if (outcome.findings.length > 0) return { ...outcome, folder: name };
  await discardFolder(folder);
  const hung = `it was stopped, because it took ${formatDuration(overrunMs)} longer than its load (--step-timeout raises the limit)`;
  return run.timedOut ? { ...outcome, doubts: [hung, ...outcome.doubts], undecided: 'other' } : outcome;
}
