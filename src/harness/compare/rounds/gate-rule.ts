// The rule of the gate, from rounds to a verdict. It is fixed before anything is measured, and is
// only arithmetic, so that recorded rounds can be judged again.
//
// A round is one number, ln(median of HEAD / median of BASE), from a fresh process of each. The
// rule tests a benchmark after 10, 20 and 30 rounds, until it finds a verdict. As in sequential
// analysis, each of these tests is called a look:
//
//   slower     The signed-rank test says so, one-sided at 0.5 % for all benchmarks and looks
//              together, and the estimate is above 3 %.
//   faster     The same on the other side.
//   same       The interval lies within 5 % on both sides. All looks together call a true
//              difference of 5 % the same in at most 5 % of cases. An estimate above 3 % waits for
//              the last look, because among many benchmarks a slowdown needs more than ten rounds.
//   undecided  None of these yet.
//
// Three looks must not triple the error rate. So each spends a share of the level, and the shares
// add up to the level (Bonferroni's inequality with weights). The p of a benchmark is its least
// p(look) / share(look) so far, adjusted over the benchmarks by Holm's method. Ten rounds cannot
// use a smaller first share: if all are slower, p = 2^-10 = 0.098 %, and 0.5 % * 0.2 = 0.1 %.
//
// Most benchmarks have not changed, and need not wait for a look: from the seventh round on, rounds
// that agree closely are the same (agreement.ts). That can end a measurement, never raise an alarm.
//
// Ranks cannot tell a factor of 100 from one of 1.01. So huge changes have a rule of their own
// (`HUGE`), which needs only four rounds, and so does memory (`GROWN`), which hardly varies.

import { known } from '../../../runtime/assert.ts';
import { plural } from '../../../runtime/numbers.ts';
import { roundsUntilAgreement } from '../statistics/agreement.ts';
import { holm } from '../statistics/holm.ts';
import { condense, estimateDifference, type PairedEstimate, signedRankTest } from '../statistics/signed-rank.ts';

export interface Look {
  readonly rounds: number;
  /** Share of each significance level that this look (scheduled test) may use. The shares of all looks add up to 1. */
  readonly share: number;
}

export const LOOKS: readonly Look[] = [
  { rounds: 10, share: 0.2 },
  { rounds: 20, share: 0.3 },
  { rounds: 30, share: 0.5 },
];

/**
 * Looks for what would otherwise leave the gate without an answer. They share a second level of the same size, so that the usual
 * looks keep their power.
 */
export const LATE_LOOKS: readonly Look[] = [60, 120, 240, 480, 960].map((rounds) => ({ rounds, share: 0.2 }));

/**
 * A change is huge if each of the first four rounds is beyond a factor of 1.5, in the same direction. In 4,420 recorded rounds of
 * the same code (by `gate --validate`, some on a busy machine), 12 were beyond that factor, in either direction. To be safe,
 * `chance` assumes seven times that rate: 2 % in one direction. Four such rounds in a row then have a probability of 1.6e-7, far
 * below the significance level for a thousand benchmarks.
 */
export const HUGE = { rounds: 4, change: Math.log(1.5), chance: 0.02 } as const satisfies Leap;

/**
 * Memory has changed if each of the first ten rounds is beyond 10 %, in the same direction. To be safe, `chance` assumes that a
 * quarter of all rounds of unchanged code are beyond 10 %, far more than observed. Ten such rounds in a row then have a
 * probability of 1e-6.
 */
export const GROWN = { rounds: 10, change: Math.log(1.1), chance: 0.25 } as const satisfies Leap;

/**
 * A time with few samples has changed if each of its first ten pairs is beyond a factor of 1.5. Single samples that scatter by
 * 40 % exceed that factor in a quarter of their pairs. Among many routes, ranks would need twenty pairs.
 */
export const SUSTAINED = { ...GROWN, change: HUGE.change } as const satisfies Leap;

/** A shortcut rule for large changes: the verdict is reached early if each of the first `rounds` rounds exceeds `change`. */
export interface Leap {
  readonly rounds: number;
  /** ln of the ratio that each round must exceed. */
  readonly change: number;
  /** Assumed probability that a round of unchanged code exceeds `change` in one direction. */
  readonly chance: number;
}

