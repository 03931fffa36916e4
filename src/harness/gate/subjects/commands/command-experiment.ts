// Adapts the command of another benchmark runner to the gate's `Experiment` interface. Each round runs the command once for each
// side, in alternating order. Only the figures that it reports count, never its duration. The command is not pinned to a core,
// because its benchmarks may use several.

import { LOOKS } from '../../../compare/rounds/gate-rule.ts';
import { CARGO_BENCH } from '../../../benchmarks/formats/cargo.ts';
import type { Figure, Figures } from '../../../benchmarks/formats/figures.ts';
import { figureId, makeCommonNames } from '../../../benchmarks/formats/names.ts';
import type { BrokenSuite } from '../../../result/documents/gate.ts';
import { type Experiment, ExperimentError, type Metric, type Pair } from '../../../compare/rounds/experiment.ts';
import { type Side, SIDES } from '../benchmarks/paired-round.ts';
import type { Renaming } from '../benchmarks/pairing.ts';
import { type CommandOptions, NoFiguresError, runCommand } from './run-command.ts';
import { leastChangeFor, type Threshold } from '../../lists/thresholds.ts';
import { TreeError } from '../../trees/run-in-tree.ts';
import { makeId } from '../../lists/listed-ids.ts';

/** Time limit for one run of a command, if the user gave no budget. */
const LIMIT_MS = 3_600_000;

const MIN_MEMORY_CHANGE = Math.log(1.1);

/** Smaller differences in memory are ignored. Go divides set-up allocations by the iterations, so a few bytes vary. */
const STRAY_BYTES = 8;

export interface CommandsOptions extends Pick<CommandOptions, 'folder' | 'clock' | 'signal'> {
  readonly trees: Readonly<Record<Side, CommandOptions['tree']>> & Pick<CommandOptions, 'checkout'>;
  readonly budgetMs: number | undefined;
  /** Text that a benchmark's name must contain; undefined selects all. */
  readonly filter: string | undefined;
  readonly thresholds: readonly Threshold[];
  readonly renamings: readonly Renaming[];
  readonly onStep: (step: string) => void;
}

export interface CommandList {
  readonly experiments: Experiment[];
  readonly added: string[];
  readonly removed: string[];
  readonly broken: BrokenSuite[];
  readonly skipped: { readonly file: string; readonly reason: string }[];
  /** The id of each figure, by the other ids that accepted.json may use for it. */
  readonly aliases: Map<string, string>;
  /** Number of figures that the commands report in BASE, whatever the filter selects. */
  inBase: number;
  /** Time that suffices for all rounds and reruns. */
  budgetMs: number;
}

/**
 * Runs each command once on each side, to learn its benchmarks. That run also builds and fills
 * caches, so it is not judged.
 * @throws TreeError if two commands report one name; the signal's reason
 */
export async function listCommands(commands: readonly string[], options: CommandsOptions): Promise<CommandList> {
  const { trees, clock, filter = '', budgetMs = LIMIT_MS } = options;
  const list: CommandList = {
    experiments: [],
    added: [],
    removed: [],
    broken: [],
    skipped: [],
    aliases: new Map(),
    inBase: 0,
    budgetMs: 0,
  };
  const seen = new Set<string>();
  for (const command of commands) {
    const name = makeId(command);
    // Cargo names its targets on standard error, and they tell equal names apart. A pipe would change the order of the lines.
    let withStderr = CARGO_BENCH.test(command) && !command.includes('|');
    const run = (side: Side) =>
      runCommand(command, { ...options, tree: trees[side], checkout: trees.checkout, limitMs: budgetMs, withStderr });
    const first = async (side: Side): Promise<Figures | undefined> => {
      options.onStep(`${name}, in ${side}`);
      try {
        return await run(side);
      } catch (error) {
        if (!(error instanceof ExperimentError)) throw error;
        if (side === 'head' && withStderr && error instanceof NoFiguresError) {
          // The command may print JSON, which cargo's own lines would spoil.
          withStderr = false;
          return first(side);
        }
        // BASE may have no benchmarks yet, if HEAD adds the first ones.
        if (side === 'base' && error instanceof NoFiguresError) return { figures: [], skipped: [] };
        const text = `${name}, in ${side}: ${error.message}`;
        list.broken.push({ side, file: name, error: text, ...(side === 'base' && { unchanged: true }) });
        return undefined;
      }
    };
    const startMs = clock.now();
    const head = await first('head');
    const base = head && (await first('base'));
    if (head === undefined || base === undefined) continue;
    list.budgetMs += 2 * Math.max(...LOOKS.map(({ rounds }) => rounds)) * (clock.now() - startMs);
    list.inBase += base.figures.length;
    const rename = makeRenamer(base, head, options.renamings);
    const [before, after] = [selected(base, rename.base, filter), selected(head, rename.head, filter)];
    if (before.size + after.size === 0)
      list.skipped.push({
        file: name,
        reason: `--filter '${filter}' matches none of its benchmarks, such as ${head.figures[0]?.id}`,
      });
    for (const id of after.keys()) {
      if (seen.has(id)) throw new TreeError(`two commands report a benchmark '${id}': give one of them another name`);
      seen.add(id);
    }
    list.added.push(...missing(after, before));
    list.removed.push(...missing(before, after));
    list.skipped.push(...head.skipped.flatMap(({ id, reason }) => (id.includes(filter) ? [{ file: id, reason }] : [])));
    const metrics = [...after.values()].flatMap((figure) => {
      const other = before.get(figure.id);
      if (other === undefined) return [];
      // The lists may have the short name of either side, or the full name.
      const names = [figure.benchmark, figure.fullName, figure.shortName, other.shortName];
      for (const alias of names.map((each) => figureId(each, figure.label))) list.aliases.set(alias, figure.id);
      return [metricOf(figure, names, options.thresholds)];
    });
    const measure = async (side: Side) => selected(await run(side), rename[side], '');
    if (metrics.length > 0) list.experiments.push(experimentOf(name, metrics, measure));
  }
  for (const id of seen) list.aliases.delete(id);
  return list;
}

