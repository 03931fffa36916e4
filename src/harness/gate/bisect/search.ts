// Searches a history for the commits that made a figure worse. It knows neither git nor benchmarks.
//
// Quick probes only steer. A commit becomes a step when the gate's rule finds it worse than its parent, and a range is reported
// when that rule finds its end worse than its start. If a commit explains less than the whole rise, the commits before and after
// it are searched in the same way. That finds further steps, and it repairs a probe that noise has turned.

import { known } from '../../../runtime/assert.ts';
import { sum } from '../../../runtime/sum.ts';
import type { OpenReason } from '../../result/documents/bisect.ts';
import type { RangeCommit } from '../trees/commit-range.ts';
import { type Bounds, chooseProbe, findBounds } from './narrow.ts';
import type { ProbeOutcome, SearchHistory, SearchInstrument, Slowdown } from './search-inputs.ts';

/** A commit that is worse than its parent, which is `from`. */
export interface FoundStep<Evidence> extends Slowdown<Evidence> {
  readonly commit: RangeCommit;
}

/** A slowdown whose commit is unknown. */
export interface OpenRange<Evidence> extends Slowdown<Evidence> {
  readonly why: OpenReason;
}

export interface SearchResult<Evidence> {
  /** The largest step. Undefined unless the steps explain most of the rise. `ranges` is not empty then. */
  readonly culprit: FoundStep<Evidence> | undefined;
  readonly steps: readonly FoundStep<Evidence>[];
  readonly ranges: readonly OpenRange<Evidence>[];
}

export interface SearchOptions<Evidence> {
  readonly history: SearchHistory;
  readonly instrument: SearchInstrument<Evidence>;
  /** When it is aborted, the instrument must reject. The search then returns what it has. */
  readonly signal: AbortSignal;
}

/** Probes look for this share of a rise. With one half, every commit between two equal steps would lie on the limit. */
const LIMIT_SHARE = 0.4;

/** A smaller share of the whole rise is not searched for. Less would send the search after the noise of two estimates. */
const MIN_STEP_SHARE = 0.15;
const MIN_STEP = Math.log(1.05);
/** A step of this size is searched for however large the whole rise is. */
const ALWAYS_A_STEP = Math.log(1.5);

/** Limit on the ranges that are searched, because a rise may be spread over hundreds of commits. Each takes up to four gates. */
const MAX_SEARCHES = 12;

/** Limit on the probes that look for a revert of one commit. */
const MAX_REWRITES = 3;

/** @param whole the slowdown between the two ends */
export async function searchCommits<Evidence>(
  whole: Slowdown<Evidence>,
  options: SearchOptions<Evidence>,
): Promise<SearchResult<Evidence>> {
  const search = new CommitSearch(whole.rise, options);
  const { steps, ranges } = search;
  try {
    await search.explain(whole);
  } catch (error) {
    if (!options.signal.aborted) throw error;
    return { culprit: undefined, steps, ranges: [{ ...whole, why: 'interrupted' }] };
  }
  const [largest] = steps.toSorted((a, b) => b.rise - a.rise);
  const explainsMost = sum(steps, ({ rise }) => rise) >= whole.rise / 2;
  if (largest !== undefined && explainsMost && ranges.every(({ rise }) => rise < largest.rise))
    return { culprit: largest, steps, ranges };
  return { culprit: undefined, steps, ranges: ranges.length > 0 ? ranges : [{ ...whole, why: 'spread' }] };
}

/** The place in a line at which the probes have ended. */
interface Suspect {
  readonly commit: RangeCommit;
  /** The parent of the commit, or else the last commit before the broken ones. */
  readonly before: string;
  readonly followsBroken: boolean;
}

/** The rise of a merged branch by itself. */
interface BranchAccount {
  /** The part for which there are steps or ranges. */
  readonly explained: number;
  /** The most that the branch may have beyond that. */
  readonly possible: number;
}

class CommitSearch<Evidence> {
  readonly steps: FoundStep<Evidence>[] = [];
  readonly ranges: OpenRange<Evidence>[] = [];
  readonly #history: SearchHistory;
  readonly #instrument: SearchInstrument<Evidence>;
  readonly #minStep: number;
  #searches = 0;

  constructor(wholeRise: number, { history, instrument }: SearchOptions<Evidence>) {
    this.#history = history;
    this.#instrument = instrument;
    this.#minStep = Math.min(Math.max(MIN_STEP_SHARE * wholeRise, MIN_STEP), ALWAYS_A_STEP, wholeRise / 2);
  }

