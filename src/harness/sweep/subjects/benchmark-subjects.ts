// Microbenchmarks as subjects of a sweep. Each variant plays the gate's paired rounds against the first one that works.

import { known } from '../../../runtime/assert.ts';
import { serveVitest } from '../../benchmarks/micro/runners/vitest-servers.ts';
import { ExperimentError, type Pair, type Surroundings } from '../../compare/rounds/experiment.ts';
import { BenchmarkExperiment } from '../../gate/subjects/benchmarks/benchmark-experiment.ts';
import { BenchmarkProcessError } from '../../gate/subjects/benchmarks/benchmark-process.ts';
import { listSide } from '../../gate/subjects/benchmarks/benchmarks.ts';
import { noBenchmarkText } from '../../gate/subjects/benchmarks/missing-benchmarks.ts';
import type { Projects } from '../../gate/subjects/benchmarks/paired-round.ts';
import type { FoundBenchmark } from '../../gate/subjects/benchmarks/pairing.ts';
import type { SweptFigure } from '../../result/documents/sweep.ts';
import type { VariantSide } from '../variant-sides.ts';
import { commonName } from './common-name.ts';
import { failureOf, type FigureReading, type SubjectContext, type SweepSubject } from './sweep-subject.ts';

const LOOKS = [5, 10, 20];

/** The program that times a benchmark uses syntax that older versions lack. */
const MIN_NODE = 24;

interface Listing {
  readonly side: VariantSide;
  readonly found: readonly FoundBenchmark[];
  /** The errors of the files that could not be loaded. */
  readonly broken: ReadonlyMap<string, string>;
  /** Why the variant can run no benchmark file at all. */
  readonly obstacle?: string;
}

/** @throws BenchmarkProcessError if the sweep has nothing else, and no variant has a benchmark; the signal's reason */
export async function listBenchmarkSubjects(context: SubjectContext, surroundings: Surroundings): Promise<SweepSubject[]> {
  const { sides, patterns, filter = '', notes } = context;
  if (patterns?.length === 0) return [];
  context.cleanup.use(serveVitest(context.signal));
  const listings: Listing[] = [];
  const unselected = new Set<string>();
  for (const side of sides) {
    if (side.nodeVersion !== undefined && Number.parseInt(side.nodeVersion) < MIN_NODE) {
      const obstacle = `benchmark files need Node ${MIN_NODE} or newer. On Node ${side.nodeVersion}, run your benchmarks with --command`;
      listings.push({ side, found: [], broken: new Map(), obstacle });
      continue;
    }
    context.onStep(`listing the benchmarks of ${side.name}`);
    const { found, broken, skipped } = await listSide('head', pairSides(side, side), context, surroundings);
    for (const { file, reason } of skipped) notes.add(`${file} was not run: ${reason}`);
    const timed: FoundBenchmark[] = [];
    for (const each of found) {
      if (!each.id.includes(filter)) unselected.add(each.id);
      else if (each.isSized === true || each.counts === 'only') notes.add(`${each.id} was not run: it has no single time`);
      else timed.push(each);
    }
    listings.push({ side, found: timed, broken: new Map(broken.map(({ file, error }) => [file, error])) });
  }
  const subjects = makeSubjects(listings, context);
  if (subjects.length + context.commands.length + context.scenarios.length > 0 || sides.length === 0) return subjects;
  const text =
    listings.find(({ obstacle }) => obstacle)?.obstacle ??
    (await noBenchmarkText(context.checkout, [], context, [...unselected]));
  throw new BenchmarkProcessError([text, ...notes].join('\n'));
}

