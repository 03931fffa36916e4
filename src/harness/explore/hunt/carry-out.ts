// Runs `windtunnel hunt`: connects the search to child processes, files and the terminal.

import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { choicesFor, harshKinds, type HuntTarget, USUAL, type Wishes } from './choices.ts';
import { createSearchSpace } from './search-space.ts';
import { hunt, type Hunted } from './hunt.ts';
import { onThisMachine } from './machine.ts';
import type { SearchSpace, Plan } from './plan.ts';
import { play } from './player.ts';
import { sourceOf } from './source.ts';
import { beginningLine, endingLine, huntText, type Left, reasonOf, describeRepeats, tryNumbered } from './text.ts';
import { commandLine } from '../../report/text/verdict/next-steps.ts';
import { wrap } from '../../report/text/layout/text.ts';
import { plain } from '../../../runtime/plain-text.ts';
import { html } from '../../report/formats/html.ts';
import { createResultFolder, resultId } from '../../result/storage/files.ts';
import { type Hunt, huntSchema } from '../../result/documents/hunt.ts';
import { writeWhole } from '../../result/storage/whole-file.ts';
import { scenarioIn } from '../../scenario/discover.ts';
import { variablesOf, rememberScenarioSecrets } from '../../scenario/variables.ts';
import { systemKind } from '../../systems/registry.ts';
import { shortPath } from '../../../runtime/folders.ts';
import { catchInterrupts } from '../../run/process/interrupt.ts';
import { attemptWrite } from '../../run/display/attempt-write.ts';
import { asArgument, createFile } from '../../inputs/source/scenario-file.ts';
import type { Inputs } from '../../inputs/inputs.ts';
import { type LoadedInputs, loadInputs, printCoverage, refuseTestScenario } from '../../inputs/load-inputs.ts';
import { askAboutBroken } from '../../inputs/openapi/left-out-lines.ts';
import { wantsColour, widthOf } from '../../../runtime/terminal.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { judgeHunt } from './questions.ts';
import { documentWithoutSecrets } from '../../result/storage/secrets.ts';

export interface HuntOrder extends Wishes {
  readonly inputs: Inputs;
  readonly seed: number;
  readonly budgetMs: number;
  readonly shrinkMs: number;
  readonly durationMs: number | undefined;
  readonly repeats: number;
  /** `save` and `results` are absolute paths. */
  readonly save: string | undefined;
  readonly results: string;
}

const HUNT_FILE = 'hunt.json';
const SMALLEST_FILE = 'smallest.scenario.ts';
/**
 * The hunt also runs the scenario as written, with its own faults, if that run takes at most this share of the hunt's time
 * budget, or at most `AS_WRITTEN_ALWAYS_MS`.
 */
const AS_WRITTEN_SHARE = 0.25;
const AS_WRITTEN_ALWAYS_MS = 60_000;
const COMMENT_WIDTH = 97;

/** Resolves with the exit code. @throws ScenarioError, ConfigurationError before the hunt has run the scenario at all */
export async function carryOutHunt(order: HuntOrder): Promise<number> {
  const clock = systemClock;
  const id = `hunt-${resultId(clock.wallTime(), undefined).replace(/-.*/, '')}`;
  // Use the folder's real path. Each run of the hunt imports the scenario by a relative path, and Node resolves symbolic links in
  // module paths.
  const folder = await realpath((await createResultFolder(order.results, id)).folder);
  const removeFolder = async (error: unknown): Promise<never> => {
    await discardFolder(folder);
    throw error;
  };
  await using inputs = await loadInputs(order.inputs, { folder, repeatsLoad: true }).catch(removeFolder);
  const target = await loadHuntTarget(inputs).catch(removeFolder);
  const { space, notDrawn } = await survey(target, order).catch(removeFolder);
  using interruption = catchInterrupts(() =>
    say('interrupted: stopping, and keeping what was found (press Ctrl-C again to exit at once)'),
  );
  const { signal } = interruption;
  const kinds = [...new Set(space.choices.map(({ kind }) => kind))].join(', ');
  say(`hunting ${target.valid.name} for ${formatDuration(order.budgetMs)}, seed ${order.seed}, in ${shortPath(folder)}`);
  systemKind(target.valid.system).noteExposure?.(target.valid.system, say);
  say(kinds === '' ? 'this system supports none of the faults that a hunt injects, so only the seeds vary' : `faults: ${kinds}`);

  const startMs = clock.now();
  const notes = new Set<string>();
  const player = {
    onNote(note: string) {
      if (!notes.has(note)) say(note);
      notes.add(note);
    },
    folder,
    members: space.members,
    clock,
    signal,
    sourceOf: (plan: Plan, file: string) => sourceOf(target, plan, file),
  };
  const hunted = await hunt({
    ...order,
    scenario: target.valid.name,
    space,
    notDrawn,
    openQuestions: askAboutBroken(inputs.flow?.leftOut),
    clock,
    signal,
    play(plan, announced) {
      say(beginningLine(announced, clock.now() - startMs));
      return play(plan, announced.number, player);
    },
    async onTry(soFar, smallest) {
      say(endingLine(tryNumbered(soFar, soFar.tries.length)));
      await keep(target, { hunt: soFar, smallest }, folder);
    },
  });
  await keep(target, hunted, folder);
  const left = await leave(target, hunted, folder, order.save);
  const shown = documentWithoutSecrets(hunted.hunt);
  process.stdout.write(huntText(shown, left, { colour: wantsColour(process.stdout), width: widthOf(process.stdout) }));
  const { code } = judgeHunt(hunted.hunt);
  printCoverage(inputs, code);
  return code;
}

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

