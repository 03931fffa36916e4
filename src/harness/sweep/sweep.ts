// Runs a sweep: prepares the variants, measures them in turns, and makes the result.

import { rmdir } from 'node:fs/promises';
import { Random } from '../../runtime/random.ts';
import type { Surroundings } from '../compare/rounds/experiment.ts';
import { type JudgedTable, mergeEffects } from '../compare/variants/judge-variants.ts';
import { makeGateFolder } from '../gate/gate-folder.ts';
import { pinnableCores } from '../gate/subjects/cores.ts';
import { TreeError } from '../gate/trees/run-in-tree.ts';
import { type Sweep, SWEEP_VERSION, type SweptSetting } from '../result/documents/sweep.ts';
import { captureEnvironment } from '../result/environment.ts';
import { createResultFolder, resultId } from '../result/storage/files.ts';
import { askAboutSweep, judgeSweep } from '../verdict/sweep-questions.ts';
import { findMentions } from './mentions.ts';
import { playSweep } from './play-sweep.ts';
import { listBenchmarkSubjects } from './subjects/benchmark-subjects.ts';
import { listCommandSubjects } from './subjects/command-subjects.ts';
import { listScenarioSubjects } from './subjects/scenario-subjects.ts';
import type { SweepOptions } from './sweep-options.ts';
import { prepareSides } from './variant-sides.ts';

export interface SweepOutcome {
  readonly sweep: Sweep;
  /** The folder for sweep.json, which has the results of the runs. */
  readonly folder: string;
}

/**
 * @param cleanup stops all processes and removes the variants' folders. Dispose it after the result is saved
 * @throws ExpectedError if there is nothing to measure; the signal's reason before the first round
 */
export async function runSweep(options: SweepOptions, cleanup: AsyncDisposableStack): Promise<SweepOutcome> {
  const { clock, signal, checkout } = options;
  const startedWallMs = clock.wallTime();
  const environment = await captureEnvironment(clock, { folder: checkout });
  const settings = await searchForReaders(options);
  const { id, folder } = await createResultFolder(options.results, `${resultId(startedWallMs, environment.git)}-sweep`);
  const notes = new Set<string>();
  const judged = await measure(options, { resultFolder: folder, notes, cleanup }).catch(async (error: unknown) => {
    // Only an empty folder is removed.
    await rmdir(folder).catch(() => {});
    throw error;
  });
  const measured = {
    status: signal.aborted ? 'interrupted' : 'complete',
    variants: options.variants.map(({ name, choices, commit }) => ({ name, choices, subject: commit?.subject })),
    tables: judged.map(({ table }) => table),
  } satisfies Partial<Sweep>;
  const questions = askAboutSweep(measured);
  const { code, reasons } = judgeSweep({ ...measured, questions });
  const sweep: Sweep = {
    schema: 'windtunnel-sweep',
    schemaVersion: SWEEP_VERSION,
    id,
    startedAt: new Date(startedWallMs).toISOString(),
    finishedAt: new Date(clock.wallTime()).toISOString(),
    command: [...options.command],
    environment,
    seed: options.seed,
    settings: settings.map((setting, at) => ({ ...setting, hasEffect: mergeEffects(judged.map(({ effects }) => effects[at])) })),
    ...measured,
    notes: [...notes],
    questions,
    exit: { code, reasons },
  };
  return { sweep, folder };
}

async function searchForReaders(options: SweepOptions): Promise<SweptSetting[]> {
  const { settings, readers, checkout, commands, scenarios, prepare = '' } = options;
  const names = settings.filter(({ kind }) => kind === 'variable').map(({ name }) => name);
  const texts = [prepare, ...commands, ...scenarios.flatMap(({ args }) => args)];
  const mentioned = await findMentions(names, readers ?? [checkout], texts);
  return settings.map(({ kind, name, values }) => {
    const isMentioned = kind === 'variable' ? mentioned?.has(name) : undefined;
    const where = readers === undefined ? 'No file of this project' : 'No compose file or load';
    if (isMentioned === false) options.onNote(`${where} mentions ${name}, so it may reach nothing.`);
    return { kind, name, values, isMentioned };
  });
}

interface MeasureParts {
  readonly resultFolder: string;
  readonly notes: Set<string>;
  readonly cleanup: AsyncDisposableStack;
}

async function measure(options: SweepOptions, parts: MeasureParts): Promise<JudgedTable[]> {
  const { clock, signal, seed, variants } = options;
  const folder = await makeGateFolder(parts.cleanup);
  const prepared = await prepareSides({ ...options, ...parts, folder });
  if (prepared.sides.length === 0)
    throw new TreeError(`no variant could be prepared. For ${variants[0]?.name}, ${prepared.failures.get(0)}`);
  const context = { ...options, ...parts, ...prepared, folder };
  const [core, spareCore] = pinnableCores();
  const surroundings: Surroundings = { clock, signal, random: new Random(seed).fork('sweep'), core, spareCore };
  const subjects = [
    ...(await listBenchmarkSubjects(context, surroundings)),
    ...(await listCommandSubjects(context)),
    ...listScenarioSubjects(context),
  ];
  return playSweep(subjects, context, surroundings);
}