/** Probability that a gate calls any unchanged benchmark slower. Likewise for faster. */
export const CHANGE_LEVEL = 0.005;

/** Accepted probability that a true difference as large as `CLOSELY` gets the verdict 'same'. */
export const SAME_LEVEL = 0.05;

/** Smallest slowdown that is reported (3 %), as ln of the ratio. */
export const MIN_CHANGE = Math.log(1.03);

/** Differences below this limit (5 %, as ln of the ratio) can get the verdict 'same'. */
export const CLOSELY = Math.log(1.05);

export type GateWord = 'slower' | 'faster' | 'same' | 'undecided';

export interface Judgement {
  readonly verdict: GateWord;
  /**
   * Number of rounds on which the verdict is based. Without a verdict, the number of rounds at the latest scheduled test (see
   * `LOOKS`), or 0 before the first test.
   */
  readonly rounds: number;
  /** Number of all measured rounds, including those after the test that `rounds` refers to. */
  readonly measured: number;
  /** Estimate of ln(HEAD / BASE) from the judged rounds, or from all rounds before the first scheduled test. */
  readonly estimate: PairedEstimate | undefined;
  /** p-values, adjusted for the number of tests so far and of benchmarks. 1 before the first scheduled test. */
  readonly pSlower: number;
  readonly pFaster: number;
}

/** Returns ln of the smallest ratio that counts as slower for a benchmark. Smaller differences count as the same. */
export type LeastChanges = (id: string) => number;

interface State {
  /** p-values over the scheduled tests so far, not yet adjusted for the number of benchmarks. */
  pSlower: number;
  pFaster: number;
  judgement: Judgement;
}

/**
 * Judges each benchmark at the first scheduled test (see `LOOKS`) that reaches a verdict. Rounds after the verdict are ignored. A
 * scheduled test uses only its own number of rounds, however many were measured. So this function can be called after every test,
 * and again for all rounds.
 * @param benchmarks the rounds of each, in the order in which they were measured
 */
export function judgeRounds(
  benchmarks: ReadonlyMap<string, readonly number[]>,
  leastChange: LeastChanges = () => MIN_CHANGE,
  leaps: readonly Leap[] = [HUGE],
): Map<string, Judgement> {
  return judgeLooks(benchmarks, leastChange, leaps, (id, rounds) =>
    roundsUntilAgreement(rounds, Math.max(CLOSELY, leastChange(id))),
  );
}

/**
 * Judges the extra rounds that confirm a slowdown. They cannot end early as 'same' (agreement.ts); only a scheduled test decides
 * that.
 */
export function judgeRerun(rounds: readonly number[], leastChange = MIN_CHANGE, leap: Leap = HUGE): Judgement {
  return known(judgeLooks(new Map([['', rounds]]), () => leastChange, [leap]).get(''), 'it is judged');
}

/**
 * Judges benchmarks at the scheduled tests, `LOOKS`.
 * @param agreement returns the number of rounds after which a benchmark counts as the same without such a test, if any
 */