function makeSubjects(listings: readonly Listing[], { variants }: SubjectContext): SweepSubject[] {
  const isEverywhere = (id: string): boolean =>
    listings.every(({ found, broken }) => found.length === 0 || broken.size > 0 || found.some((each) => each.id === id));
  const byName = new Map<string, Map<VariantSide, FoundBenchmark>>();
  for (const { side, found } of listings)
    for (const each of found) {
      const name = isEverywhere(each.id) ? each.id : commonName(each.id, known(variants[side.variant], 'it has a side'));
      byName.set(name, (byName.get(name) ?? new Map<VariantSide, FoundBenchmark>()).set(side, each));
    }
  // A file that no variant can load still gets a table, which has the errors.
  const loaded = new Set(listings.flatMap(({ found }) => found.map(({ file }) => file)));
  const unloaded = listings.flatMap(({ broken }) => [...broken.keys()]).filter((file) => !loaded.has(file));
  for (const file of unloaded) byName.set(file, new Map());
  return [...byName].map(([name, found]) => new BenchmarkSubject(name, found, listings));
}

function pairSides(base: VariantSide, head: VariantSide): Projects {
  return { base: base.project, head: head.project, checkout: head.checkout, variants: { base, head } };
}

class BenchmarkSubject implements SweepSubject {
  readonly figure: SweptFigure;
  readonly looks = LOOKS;
  readonly #found: ReadonlyMap<VariantSide, FoundBenchmark>;
  readonly #listings: readonly Listing[];
  /** The variants that have the benchmark and have not failed. The first is the reference. */
  readonly #working: Set<VariantSide>;
  readonly #experiments = new Map<string, BenchmarkExperiment>();
  #hasSamples = false;

  constructor(name: string, found: ReadonlyMap<VariantSide, FoundBenchmark>, listings: readonly Listing[]) {
    this.figure = { kind: 'microbenchmark', name, measure: 'time', unit: 'ns', better: 'lower' };
    this.#found = found;
    this.#listings = listings;
    this.#working = new Set(found.keys());
  }

  async measure(side: VariantSide, round: number, surroundings: Surroundings): Promise<readonly FigureReading[]> {
    if (!this.#found.has(side)) return [failureOf(side, this.#explainAbsence(side))];
    const [reference] = this.#working;
    if (reference === undefined || (side === reference && this.#working.size > 1)) return [];
    const pair = await this.#play(reference, side, surroundings);
    if (!(pair instanceof ExperimentError)) {
      this.#hasSamples = true;
      const readings = [{ variant: reference.variant, sample: { value: pair.base, divisor: pair.base } }];
      if (side !== reference) readings.push({ variant: side.variant, sample: { value: pair.head, divisor: pair.base } });
      return readings;
    }
    const alone = side === reference ? pair : await this.#play(reference, reference, surroundings);
    if (!(alone instanceof ExperimentError)) {
      this.#working.delete(side);
      return [failureOf(side, pair.message)];
    }
    // Rounds against a new reference could not be compared with those against this one.
    if (this.#hasSamples) this.#working.clear();
    else this.#working.delete(reference);
    const again = side === reference ? [] : await this.measure(side, round, surroundings);
    return [failureOf(reference, alone.message), ...again];
  }

  async #play(base: VariantSide, head: VariantSide, surroundings: Surroundings): Promise<Pair | ExperimentError> {
    const key = `${base.variant} ${head.variant}`;
    const experiment = this.#experiments.get(key) ?? this.#makeExperiment(base, head);
    this.#experiments.set(key, experiment);
    try {
      const [time] = await experiment.play('first', surroundings);
      return known(time, 'every round has a time');
    } catch (error) {
      if (error instanceof ExperimentError) return error;
      throw error;
    }
  }

  #makeExperiment(base: VariantSide, head: VariantSide): BenchmarkExperiment {
    const inBase = known(this.#found.get(base), 'it has the benchmark');
    const inHead = known(this.#found.get(head), 'it has the benchmark');
    return new BenchmarkExperiment(
      {
        id: inHead.id,
        files: { base: inBase.file, head: inHead.file },
        names: { base: inBase.key, head: inHead.key },
        edited: false,
      },
      { projects: pairSides(base, head), injection: undefined, warmsUpFully: true },
    );
  }

  #explainAbsence(side: VariantSide): string {
    const [elsewhere] = this.#found.values();
    const { broken, obstacle } = known(
      this.#listings.find((listing) => listing.side === side),
      'each side was listed',
    );
    return obstacle ?? broken.get(elsewhere?.file ?? this.figure.name) ?? 'it has no benchmark of this name';
  }
}
