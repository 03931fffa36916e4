// Decides how many rows may run side by side, each on a system of its own.

import { sum } from '../../../../runtime/sum.ts';
import { folderOf } from '../../../scenario/valid-scenario.ts';
import { systemKind } from '../../../systems/registry.ts';
import type { Played } from '../player.ts';
import type { ResilienceSession } from '../session.ts';

const MAX_PARALLEL = 8;
/** Rows mostly wait, so one core serves several. */
const RUNS_PER_CORE = 3;
/** Memory of a run besides that of its members. */
const HARNESS_BYTES = 400 * 2 ** 20;
/** Members may grow to this multiple of their memory in the healthy run. */
const GROWTH = 1.5;

/** Returns the number, and a note if the system cannot run beside itself. @param coresPerRun 0 if the load is light */
export async function chooseParallel(
  { parallel, target, machine }: ResilienceSession,
  { result, details }: Played,
  coresPerRun: number,
): Promise<{ readonly limit: number; readonly note?: string }> {
  if (parallel === 1) return { limit: 1 };
  const { system, basedOn, module } = target.valid;
  const declared = systemKind(system).sharedBetweenRuns?.(system, folderOf(basedOn ?? module));
  if (declared !== undefined) return { limit: 1, note: `The failure tests run one after another, because ${declared}.` };
  if (parallel !== undefined) return { limit: parallel };
  const observed = details.outside?.[0] ?? (await machine.findChangedFile().then((file) => file && `${file} was changed`));
  if (observed !== undefined)
    return {
      limit: 1,
      note: `The failure tests run one after another, because two systems might share something: in the healthy run, ${observed}. If that does no harm, set --parallel.`,
    };
  const memberBytes = sum(result.memberResources ?? [], ({ figures }) =>
    Math.max(0, ...(figures.memoryBytes ?? []).map((bytes) => bytes ?? 0)),
  );
  const fitting = Math.floor(machine.freeBytes() / (HARNESS_BYTES + GROWTH * memberBytes));
  return {
    limit: Math.max(
      1,
      Math.min(MAX_PARALLEL, RUNS_PER_CORE * machine.cores, Math.floor(machine.cores / 2 / coresPerRun), fitting),
    ),
  };
}