async function loadHuntTarget({ scenarios }: LoadedInputs): Promise<HuntTarget> {
  const valid = known(scenarios[0], 'one scenario was loaded');
  refuseTestScenario(valid);
  rememberScenarioSecrets(valid);
  return { valid, written: await scenarioIn(known(valid.module, 'it was loaded from a module')) };
}

async function survey(
  target: HuntTarget,
  order: HuntOrder,
): Promise<{ readonly space: SearchSpace; readonly notDrawn: Hunt['notDrawn'] }> {
  const { valid } = target;
  const wanted = choicesFor(target, order);
  const { choices, notDrawn } = await onThisMachine(valid, wanted);
  const isUsual = order.kinds?.includes(USUAL) ?? valid.nemesis === undefined;
  const harsh = isUsual ? harshKinds(valid, wanted) : [];
  const reason = `a correct system may break under them; add them with --faults ${USUAL},${harsh[0]}`;
  // With --faults the user wants no other kinds of faults, so the scenario's own fault schedule is not run.
  const asWrittenUpToMs = order.kinds === undefined ? Math.max(AS_WRITTEN_ALWAYS_MS, order.budgetMs * AS_WRITTEN_SHARE) : 0;
  return {
    space: createSearchSpace(target, { choices, majorities: order.majorities, durationMs: order.durationMs, asWrittenUpToMs }),
    notDrawn: [...notDrawn, ...harsh.map((kind) => ({ kind, reason }))],
  };
}

/**
 * Writes hunt.json and the smallest failing scenario. Called after every run of the scenario, so that a killed hunt leaves its
 * results.
 */
async function keep(target: HuntTarget, hunted: Hunted, folder: string): Promise<void> {
  const write = (name: string, text: string): Promise<boolean> =>
    attemptWrite(`${name} was not written`, () => writeWhole(join(folder, name), (file) => file.writeFile(text)));
  await write(HUNT_FILE, `${JSON.stringify(huntSchema.parse(documentWithoutSecrets(hunted.hunt)), null, 2)}\n`);
  const source = smallestSource(target, hunted, join(folder, SMALLEST_FILE));
  if (source !== undefined) await write(SMALLEST_FILE, source);
}

function smallestSource(target: HuntTarget, { hunt: whole, smallest }: Hunted, file: string): string | undefined {
  const { failure } = whole;
  if (failure === undefined || smallest === undefined) return undefined;
  const variables = variablesOf(target.valid);
  return sourceOf(target, smallest, file, [
    ...wrap(plain(reasonOf(whole, failure)), COMMENT_WIDTH),
    '',
    `This case ${describeRepeats(failure)}. To run it:`,
    `  ${commandFor(file, smallest)}`,
    ...(variables.length === 0 ? [] : [`The hunt had these variables set: ${variables.join(', ')}`]),
  ]);
}

async function leave(target: HuntTarget, hunted: Hunted, folder: string, save: string | undefined): Promise<Left | undefined> {
  const { hunt: whole, smallest } = hunted;
  if (whole.failure === undefined || smallest === undefined) return undefined;
  let file = join(folder, SMALLEST_FILE);
  if (save !== undefined)
    await attemptWrite('--save', async () => {
      const path = join(await realpath(dirname(save)), basename(save));
      await createFile(path, smallestSource(target, hunted, path) ?? '');
      file = path;
    });
  const report = join(folder, tryNumbered(whole, whole.failure.smallest).folder ?? '', html.defaultFile);
  return { report: shortPath(report), scenario: shortPath(file), command: commandFor(file, smallest) };
}

function commandFor(file: string, { seed }: Plan): string {
  return commandLine(['run', asArgument(shortPath(file)), '--seed', String(seed), '--traces', 'off']);
}