type Rename = (figure: Figure) => Figure;

/** Figures by their common id, each with the name that it has in the output of its own side. */
type Selected = ReadonlyMap<string, Figure & { readonly shortName: string }>;

/** Returns functions that give a benchmark the same name on both sides, also if renamed.json lists it. */
function makeRenamer(base: Figures, head: Figures, renamings: readonly Renaming[]): Record<Side, Rename> {
  const common = makeCommonNames([...base.figures, ...head.figures]);
  const inHead = new Set(head.figures.map((figure) => common(figure).benchmark));
  return {
    head: common,
    base(original) {
      const figure = common(original);
      const to = inHead.has(figure.benchmark) ? undefined : renamings.find(({ from }) => from === figure.benchmark)?.to;
      return to === undefined ? figure : { ...figure, benchmark: to, id: figureId(to, figure.label) };
    },
  };
}

function selected({ figures }: Figures, rename: Rename, filter: string): Selected {
  const renamed = figures.map((figure) => ({ ...rename(figure), shortName: figure.benchmark }));
  return new Map(renamed.filter(({ benchmark }) => benchmark.includes(filter)).map((figure) => [figure.id, figure]));
}

/**
 * Returns the ids of the figures that `one` has and `other` lacks. A benchmark that `other` lacks entirely is listed once, by its
 * name.
 */
function missing(one: ReadonlyMap<string, Figure>, other: ReadonlyMap<string, Figure>): Set<string> {
  const benchmarks = new Set([...other.values()].map(({ benchmark }) => benchmark));
  const lacking = [...one.values()].filter(({ id }) => !other.has(id));
  return new Set(lacking.map(({ id, benchmark }) => (benchmarks.has(benchmark) ? id : benchmark)));
}

/** @param names the names by which thresholds.json may know the benchmark */
function metricOf(
  { id, benchmark, label, unit, better, isMemory }: Figure,
  names: readonly string[],
  thresholds: readonly Threshold[],
): Metric {
  const listedFor = (ids: readonly string[]) =>
    ids.map((each) => leastChangeFor(each, thresholds)).find((each) => each !== undefined);
  const ofBenchmark = isMemory ? MIN_MEMORY_CHANGE : listedFor(names);
  const leastChange = Math.max(listedFor(names.map((name) => figureId(name, label))) ?? 0, ofBenchmark ?? 0);
  return {
    id,
    label: { experiment: benchmark, figure: label },
    unit,
    better,
    measure: isMemory ? 'allocated' : 'time',
    ...(leastChange > 0 && { leastChange }),
  };
}

function experimentOf(name: string, metrics: readonly Metric[], run: (side: Side) => Promise<Selected>): Experiment {
  let rounds = 0;
  const valuesOf = async (side: Side): Promise<number[]> => {
    const figures = await run(side).catch((error: unknown) => {
      throw error instanceof ExperimentError
        ? new ExperimentError(`in ${side}: ${name}: ${error.message}`, { cause: error })
        : error;
    });
    return metrics.map(({ id }) => {
      const figure = figures.get(id);
      if (figure === undefined)
        throw new ExperimentError(
          `in ${side}: ${name} reported the benchmark '${id}' in an earlier round, but not in this one. It must report the same names each time`,
        );
      return figure.value;
    });
  };
  return {
    kind: 'command',
    id: name,
    metrics,
    async play(): Promise<Pair[]> {
      const values: Record<Side, readonly number[]> = { base: [], head: [] };
      for (const side of rounds++ % 2 === 0 ? SIDES : SIDES.toReversed()) values[side] = await valuesOf(side);
      return metrics.map(({ unit }, at) => {
        const [base, head] = [values.base[at] as number, values.head[at] as number];
        return { base, head: unit === 'bytes' && Math.abs(head - base) < STRAY_BYTES ? base : head };
      });
    },
  };
}
