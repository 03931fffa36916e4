// Runs `windtunnel resilience`: connects its course to child processes, files and the terminal.

import { mkdir, realpath, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { formatDuration, durationText } from '../../../../runtime/duration.ts';
import { plain } from '../../../../runtime/plain-text.ts';
import { watchMachine } from '../scheduling/machine.ts';
import { MIN_RATE } from '../load/lower-rate.ts';
import { testResilience } from '../resilience.ts';
import type { Matrix, ResilienceSession } from '../session.ts';
import { rowId } from '../rows.ts';
import type { ResilienceTarget } from '../variant.ts';
import { variantSource } from '../../variant-source.ts';
import { commandLine } from '../../../report/text/verdict/next-steps.ts';
import { wrap } from '../../../report/text/layout/text.ts';
import { captureEnvironment } from '../../../result/environment.ts';
import { createResultFolder, resultId } from '../../../result/storage/files.ts';
import { type Resilience, RESILIENCE_FOLDER, RESILIENCE_VERSION } from '../../../result/documents/resilience.ts';
import { folderOf } from '../../../scenario/valid-scenario.ts';
import type { Variant } from '../../../scenario/scenario.ts';
import { variablesOf } from '../../../scenario/variables.ts';
import { systemKind } from '../../../systems/registry.ts';
import { EXIT, ExpectedError } from '../../../../runtime/exit-code.ts';
import { shortPath } from '../../../../runtime/folders.ts';
import { catchInterrupts } from '../../../run/process/interrupt.ts';
import type { Report } from '../../../run/display/make-report.ts';
import { attemptWrite } from '../../../run/display/attempt-write.ts';
import { discardFolder } from '../../../../runtime/clean-up.ts';
import { asArgument } from '../../../inputs/source/scenario-file.ts';
import { adviseScenario, describeFiles } from '../../../inputs/compose/compose-files.ts';
import { nameFlags } from '../../../inputs/source/generated-scenario.ts';
import { nameScenario } from '../../../inputs/source/input-source.ts';
import type { ComposeInput } from '../../../inputs/inputs.ts';
import { loadInputs } from '../../../inputs/load-inputs.ts';
import { createPlayer } from './play.ts';
import { DEFAULT_TIMEOUT_MS, loadTarget, type TargetOrder, DEFAULT_RECOVERY_MS } from './target.ts';
import { finishReports, saveResult } from './write-reports.ts';
import { askAboutBroken } from '../../../inputs/openapi/left-out-lines.ts';
import { exitCodeOf, withoutRows } from '../questions.ts';

export interface ResilienceOrder extends TargetOrder {
  /** An absolute path. */
  readonly results: string;
  readonly reports: readonly Report[];
  readonly parallel: number | undefined;
}

const COMMENT_WIDTH = 97;

/** Resolves with the exit code. @throws ScenarioError, ConfigurationError before any row has run */
export async function carryOutResilience(order: ResilienceOrder): Promise<number> {
  const clock = systemClock;
  const [startedMs, startedWallMs] = [clock.now(), clock.wallTime()];
  const { git } = await captureEnvironment(clock);
  const created = await createResultFolder(join(order.results, RESILIENCE_FOLDER), resultId(startedWallMs, git));
  // Runs import the scenario by a relative path, and Node resolves symbolic links in the paths of modules.
  const folder = await realpath(created.folder);
  const say = (line: string): void =>
    void process.stderr.write(`${formatDuration(Math.max(1_000, clock.now() - startedMs)).padStart(6)}  ${plain(line)}\n`);
  const removeFolder = async (error: unknown): Promise<never> => {
    await discardFolder(folder);
    throw error;
  };
  const compose = order.inputs.kind === 'described' && order.inputs.system.kind === 'compose' ? order.inputs.system : undefined;
  const heading = (scenario: string, status: Resilience['status']) =>
    ({
      schema: 'windtunnel-resilience',
      schemaVersion: RESILIENCE_VERSION,
      id: created.id,
      scenario,
      status,
      startedAt: new Date(startedWallMs).toISOString(),
      elapsedMs: Math.round(clock.now() - startedMs),
    }) as const;
  // A pipeline expects its reports also if the system fails the trial of an OpenAPI document's operations.
  const reportFailedTrial = async (error: unknown): Promise<number> => {
    if (compose === undefined || !(error instanceof ExpectedError) || error.exitCode !== EXIT.invalid) return removeFolder(error);
    const { timeoutMs = DEFAULT_TIMEOUT_MS, recoveryMs = DEFAULT_RECOVERY_MS } = order;
    // The screen shortens a long problem, whose last lines say where the logs are.
    for (const line of error.message.split('\n')) say(line);
    const matrix = withoutRows({
      problem: error.message.replace(/^nothing was tested: /, ''),
      notes: [describeFiles(compose)],
    });
    const result = {
      ...heading(nameScenario(compose), 'complete'),
      timeoutMs,
      recoveryMs,
      ...matrix,
      exitCode: exitCodeOf(matrix, false),
    };
    return finishReports(result, folder, order.reports);
  };
  const inputsOrCode = await loadInputs(order.inputs, { folder, say, minRate: MIN_RATE, repeatsLoad: true }).catch(
    reportFailedTrial,
  );
  if (typeof inputsOrCode === 'number') return inputsOrCode;
  await using inputs = inputsOrCode;
  const loaded = await loadTarget(order, known(inputs.scenarios[0], 'one scenario was loaded')).catch(removeFolder);
  const { target } = loaded;
  const { leftOut = [], warnings = [] } = inputs.flow ?? {};
  using interruption = catchInterrupts(() =>
    say('interrupted: stopping, and keeping the finished tests (press Ctrl-C again to exit at once)'),
  );
  const { signal } = interruption;
  const resultOf = (matrix: Matrix, status: Resilience['status']): Resilience => {
    const questions = [...(matrix.questions ?? []), ...askAboutBroken(leftOut)];
    return {
      ...heading(target.valid.name, status),
      timeoutMs: target.timeoutMs,
      recoveryMs: target.recoveryMs,
      ...matrix,
      ...(compose && { notes: [...composeNotes(compose, matrix, status), ...warnings.map((warning) => `OpenAPI: ${warning}.`)] }),
      ...(inputs.flow && { operationCount: inputs.flow.operations.filter((name) => matrix.operations.includes(name)).length }),
      ...(leftOut.length > 0 && {
        leftOut: [...(matrix.leftOut ?? []), ...leftOut.map(({ operation, reason }) => ({ operation, reason }))],
      }),
      questions,
      exitCode: exitCodeOf({ ...matrix, questions }, status !== 'complete'),
    };
  };

  systemKind(target.valid.system).noteExposure?.(target.valid.system, say);
  const player = await createPlayer({ folder, timeoutMs: target.timeoutMs, clock, signal, say });
  const { system, basedOn, module } = target.valid;
  // Containers get copies of the folders that they mount.
  const programs = systemKind(system).describePrograms?.(system, folderOf(basedOn ?? module));
  const appFolder = programs?.runsIn === 'host' ? programs.folders[0] : undefined;
  const membersFolder = system.kind === 'processes' ? await realpath(folderOf(basedOn ?? module)) : appFolder;
  await using ownBuilds = inputs.builds === undefined ? await systemKind(system).shareBuilds?.(system) : undefined;
  const builds = inputs.builds ?? ownBuilds;
  const matrix = await testResilience({
    ...loaded,
    signal,
    parallel: order.parallel,
    machine: watchMachine({ clock, folder: membersFolder, results: dirname(folder) }),
    async play(variant, path, durationMs) {
      const builtMs = builds?.spentMs() ?? 0;
      const played = await player.play(variant, path, durationMs);
      // Later runs need not build again.
      const overheadMs = Math.max(0, (played.overheadMs ?? 0) - ((builds?.spentMs() ?? 0) - builtMs));
      const cpuMs = ((played.cpuMs ?? 0) * (durationMs + overheadMs)) / (durationMs + (played.overheadMs ?? 0));
      // The run names the scenario's option, which the user of a compose file sets with a flag.
      const notes = played.notes?.map((note) => (compose === undefined ? note : nameFlags(note)));
      return { ...played, overheadMs, cpuMs, ...(notes && { notes }) };
    },
    writeRepeat: repeatWriter(target, folder),
    onProgress: say,
    onMatrix: async (soFar) => void (await saveResult(resultOf(soFar, 'running'), folder)),
  });
  return finishReports(resultOf(matrix, signal.aborted ? 'interrupted' : 'complete'), folder, order.reports);
}

function composeNotes(compose: ComposeInput, { notes, problem, rows }: Matrix, status: Resilience['status']): string[] {
  const isDeadEnd = status === 'complete' && (problem !== undefined || rows.some((row) => row.problem !== undefined));
  return [describeFiles(compose), ...notes, ...(isDeadEnd ? [adviseScenario(compose.files)] : [])];
}

function faultKindsOf({ faults = [] }: Variant<string>): string[] {
  return faults.flatMap((fault) => ('kind' in fault ? [fault.kind] : []));
}

function repeatWriter(
  { valid, timeoutMs, dropsPackets, drainTimeoutMs }: ResilienceTarget,
  folder: string,
): ResilienceSession['writeRepeat'] {
  const variables = variablesOf(valid).filter((name) => process.env[name] !== undefined);
  return async (variant, file, row, { sentence, evidence, thresholds }) => {
    const path = join(folder, file);
    const argument = asArgument(shortPath(path));
    const timeout = timeoutMs < DEFAULT_TIMEOUT_MS ? ['--timeout', durationText(timeoutMs)] : [];
    const drain = drainTimeoutMs === undefined ? [] : ['--drain-timeout', durationText(drainTimeoutMs)];
    const network = dropsPackets === true ? ['--drop-packets'] : [];
    // Without a threshold that tells, `run` would inject the same faults, but pass.
    const command = commandLine(
      thresholds === undefined
        ? ['resilience', argument, '--only', rowId(row), ...timeout, ...network, ...drain]
        : ['run', argument],
    );
    const heading = [
      ...wrap(plain(`${sentence} ${evidence.join('; ')}`), COMMENT_WIDTH),
      '',
      'This command ends with exit code 99 until the weakness is fixed:',
      `  ${command}`,
      ...(variables.length === 0 ? [] : [`These variables were set: ${variables.join(', ')}`]),
    ];
    await attemptWrite(`${file} was not written`, async () => {
      // A row that only shared the runs of another one has no folder yet.
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, variantSource(variant, path, heading, faultKindsOf(variant)));
    });
    return { file, command, ...(variables.length > 0 && { variables }) };
  };
}
