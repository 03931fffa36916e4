// Runs one variant of the scenario in a process of its own, on a fresh system.

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { readChecked } from '../../result/storage/checked-json.ts';
import { type Details, DETAILS_FILE, detailsSchema } from '../../result/documents/details.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { runScenarioFile } from '../../run/run-file.ts';
import type { Variant } from '../../scenario/scenario.ts';
import { variantSource } from '../variant-source.ts';

export interface Played {
  readonly result: ScenarioResult;
  readonly details: Details;
}

/** `problem` says why the run gave nothing to judge. `hasReport` says whether it left a result nevertheless. */
export type PlayOutcome = Played | { readonly problem: string; readonly hasReport: boolean };

export interface PlayOptions {
  /** A new folder for the run. */
  readonly folder: string;
  readonly durationMs: number;
  readonly seed: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** A run counts as hung if it exceeds the duration of its load by this much. The limit leaves time to build images. */
const MAX_OVERRUN_MS = 10 * 60_000;

export async function playVariant(variant: Variant<string>, options: PlayOptions): Promise<PlayOutcome> {
  const { folder, durationMs } = options;
  const file = join(folder, 'run.scenario.ts');
  await mkdir(folder, { recursive: true });
  await writeFile(file, variantSource({ ...variant, recordDetails: true }, file, []));
  const run = await runScenarioFile(file, { ...options, timeoutMs: durationMs + MAX_OVERRUN_MS });
  if (run.problem !== undefined) return { problem: run.problem, hasReport: false };
  const [result] = run.result.scenarios;
  if (result?.status !== 'complete')
    return { problem: result?.statusReason ?? (run.result.exit.reasons.join('; ') || 'the run ended early'), hasReport: true };
  try {
    const details = await readChecked(join(folder, result.name, DETAILS_FILE), detailsSchema, 'record of requests');
    return details.isCut
      ? { problem: 'the load sent too many requests to record: lower --rate', hasReport: true }
      : { result, details };
  } catch (error) {
    return { problem: errorMessage(error), hasReport: true };
  }
}
