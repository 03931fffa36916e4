// Plays a sweep in virtual time, on a subject whose readings a test chooses.

import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { JudgedTable } from '../../compare/variants/judge-variants.ts';
import type { VariantReading } from '../../compare/variants/reading.ts';
import type { SweptFigure } from '../../result/documents/sweep.ts';
import { type PlayContext, playSweep } from '../play-sweep.ts';
import type { SweepSubject } from '../subjects/sweep-subject.ts';
import { combineSettings, type Setting } from '../variants.ts';

export interface Turn {
  readonly variant: number;
  readonly round: number;
  /** The number of earlier turns. */
  readonly position: number;
  readonly random: Random;
  readonly interrupt: () => void;
}

export interface SweepStory extends Partial<Pick<PlayContext, 'rounds' | 'budgetMs' | 'failures'>> {
  readonly settings: readonly Setting[];
  readonly read: (turn: Turn) => Omit<VariantReading, 'variant'>;
  readonly figure?: Partial<SweptFigure>;
  readonly looks?: readonly number[];
  readonly seed?: number;
  readonly turnMs?: (round: number) => number;
}

export interface PlayedSweep extends JudgedTable {
  /** The variant of each turn. */
  readonly turns: readonly number[];
  /** The progress line of each turn. */
  readonly steps: readonly string[];
  readonly notes: readonly string[];
}

const TURN_MS = 10_000;

export async function playStory(story: SweepStory): Promise<PlayedSweep> {
  const { settings, read, looks = [5, 10, 20], seed = 1, rounds, budgetMs, failures = new Map<number, string>() } = story;
  const variants = combineSettings(settings, (_, value) => value);
  const sides = variants
    .map(({ name, variables }, variant) => ({ variant, name, variables, folder: '', project: '', checkout: undefined }))
    .filter(({ variant }) => !failures.has(variant));
  const clock = new VirtualClock();
  const random = new Random(seed);
  const controller = new AbortController();
  const turns: number[] = [];
  const subject: SweepSubject = {
    figure: { kind: 'scenario', name: 'shop', measure: 'mean', unit: 'ms', better: 'lower', ...story.figure },
    looks,
    measure({ variant }, round) {
      const reading = read({ variant, round, position: turns.length, random, interrupt: () => controller.abort() });
      controller.signal.throwIfAborted();
      turns.push(variant);
      clock.advance(story.turnMs?.(round) ?? TURN_MS);
      return Promise.resolve([{ ...reading, variant }]);
    },
  };
  const steps: string[] = [];
  const notes = new Set<string>();
  const context = {
    variants,
    sides,
    failures,
    rounds,
    budgetMs,
    notes,
    onStep: (step: string) => void steps.push(step),
    onNote: (note: string) => void notes.add(note),
  };
  const [judged] = await playSweep([subject], context, { clock, random, signal: controller.signal, core: undefined });
  return { ...(judged as JudgedTable), turns, steps, notes: [...notes] };
}
