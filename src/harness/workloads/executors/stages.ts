import { z } from 'zod';
import type { Duration } from '../../../runtime/duration.ts';
import { sum } from '../../../runtime/sum.ts';
import { duration, options } from '../../options/options.ts';

/** Part of a ramp: a straight line from the previous target to this one. */
export interface Stage {
  /**
   * The rate or number of users at the end of the stage.
   * @remarks This target is reached in a straight line.
   */
  readonly target: number;
  /** How long the stage lasts. 0 makes a jump. */
  readonly duration: Duration;
}

export interface ValidStage {
  readonly target: number;
  readonly durationMs: number;
}

export interface Ramp {
  readonly stages: readonly ValidStage[];
  /** Sum of all stages. */
  readonly durationMs: number;
}

/** Schema for one or more stages. `example` is a target for messages. */
export function stages(target: z.ZodNumber, example: number) {
  const one = options(
    { target, duration: duration({ zero: 'allowed' }) },
    `a stage such as { target: ${example}, duration: '30s' }`,
  );
  const message = `must be a list of at least one stage such as { target: ${example}, duration: '30s' }`;
  const list = z.array(one, message).min(1, message);
  return list as unknown as z.ZodType<z.output<typeof list>, readonly Stage[]>;
}

export function rampOf(input: readonly { readonly target: number; readonly duration: number }[]): Ramp {
  const all = input.map(({ target, duration: durationMs }): ValidStage => ({ target, durationMs }));
  return { stages: all, durationMs: sum(all, ({ durationMs }) => durationMs) };
}

/** Returns the load with all stages stretched in proportion. */
export function withRampOf<T extends Ramp>(load: T, durationMs: number): T {
  const scale = durationMs / load.durationMs;
  return { ...load, stages: load.stages.map((stage) => ({ ...stage, durationMs: stage.durationMs * scale })), durationMs };
}

export function highestOf(start: number, { stages: all }: Ramp): number {
  return Math.max(start, ...all.map(({ target }) => target));
}

/** Reports a ramp that takes no time or never rises above 0. */
export function rampProblems(path: string, startName: string, start: number, { stages: all, durationMs }: Ramp): string[] {
  if (durationMs === 0) return [`${path}.stages must have a total duration above 0`];
  const rises = all.some((stage, at) => stage.durationMs > 0 && (all[at - 1]?.target ?? start) + stage.target > 0);
  if (rises) return [];
  const targets = all.map(({ target }) => target).join(', ');
  return [`${path}.stages must rise above 0 for some time, but they stay at 0 (${startName} ${start}, targets ${targets})`];
}
