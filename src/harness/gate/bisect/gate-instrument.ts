// Compares commits for a bisection. Each comparison is a gate, which measures as little as its question allows.

import { createCleanup } from '../../../runtime/clean-up.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { subjectsOf } from '../../compare/rounds/judge-series.ts';
import type { Series } from '../../compare/rounds/play-rounds.ts';
import type { BisectChange, BisectComparison } from '../../result/documents/bisect.ts';
import type { MeasuredRow } from '../../result/documents/rows.ts';
import type { GateOptions, GateSearch } from '../gate-options.ts';
import { runGate } from '../gate.ts';
import { makeId } from '../lists/listed-ids.ts';
import type { GateOutcome } from '../prepared-gate.ts';
import type { CommonBenchmark } from '../subjects/benchmarks/benchmarks.ts';
import { type FigureReading, findExperiment, findFigureId, listRises, readFigure } from './figure.ts';
import { isAboveLimit, isProbeDecided, measureScatter } from './probe-rule.ts';
import type { PairVerdict, ProbeOutcome, SearchInstrument } from './search-inputs.ts';

export type SharedGateOptions = Omit<GateOptions, 'base' | 'head'> & { readonly search: GateSearch };

export interface FollowedFigure {
  /** The change between the two ends. */
  readonly change: BisectChange;
  /** The rounds of that comparison. */
  readonly series: readonly Series[];
  /** The microbenchmark that has the figure, if it had trial runs. Both ends then have it in the same file. */
  readonly benchmark: CommonBenchmark | undefined;
}

/** The kinds of row that a scenario has without timed rounds. */
const COUNTED: ReadonlySet<MeasuredRow['type']> = new Set(['count', 'cost', 'plan', 'growth']);

/**
 * Runs one gate, and removes its trees. Resolves with the error if the commits cannot be installed, built or started.
 * @throws the signal's reason
 */
export async function compareCommits(from: string, to: string, options: SharedGateOptions): Promise<GateOutcome | ExpectedError> {
  const { signal } = options;
  signal.throwIfAborted();
  await using cleanup = createCleanup();
  const onProgress: GateOptions['onProgress'] = ({ step, elapsedMs }) =>
    options.onProgress({ step: `${from.slice(0, 7)}..${to.slice(0, 7)}: ${step}`, elapsedMs, remainingMs: undefined });
  const outcome = await runGate({ ...options, base: from, head: to, onProgress }, cleanup).catch((error: unknown) => {
    if (error instanceof ExpectedError) return error;
    throw error;
  });
  signal.throwIfAborted();
  return outcome;
}

export class GateInstrument implements SearchInstrument<BisectChange> {
  readonly #options: SharedGateOptions;
  readonly #figure: BisectChange;
  readonly #id: string;
  readonly #scatter: number;
  readonly #onComparison: (comparison: BisectComparison) => void;

  constructor(figure: FollowedFigure, options: SharedGateOptions, onComparison: (comparison: BisectComparison) => void) {
    // The notes of the first gate would be repeated by every further one.
    this.#options = { ...narrowOptions(options, figure), minChange: undefined, minChangeMs: undefined, onNote() {} };
    this.#figure = figure.change;
    this.#id = findFigureId(figure.change);
    this.#scatter = measureScatter(listRises(figure.series, this.#id));
    this.#onComparison = onComparison;
  }

  async probe(from: string, to: string, limit: number): Promise<ProbeOutcome> {
    const isEnough = (series: readonly Series[]): boolean => isProbeDecided(listRises(series, this.#id), limit, this.#scatter);
    const { reading, rounds, record } = await this.#compare(from, to, { purpose: 'probe', isEnough });
    if (reading.kind === 'broken') return record('broken');
    const isAbove = rounds.length > 0 ? isAboveLimit(rounds, limit) : reading.rise > limit;
    return record(isAbove ? 'above' : 'below');
  }

  async judge(from: string, to: string, explains: boolean): Promise<PairVerdict<BisectChange>> {
    const isEnough = (series: readonly Series[]): boolean =>
      subjectsOf(series, 'the budget').some(({ id, verdict }) => id === this.#id && verdict !== 'undecided');
    const { reading, record } = await this.#compare(from, to, { purpose: explains ? 'explain' : 'judge', isEnough });
    record(reading.kind);
    if (reading.kind === 'not slower') return { kind: 'not slower', maxRise: reading.maxRise ?? reading.rise };
    if (reading.kind !== 'slower') return { kind: reading.kind };
    return { kind: 'slower', from, to, rise: reading.rise, evidence: reading.change };
  }

  async #compare(from: string, to: string, question: Pick<GateSearch, 'purpose' | 'isEnough'>) {
    const { clock, search } = this.#options;
    const startMs = clock.now();
    const outcome = await compareCommits(from, to, { ...this.#options, search: { ...search, ...question } });
    const hasFailed = outcome instanceof ExpectedError;
    const reading: FigureReading = hasFailed ? { kind: 'broken', reason: outcome.message } : readFigure(outcome, this.#figure);
    const rounds = hasFailed ? [] : listRises(outcome.series ?? [], this.#id);
    const found = reading.kind === 'broken' ? { reason: reading.reason } : { factor: Math.exp(reading.rise) };
    const seconds = (clock.now() - startMs) / 1_000;
    const record = <Outcome extends BisectComparison['outcome']>(result: Outcome): Outcome => {
      this.#onComparison({ from, to, outcome: result, ...found, rounds: rounds.length, seconds });
      return result;
    };
    return { reading, rounds, record };
  }
}

/** Leaves only the benchmark, command or scenario that has the figure. */
function narrowOptions(options: SharedGateOptions, { change, series, benchmark }: FollowedFigure): SharedGateOptions {
  const row = 'row' in change ? change.row : undefined;
  const figure = { id: findFigureId(change), isTimed: row !== undefined, isFromRounds: row?.type === 'timed' };
  const name = findExperiment(change);
  const nothing = { ...options, patterns: [], commands: [], scenarios: [], search: { ...options.search, figure } };
  if (row?.kind === 'scenario') {
    const scenarios = options.scenarios.filter((each) => makeId(each.name) === name);
    return { ...nothing, scenarios, countsOnly: options.countsOnly === true || COUNTED.has(row.type) };
  }
  if (row?.kind === 'command') {
    const command = series.find(({ metric }) => metric.id === row.id)?.experiment.id;
    return { ...nothing, commands: (options.commands ?? []).filter((each) => makeId(each) === command), filter: name };
  }
  // A path may have characters that a glob would interpret.
  const patterns = benchmark === undefined ? options.patterns : [benchmark.files.head.replaceAll(/[*?[\]{}()]/g, '?')];
  return {
    ...nothing,
    patterns,
    filter: name,
    search: { ...options.search, figure: { ...figure, benchmark: name, listed: benchmark } },
  };
}
