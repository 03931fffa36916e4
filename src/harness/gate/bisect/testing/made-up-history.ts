// A history in memory whose commits have known costs, and an instrument that measures them with seeded noise.

import { known } from '../../../../runtime/assert.ts';
import { Random } from '../../../../runtime/random.ts';
import { sum } from '../../../../runtime/sum.ts';
import { judgeRerun } from '../../../compare/rounds/gate-rule.ts';
import { STAGES } from '../../../compare/rounds/round-needs.ts';
import { mainLine, type RangeCommit } from '../../trees/commit-range.ts';
import { isAboveLimit, isProbeDecided } from '../probe-rule.ts';
import type { SearchHistory, SearchInstrument } from '../search-inputs.ts';
import { searchCommits, type SearchResult } from '../search.ts';

export interface MadeUpChange {
  /** The factor by which the commit changes the figure in all its descendants. Default 1. */
  readonly factor?: number;
  readonly isBroken?: boolean;
  /** Whether the history's filter of paths passes over the commit. */
  readonly looksUnrelated?: boolean;
  /** The id of a commit whose lines this one rewrites. */
  readonly rewrites?: string;
}

export interface Noise {
  readonly seed?: number;
  /** The standard deviation of a round. */
  readonly scatter?: number;
  /** The share of probes whose outcome is turned. */
  readonly lies?: number;
  /** The number of comparisons after which the search is interrupted. */
  readonly interruptAfter?: number;
}

type MadeUpCommit = RangeCommit & MadeUpChange;

export class MadeUpHistory implements SearchHistory {
  /** The later commit of each comparison of the latest search. */
  readonly compared: string[] = [];
  readonly #commits: MadeUpCommit[] = [{ id: 'good', parents: [], subject: '' }];

  /** Adds the commits `name`1 to `name``length` on top of `parent`. @param changes by the number of the commit */
  line(name: string, parent: string, length: number, changes: Readonly<Record<number, MadeUpChange>> = {}): this {
    for (let at = 1; at <= length; at++) this.add(`${name}${at}`, [at === 1 ? parent : `${name}${at - 1}`], changes[at]);
    return this;
  }

  add(id: string, parents: readonly string[], change: MadeUpChange = {}): this {
    this.#commits.push({ id, parents, subject: '', ...change });
    return this;
  }

  /** Searches from 'good' to the commit that was added last. */
  search({ seed = 1, scatter = 0.01, lies = 0, interruptAfter = Infinity }: Noise = {}): Promise<SearchResult<undefined>> {
    const random = new Random(seed);
    const stop = new AbortController();
    this.compared.length = 0;
    const begin = (from: string, to: string): (() => number) | undefined => {
      if (this.compared.push(to) > interruptAfter) stop.abort();
      stop.signal.throwIfAborted();
      if (this.#find(from).isBroken === true || this.#find(to).isBroken === true) return undefined;
      const rise = this.#levelOf(to) - this.#levelOf(from);
      // The sum of twelve uniform numbers is nearly normal, with a variance of 1.
      return () => rise + scatter * (sum(Array.from({ length: 12 }, () => random.float())) - 6);
    };
    const instrument: SearchInstrument<undefined> = {
      probe: async (from, to, limit) => {
        const play = begin(from, to);
        if (play === undefined) return 'broken';
        const rounds = [play()];
        while (!isProbeDecided(rounds, limit, scatter)) rounds.push(play());
        return isAboveLimit(rounds, limit) === random.float() >= lies ? 'above' : 'below';
      },
      judge: async (from, to) => {
        const play = begin(from, to);
        if (play === undefined) return { kind: 'broken' };
        const rounds: number[] = [];
        for (const stage of STAGES) {
          while (rounds.length < stage) rounds.push(play());
          const { verdict, estimate } = judgeRerun(rounds);
          if (verdict === 'slower') return { kind: 'slower', from, to, rise: estimate?.estimate ?? 0, evidence: undefined };
          if (verdict !== 'undecided') return { kind: 'not slower', maxRise: estimate?.high ?? 0 };
        }
        return { kind: 'undecided' };
      },
    };
    const to = known(this.#commits.at(-1), 'there is a commit').id;
    const whole = { from: 'good', to, rise: this.#levelOf(to), evidence: undefined };
    return searchCommits(whole, { history: this, instrument, signal: stop.signal });
  }

  async listLine(from: string, to: string): Promise<RangeCommit[]> {
    const commits = [...this.#ancestorsOf(to).difference(this.#ancestorsOf(from))];
    return mainLine({
      from: this.#find(from),
      to: this.#find(to),
      commits: this.#commits.filter((each) => commits.includes(each)),
    });
  }

  async selectReaching(_from: string, line: readonly RangeCommit[]): Promise<RangeCommit[]> {
    return line.filter(({ id }) => this.#find(id).looksUnrelated !== true);
  }

  async listRewrites(_parent: string, commit: string): Promise<string[]> {
    return this.#commits.filter(({ rewrites }) => rewrites === commit).map(({ id }) => id);
  }

  async findFork(one: string, other: string): Promise<string | undefined> {
    const shared = this.#ancestorsOf(one).intersection(this.#ancestorsOf(other));
    return this.#commits.findLast((each) => shared.has(each))?.id;
  }

  #find(id: string): MadeUpCommit {
    return known(
      this.#commits.find((each) => each.id === id),
      id,
    );
  }

  #ancestorsOf(id: string): Set<MadeUpCommit> {
    const found = new Set([this.#find(id)]);
    for (const { parents } of found) for (const parent of parents) found.add(this.#find(parent));
    return found;
  }

  #levelOf(id: string): number {
    return sum(this.#ancestorsOf(id), ({ factor = 1 }) => Math.log(factor));
  }
}