  /** Adds the steps of a slowdown, or the ranges that hide them. */
  async explain(slowdown: Slowdown<Evidence>): Promise<void> {
    if (++this.#searches > MAX_SEARCHES) {
      this.ranges.push({ ...slowdown, why: 'spread' });
      return;
    }
    const suspect = await this.#findSuspect(slowdown);
    let explained = await this.#examine(suspect, slowdown.rise);
    const sides = [
      { from: slowdown.from, to: suspect.before },
      { from: suspect.commit.id, to: slowdown.to },
    ];
    for (const { from, to } of sides) {
      const rest = slowdown.rise - explained;
      if (from === to || rest < this.#minStep) continue;
      // After a step, the rest is often only the noise of two estimates, which a probe rules out cheaply.
      if (explained > 0 && (await this.#instrument.probe(from, to, this.#minStep / 2)) === 'below') continue;
      const verdict = await this.#instrument.judge(from, to, false);
      if (verdict.kind !== 'slower' || verdict.rise < this.#minStep) continue;
      await this.explain(verdict);
      explained += verdict.rise;
    }
    if (explained < slowdown.rise / 2) this.ranges.push({ ...slowdown, why: explained === 0 ? 'unconfirmed' : 'spread' });
  }

  async #findSuspect({ from, to, rise }: Slowdown<Evidence>): Promise<Suspect> {
    const line = await this.#history.listLine(from, to);
    const reaching = await this.#history.selectReaching(from, line);
    const candidates = reaching.length > 0 ? reaching : line;
    const probes = new Map<number, ProbeOutcome>();
    const commitAt = (at: number): RangeCommit => known(candidates[at], 'the position is in the line');
    const probe = async (at: number): Promise<ProbeOutcome> => {
      const outcome = await this.#instrument.probe(from, commitAt(at).id, LIMIT_SHARE * rise);
      probes.set(at, outcome);
      return outcome;
    };
    const toSuspect = ({ low, high }: Bounds): Suspect => {
      const commit = commitAt(high);
      const followsBroken = high - low > 1;
      const before = followsBroken ? candidates[low] : line[line.indexOf(commit) - 1];
      return { commit, before: before?.id ?? from, followsBroken };
    };
    // A slowdown that a later commit has undone is not the one that the range ends with.
    const isUndone = async ({ before, commit }: Suspect): Promise<boolean> => {
      const rewrites = await this.#history.listRewrites(before, commit.id, to);
      const positions = rewrites.map((id) => candidates.findIndex((each) => each.id === id));
      const unknown = positions.filter((at) => at >= 0 && at < candidates.length - 1 && !probes.has(at));
      for (const at of unknown.slice(0, MAX_REWRITES)) if ((await probe(at)) === 'below') return true;
      return false;
    };
    for (;;) {
      const next = chooseProbe(probes, candidates.length);
      if (next !== undefined) {
        await probe(next);
        continue;
      }
      const suspect = toSuspect(findBounds(probes, candidates.length));
      if (!(await isUndone(suspect))) return suspect;
    }
  }

  /** Confirms a suspect, and returns the part of the rise that it accounts for. */
  async #examine(suspect: Suspect, wantedRise: number): Promise<number> {
    const { commit, before, followsBroken } = suspect;
    if (!followsBroken && commit.parents.length > 1) return this.#examineMerge(suspect, wantedRise);
    const verdict = await this.#instrument.judge(before, commit.id, true);
    if (verdict.kind !== 'slower') return 0;
    if (followsBroken) this.ranges.push({ ...verdict, why: 'broken' });
    else this.steps.push({ ...verdict, commit });
    return verdict.rise;
  }

  /** A merge commit is a step only if its branches cannot account for half of its rise. */
  async #examineMerge(suspect: Suspect, wantedRise: number): Promise<number> {
    const { commit, before } = suspect;
    const branches: BranchAccount[] = [];
    for (const tip of commit.parents) if (tip !== before) branches.push(await this.#examineBranch(tip, suspect, wantedRise));
    const explained = sum(branches, (each) => each.explained);
    if (explained > wantedRise - this.#minStep) return explained;
    const verdict = await this.#instrument.judge(before, commit.id, explained === 0);
    if (verdict.kind !== 'slower') return explained;
    if (explained === 0 && sum(branches, (each) => each.possible) < verdict.rise / 2) this.steps.push({ ...verdict, commit });
    else if (explained < verdict.rise / 2) this.ranges.push({ ...verdict, why: 'merge' });
    return verdict.rise;
  }

  async #examineBranch(tip: string, { commit: merge, before }: Suspect, wantedRise: number): Promise<BranchAccount> {
    const fork = await this.#history.findFork(before, tip);
    if (fork === tip) return { explained: 0, possible: 0 };
    if (fork === undefined) return { explained: 0, possible: Infinity };
    const only = await this.#findOnlyCommit(fork, tip);
    const verdict = await this.#instrument.judge(fork, tip, only !== undefined);
    if (verdict.kind === 'not slower') return { explained: 0, possible: verdict.maxRise };
    if (verdict.kind !== 'slower') return { explained: 0, possible: Infinity };
    const unexplained = { explained: 0, possible: verdict.rise };
    if (verdict.rise < this.#minStep) return unexplained;
    // The merge may have dropped the branch's change, or the main line may have had it before.
    const mayBeLost = fork !== before || verdict.rise < wantedRise - this.#minStep;
    if (mayBeLost && (await this.#instrument.probe(before, merge.id, LIMIT_SHARE * verdict.rise)) === 'below') return unexplained;
    if (only === undefined) await this.explain(verdict);
    else this.steps.push({ ...verdict, commit: only });
    return { explained: verdict.rise, possible: 0 };
  }

  /** A branch of one commit needs no search, because the verdict on the branch is that on the commit and its parent. */
  async #findOnlyCommit(fork: string, tip: string): Promise<RangeCommit | undefined> {
    const [first] = await this.#history.listLine(fork, tip);
    return first?.id === tip && first.parents.length === 1 ? first : undefined;
  }
}
