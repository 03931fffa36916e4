// Runs one variant of the scenario in a process of its own, on a fresh system.

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { raisedTimeoutMs } from '../../../runtime/step-timeout.ts';
import { listedMachineTimes } from '../../observe/resources/listed-usage.ts';
import { isForeign } from '../../observe/traces/span-names.ts';
import { readTraces } from '../../observe/traces/trace-file.ts';
import type { RowLink } from '../../result/documents/resilience.ts';
import { readChecked } from '../../result/storage/checked-json.ts';
import { storedDetailsSchema } from '../../result/storage/migrations/resilience.ts';
import { type Details, DETAILS_FILE } from '../../result/documents/details.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import type { ChildOutcome } from '../../run/child-run.ts';
import { listPrintedNotes, runScenarioFile } from '../../run/run-file.ts';
import type { Variant } from '../../scenario/scenario.ts';
import { variantSource } from '../variant-source.ts';
import { findLongCalls, type LongCall } from './long-calls.ts';

interface Noted {
  /** The run's notes on choices that may surprise the user. */
  readonly notes?: readonly string[];
  /** Time that the run took besides its load and its survey, mostly to start and stop the system. */
  readonly overheadMs?: number;
  /** CPU time of the whole machine during the run. */
  readonly cpuMs?: number;
  /** Pages of the stack that show the run. */
  readonly links?: readonly RowLink[];
}

export interface Played extends Noted {
  readonly result: ScenarioResult;
  readonly details: Details;
  /** Whether a kept trace has a span of the system. */
  readonly hasSpans?: boolean;
  /** The calls that took at least half of the timeout, according to the kept traces. */
  readonly longCalls?: readonly LongCall[];
}

/** `problem` says why the run gave nothing to judge. `hasReport` says whether it left a result nevertheless. */
export type PlayOutcome = Played | (Noted & { readonly problem: string; readonly hasReport: boolean });

export function hasReport(played: PlayOutcome): boolean {
  return !('problem' in played) || played.hasReport;
}

export interface PlayOptions {
  /** A new folder for the run. */
  readonly folder: string;
  readonly durationMs: number;
  readonly seed: number;
  readonly timeoutMs: number;
  readonly keepsTraces: boolean;
  /** Returns the links to a run's dashboards. */
  readonly linksTo: (run: Run) => readonly RowLink[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** A run counts as hung if it exceeds the duration of its load by this much. The limit leaves time to build images. */
const MAX_OVERRUN_MS = 10 * 60_000;
const MAX_NOTES = 20;

export async function playVariant(variant: Variant<string>, options: PlayOptions): Promise<PlayOutcome> {
  const { folder, durationMs } = options;
  const file = join(folder, 'run.scenario.ts');
  await mkdir(folder, { recursive: true });
  await writeFile(file, variantSource({ ...variant, recordDetails: true }, file, []));
  const [startMs, { busySeconds }] = [options.clock.now(), listedMachineTimes()];
  const run = await runScenarioFile(file, { ...options, timeoutMs: durationMs + raisedTimeoutMs(MAX_OVERRUN_MS) });
  const surveyMs = run.result?.scenarios[0]?.survey?.durationMs ?? 0;
  const overheadMs = Math.max(0, options.clock.now() - startMs - durationMs - surveyMs);
  const cpuMs = 1_000 * (listedMachineTimes().busySeconds - busySeconds);
  const notes = [...new Set([...listPrintedNotes(run), ...(run.result?.scenarios[0]?.notes ?? [])])];
  const outcome = { ...(await readOutcome(run, folder)), notes: notes.slice(0, MAX_NOTES), overheadMs, cpuMs };
  if ('problem' in outcome || run.result === undefined) return outcome;
  const { links, ...traced } = await readSpans(outcome.result, options);
  return { ...outcome, ...traced, links: [...options.linksTo(run.result), ...links] };
}

/** Traces only add to the evidence, so a file that cannot be read counts as empty. */
async function readSpans({ traces }: ScenarioResult, { folder, timeoutMs }: PlayOptions) {
  if (traces?.file === undefined) return { links: [] };
  const spans = await readTraces(join(folder, traces.file)).catch(() => new Map<string, never[]>());
  const longCalls = findLongCalls(traces.list, spans, timeoutMs / 2);
  const [slowest] = traces.list.filter(({ phase }) => phase === 'fault').toSorted((a, b) => b.serviceMs - a.serviceMs);
  const traceId = (longCalls[0] ?? slowest)?.traceId;
  const links =
    traceId === undefined || traces.page === undefined ? [] : [{ name: 'trace', url: traces.page.replace('{traceId}', traceId) }];
  return { hasSpans: [...spans.values()].some((some) => some.some(isForeign)), longCalls, links };
}

async function readOutcome(run: ChildOutcome<Run>, folder: string): Promise<PlayOutcome> {
  if (run.problem !== undefined) return { problem: run.problem, hasReport: false };
  const [result] = run.result.scenarios;
  if (result?.status !== 'complete')
    return { problem: result?.statusReason ?? (run.result.exit.reasons.join('; ') || 'the run ended early'), hasReport: true };
  try {
    const details = await readChecked(join(folder, result.name, DETAILS_FILE), storedDetailsSchema, 'record of requests');
    return details.isCut
      ? { problem: 'the load sent too many requests to record: lower --rate', hasReport: true }
      : { result, details };
  } catch (error) {
    return { problem: errorMessage(error), hasReport: true };
  }
}