export function judgeLooks(
  benchmarks: ReadonlyMap<string, readonly number[]>,
  leastChange: LeastChanges = () => MIN_CHANGE,
  leaps: readonly Leap[] = [HUGE],
  agreement: (id: string, rounds: readonly number[]) => number | undefined = () => undefined,
): Map<string, Judgement> {
  const states = new Map([...benchmarks].map(([id, rounds]) => [id, judgeLeap(rounds, benchmarks.size, leastChange(id), leaps)]));
  const roundsOf = (id: string) => known(benchmarks.get(id), 'every state is of a benchmark');
  for (const look of [...LOOKS, ...LATE_LOOKS]) {
    for (const [id, state] of LOOKS.includes(look) ? states : []) {
      const rounds = state.judgement.verdict === 'undecided' ? agreement(id, roundsOf(id).slice(0, look.rounds - 1)) : undefined;
      if (rounds === undefined) continue;
      const estimate = estimateDifference(roundsOf(id).slice(0, rounds), confidenceAt(look));
      state.judgement = { ...state.judgement, verdict: 'same', rounds, estimate };
    }
    const due = [...states].filter(
      ([id, { judgement }]) => judgement.verdict === 'undecided' && roundsOf(id).length >= look.rounds,
    );
    if (due.length === 0) continue;
    for (const [id, state] of due) {
      const { above, below } = signedRankTest(condense(roundsOf(id).slice(0, look.rounds)));
      state.pSlower = Math.min(state.pSlower, above / look.share);
      state.pFaster = Math.min(state.pFaster, below / look.share);
    }
    const slower = adjusted(states, 'pSlower');
    const faster = adjusted(states, 'pFaster');
    for (const [id, state] of due) {
      const [pSlower, pFaster] = [known(slower.get(id), 'each has one'), known(faster.get(id), 'each has one')];
      state.judgement = judgeAt(look, roundsOf(id), pSlower, pFaster, leastChange(id));
    }
  }
  return new Map([...states].map(([id, { judgement }]) => [id, judgement]));
}

/** An undecided benchmark counts as harmless if it is at most 20 % slower. The value is ln of that ratio. */
export const HARMLESS = Math.log(1.2);
/** Two-sided confidence of an interval whose ends have 93 % each. */
const BOUND_CONFIDENCE = 0.86;

/** Returns the interval that bounds a difference which no test has found. Reports print the same one. Needs one round. */
export function boundDifference(rounds: readonly number[]): PairedEstimate {
  return estimateDifference(condense(rounds), BOUND_CONFIDENCE);
}

/** Whether the interval lies wholly above the slowdown that may pass. Two or three rounds must each show a doubling. */
export function isSuspected(rounds: readonly number[], leastChange = MIN_CHANGE): boolean {
  if (rounds.length < 2) return false;
  const { low, confidence } = boundDifference(rounds);
  return low > Math.max(confidence >= BOUND_CONFIDENCE ? HARMLESS : Math.LN2, leastChange);
}

/**
 * Whether an undecided benchmark is harmless: its rounds rule out a slowdown above 20 % (or `leastChange`, if larger), and do not
 * suggest a smaller slowdown either. Always false for fewer than four rounds.
 */
export function isHarmless(rounds: readonly number[], leastChange = MIN_CHANGE): boolean {
  if (rounds.length === 0) return false;
  const { low, high, confidence } = boundDifference(rounds);
  return confidence >= BOUND_CONFIDENCE && high <= Math.max(HARMLESS, leastChange) && low <= leastChange;
}

export type CutShort = 'the budget' | 'the interruption' | 'another regression';

/**
 * Returns the final verdict. A slowdown counts only if a rerun confirms it. The rerun's rounds are judged without the first
 * rounds. An unconfirmed slowdown is undecided.
 * @param by what ended the measuring, if it was cut short
 */
export function conclude(
  first: Judgement,
  rerun: Judgement | undefined,
  by: CutShort = 'the budget',
): { readonly verdict: GateWord; readonly reason?: string } {
  if (first.verdict === 'undecided') {
    const cut = cutShort(first, by);
    return { verdict: 'undecided', ...(cut !== undefined && { reason: cut }) };
  }
  if (first.verdict !== 'slower' || rerun?.verdict === 'slower') return { verdict: first.verdict };
  const seen = percent(first.estimate?.estimate ?? 0);
  if (rerun?.estimate === undefined)
    return { verdict: 'undecided', reason: `${seen} in the first rounds; ${by} left no time to confirm that` };
  const cut = rerun.verdict === 'undecided' ? cutShort(rerun, by) : undefined;
  const said = percent(rerun.estimate.estimate);
  const reason =
    cut === undefined
      ? `${seen} in the first rounds, but a second measurement did not confirm that: its result was ${said}`
      : `${seen} in the first rounds, and ${said} so far in the rerun, which was ${cut}`;
  return { verdict: 'undecided', reason };
}

