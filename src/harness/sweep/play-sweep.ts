// Lets the variants take turns, round by round, until each table is settled.

import { known } from '../../runtime/assert.ts';
import { plural } from '../../runtime/numbers.ts';
import { sum } from '../../runtime/sum.ts';
import type { Surroundings } from '../compare/rounds/experiment.ts';
import { type JudgedTable, judgeVariants } from '../compare/variants/judge-variants.ts';
import type { VariantSeries } from '../compare/variants/reading.ts';
import type { FigureReading, SweepSubject } from './subjects/sweep-subject.ts';
import type { SweepOptions } from './sweep-options.ts';
import { describeTimeLeft, estimateTimeLeft, type OpenSubject } from './time-left.ts';
import type { PreparedSides } from './variant-sides.ts';

export type PlayContext = PreparedSides &
  Pick<SweepOptions, 'variants' | 'rounds' | 'budgetMs' | 'onStep' | 'onNote'> & { readonly notes: Set<string> };

interface PlayedSubject {
  readonly subject: SweepSubject;
  readonly looks: readonly number[];
  readonly readings: (FigureReading & { readonly round: number })[];
  /** Time of the latest round, or 0. */
  roundMs: number;
}

/** Resolves with what has been measured, also if the signal is aborted. */
export async function playSweep(
  subjects: readonly SweepSubject[],
  context: PlayContext,
  surroundings: Surroundings,
): Promise<JudgedTable[]> {
  const { clock, signal, random } = surroundings;
  const { budgetMs = Infinity } = context;
  const all = subjects.map((subject) => begin(subject, context));
  context.onNote(describePlan(all, context));
  const startMs = clock.now();
  let open = all;
  let order = context.sides;
  try {
    for (let round = 0; open.length > 0; round++) {
      if (clock.now() - startMs >= budgetMs) {
        context.notes.add(`The budget ended the sweep after ${plural(round, 'round')}`);
        break;
      }
      // Every second round reverses the order of the one before, so that a steady drift of the machine cancels out.
      order = round % 2 === 0 ? random.shuffle(order) : order.toReversed();
      const roundStartMs = clock.now();
      const estimate = estimateTimeLeft(
        open.map((played) => toOpenSubject(played, round)),
        startMs + budgetMs - roundStartMs,
      );
      for (const played of open) {
        const subjectStartMs = clock.now();
        for (const side of order) {
          if (hasEnded(played, side.variant)) continue;
          const left = round === 0 ? '' : `, ${describeTimeLeft(estimate, clock.now() - roundStartMs)}`;
          context.onStep(`round ${round + 1}${left}: ${side.name}, ${played.subject.figure.name}`);
          for (const reading of await played.subject.measure(side, round, surroundings))
            played.readings.push({ ...reading, round });
        }
        played.roundMs = clock.now() - subjectStartMs;
      }
      open = open.filter((played) => !isDone(played, round + 1, all, context));
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return all.flatMap((played) => judge(played, all, context));
}

function begin(subject: SweepSubject, { rounds, failures }: PlayContext): PlayedSubject {
  const readings = [...failures].map(([variant, reason]) => ({ variant, round: 0, problem: { kind: 'error', reason } as const }));
  return { subject, looks: rounds === undefined ? subject.looks : [rounds], readings, roundMs: 0 };
}

/** A variant that cannot run, or has given a wrong result, gets no further turn. */
function hasEnded({ readings }: PlayedSubject, variant: number): boolean {
  const isFinal = ({ problem }: FigureReading): boolean => problem?.kind === 'error' || problem?.kind === 'violation';
  return readings.some((reading) => reading.variant === variant && isFinal(reading));
}

function isDone(played: PlayedSubject, rounds: number, all: readonly PlayedSubject[], context: PlayContext): boolean {
  if (rounds >= lastLook(played) || context.sides.every(({ variant }) => hasEnded(played, variant))) return true;
  return played.looks.includes(rounds) && judge(played, all, context).every(({ isSettled }) => isSettled);
}

function lastLook({ looks }: PlayedSubject): number {
  return known(looks.at(-1), 'a subject has looks');
}

function judge(played: PlayedSubject, all: readonly PlayedSubject[], { variants }: PlayContext): JudgedTable[] {
  const tests = sum(all, (each) => each.looks.length * listSeries(each).length);
  const seeksSteps = variants.some(({ commit }) => commit !== undefined);
  return listSeries(played).map((series) => judgeVariants(series, { variants, tests, seeksSteps }));
}

function listSeries({ subject, readings }: PlayedSubject): VariantSeries[] {
  const figures = new Map(readings.flatMap(({ figure }) => (figure === undefined ? [] : [[figure.name, figure] as const])));
  if (figures.size === 0) return [{ figure: subject.figure, readings }];
  return [...figures.values()].map((figure) => ({
    figure,
    readings: readings.filter((reading) => reading.figure === undefined || reading.figure.name === figure.name),
  }));
}

function describePlan(all: readonly PlayedSubject[], { sides }: PlayContext): string {
  const fewest = Math.min(...all.flatMap(({ looks }) => looks));
  const most = Math.max(...all.map(lastLook));
  const rounds = fewest === most ? plural(most, 'round') : `${fewest} rounds, and up to ${most} if they are close`;
  const estimate = most > 1 ? ' The first round shows how long that is.' : '';
  return `Measuring ${plural(sides.length, 'variant')} takes ${rounds}.${estimate} Ctrl-C keeps what has been measured.`;
}

function toOpenSubject({ roundMs, looks }: PlayedSubject, rounds: number): OpenSubject {
  return { roundMs, roundsLeft: looks.map((look) => look - rounds).filter((left) => left > 0) };
}
