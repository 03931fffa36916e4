// The commands of other benchmark runners as subjects of a sweep.

import { known } from '../../../runtime/assert.ts';
import type { Figure } from '../../benchmarks/formats/figures.ts';
import { ExperimentError } from '../../compare/rounds/experiment.ts';
import { runCommand } from '../../gate/subjects/commands/run-command.ts';
import { makeId } from '../../gate/lists/listed-ids.ts';
import type { VariantSide } from '../variant-sides.ts';
import { commonName } from './common-name.ts';
import { failureOf, type FigureReading, type SubjectContext, type SweepSubject } from './sweep-subject.ts';

const LOOKS = [3, 6, 12];

/** Time limit for one run of a command, if the user gave no budget. */
const LIMIT_MS = 3_600_000;

/** Runs each command once for each variant, to learn its names. That run also builds, so it is not judged. */
export async function listCommandSubjects(context: SubjectContext): Promise<SweepSubject[]> {
  const subjects: SweepSubject[] = [];
  for (const command of context.commands) subjects.push(await makeSubject(command, context));
  return subjects;
}

async function makeSubject(command: string, context: SubjectContext): Promise<SweepSubject> {
  const { sides, variants } = context;
  const name = makeId(command);
  const trials = new Map<VariantSide, readonly Figure[] | ExperimentError>();
  for (const side of sides) {
    context.onStep(`${name}, for ${side.name}`);
    trials.set(side, await readFigures(command, side, context));
  }
  const reported = [...trials.values()].filter((trial): trial is readonly Figure[] => !(trial instanceof ExperimentError));
  const isEverywhere = (id: string): boolean => reported.every((figures) => figures.some((each) => each.id === id));
  return {
    figure: { kind: 'command', name, measure: 'reported', unit: 'ns', better: 'lower' },
    looks: LOOKS,
    async measure(side): Promise<readonly FigureReading[]> {
      const trial = trials.get(side);
      const figures = trial instanceof ExperimentError ? trial : await readFigures(command, side, context);
      if (figures instanceof ExperimentError) return [failureOf(side, figures.message)];
      return figures.map(({ id, unit, better, value }) => {
        const common = isEverywhere(id) ? id : commonName(id, known(variants[side.variant], 'it has a side'));
        const figure = { kind: 'command', name: common, measure: 'reported', unit, better } as const;
        return { figure, variant: side.variant, sample: { value } };
      });
    },
  };
}

/** Leaves out the figures of memory, unless the command reports nothing else. */
async function readFigures(command: string, side: VariantSide, context: SubjectContext): Promise<Figure[] | ExperimentError> {
  const { filter = '', budgetMs: limitMs = LIMIT_MS } = context;
  try {
    const { figures, skipped } = await runCommand(command, {
      ...context,
      ...side,
      folder: context.folder,
      tree: side,
      limitMs,
      withStderr: false,
    });
    for (const { id, reason } of skipped) context.notes.add(`${id} was not compared: ${reason}`);
    const selected = figures.filter(({ benchmark }) => benchmark.includes(filter));
    if (selected.length === 0)
      return new ExperimentError(`--filter '${filter}' matches none of its benchmarks, such as ${figures[0]?.id}`);
    const others = selected.filter(({ isMemory }) => !isMemory);
    return others.length > 0 ? others : selected;
  } catch (error) {
    if (error instanceof ExperimentError) return error;
    throw error;
  }
}