/** Returns why an undecided benchmark got fewer than the maximum number of rounds, or undefined if it got all. */
function cutShort({ measured }: Judgement, by: CutShort): string | undefined {
  const most = known(LOOKS.at(-1), 'there is a last look').rounds;
  if (measured >= most) return undefined;
  if (by === 'another regression') return `stopped after ${plural(measured, 'round')}, because another figure is clearly worse`;
  return `cut short by ${by} after ${plural(measured, 'round')} of ${most}`;
}

/** Formats ln(ratio) as a change, such as '+5.2 %'. */
function percent(logarithm: number): string {
  const change = 100 * Math.expm1(logarithm);
  return `${change < 0 ? '-' : '+'}${Math.abs(change).toFixed(1)} %`;
}

/** Returns the confidence level of the two-sided interval at one scheduled test. */
function confidenceAt({ share }: Look): number {
  return 1 - 2 * CHANGE_LEVEL * share;
}

/** Judges a benchmark that has too few rounds for the first scheduled test. Only a shortcut rule (`Leap`) can decide then. */
function judgeLeap(rounds: readonly number[], benchmarks: number, leastChange: number, leaps: readonly Leap[]): State {
  const first = known(LOOKS[0], 'there is a first look');
  const confidence = confidenceAt(first);
  const isBeyond = (sign: 1 | -1, leap: Leap) =>
    rounds.length >= leap.rounds &&
    rounds.slice(0, leap.rounds).every((round) => sign * round > Math.max(leap.change, leastChange));
  const up = leaps.find((leap) => isBeyond(1, leap));
  const down = leaps.find((leap) => isBeyond(-1, leap) && agree(rounds.slice(0, leap.rounds)));
  const chanceOf = (leap: Leap | undefined) => (leap === undefined ? 1 : Math.min(1, benchmarks * leap.chance ** leap.rounds));
  const [pSlower, pFaster] = [chanceOf(up), chanceOf(down)];
  const verdict = pSlower <= CHANGE_LEVEL ? 'slower' : pFaster <= CHANGE_LEVEL ? 'faster' : 'undecided';
  const looked = verdict === 'undecided' ? 0 : ((up ?? down)?.rounds ?? 0);
  const judged = verdict === 'undecided' ? rounds : rounds.slice(0, looked);
  const estimate = judged.length === 0 ? undefined : estimateDifference(judged.slice(0, first.rounds), confidence);
  return { pSlower, pFaster, judgement: { verdict, rounds: looked, measured: rounds.length, estimate, pSlower, pFaster } };
}

/**
 * Whether the largest change among the rounds is at most 1.5 times the smallest. A very noisy benchmark can meet a shortcut rule
 * (`Leap`) by chance. A rerun catches a false 'slower', but 'faster' gets no rerun and needs this check.
 */
function agree(rounds: readonly number[]): boolean {
  const sizes = rounds.map(Math.abs);
  return Math.max(...sizes) <= 1.5 * Math.min(...sizes);
}

function adjusted(states: ReadonlyMap<string, State>, side: 'pSlower' | 'pFaster'): Map<string, number> {
  const ids = [...states.keys()];
  const all = holm([...states.values()].map((state) => Math.min(1, state[side])));
  return new Map(ids.map((id, at) => [id, known(all[at], 'as many as benchmarks')]));
}

function judgeAt(look: Look, all: readonly number[], pSlower: number, pFaster: number, leastChange: number): Judgement {
  const rounds = condense(all.slice(0, look.rounds));
  const estimate = estimateDifference(rounds, confidenceAt(look));
  const same = estimateDifference(rounds, 1 - 2 * SAME_LEVEL * look.share);
  const closely = Math.max(CLOSELY, leastChange);
  const verdict =
    pSlower <= CHANGE_LEVEL && estimate.estimate > leastChange
      ? 'slower'
      : pFaster <= CHANGE_LEVEL && estimate.estimate < -leastChange
        ? 'faster'
        : same.low > -closely && same.high < closely && (estimate.estimate <= leastChange || !LOOKS.slice(0, -1).includes(look))
          ? 'same'
          : 'undecided';
  return { verdict, rounds: look.rounds, measured: all.length, estimate, pSlower, pFaster };
}
