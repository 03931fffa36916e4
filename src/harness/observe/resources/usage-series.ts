// The readings of one member, turned into figures for each interval between them.

import type { MemberFigure, MemberResources } from '../../result/parts/members.ts';
import type { Usage, UsageLimits } from '../../systems/members/seen-member.ts';

export type Figures = Partial<Record<MemberFigure, number>>;

export interface Interval {
  /** End of the interval, by the wall clock. */
  readonly wallMs: number;
  /** The figures of this interval. Empty if the member was down or did not respond. */
  readonly figures: Figures;
}

/** Minimum time between two readings. The kernel counts CPU time in steps of 10 ms, so a shorter interval is too imprecise. */
const SHORTEST_MS = 500;

const LEVELS = ['memoryBytes', 'processes', 'threads', 'openFiles'] as const;
const TOTALS = ['cpuSeconds', 'diskReadBytes', 'diskWrittenBytes'] as const;

export class UsageSeries {
  readonly source: MemberResources['source'];
  readonly intervals: Interval[] = [];
  /** Totals since the first reading, across restarts. */
  readonly totals: Partial<Record<(typeof TOTALS)[number], number>> = {};
  limits: UsageLimits | undefined;
  #last: { readonly wallMs: number; readonly usage: Usage | undefined } | undefined;

  constructor(source: MemberResources['source']) {
    this.source = source;
  }

  /** The latest reading. Undefined while the member is down. */
  get usage(): Usage | undefined {
    return this.#last?.usage;
  }

  /** Adds a reading. `usage` is undefined if the member is down or did not respond. */
  add(wallMs: number, usage: Usage | undefined): void {
    const last = this.#last;
    if (last !== undefined && wallMs - last.wallMs < SHORTEST_MS) return;
    this.#last = { wallMs, usage };
    this.limits = usage?.limits ?? this.limits;
    const before = last?.usage;
    for (const name of TOTALS)
      if (usage?.[name] !== undefined) this.totals[name] = (this.totals[name] ?? 0) + (growth(name, before, usage) ?? 0);
    const ms = usage?.takenMs && before?.takenMs ? usage.takenMs - before.takenMs : wallMs - (last?.wallMs ?? wallMs);
    this.intervals.push({ wallMs, figures: usage === undefined ? {} : figuresOf(before, usage, ms / 1_000) });
  }
}

/** Returns the growth of a total. Undefined if it has fallen, which means that the process was replaced. */
function growth(name: Exclude<keyof Usage, 'limits'>, before: Usage | undefined, now: Usage): number | undefined {
  const grown = (now[name] ?? NaN) - (before?.[name] ?? NaN);
  return grown >= 0 ? grown : undefined;
}

function figuresOf(before: Usage | undefined, now: Usage, seconds: number): Figures {
  const figures: Figures = {};
  const set = (figure: MemberFigure, value: number | undefined, per = 1, most = Infinity): void => {
    if (value !== undefined && per > 0) figures[figure] = Math.min(most, value / per);
  };
  for (const level of LEVELS) set(level, now[level]);
  set('cpu', growth('cpuSeconds', before, now), seconds);
  set('busiestThread', growth('threadSeconds', before, now), seconds, 1);
  set('cpuWait', growth('threadWaitSeconds', before, now), seconds, 1);
  set('throttled', growth('throttledPeriods', before, now), growth('periods', before, now) || 1, 1);
  set('diskReadBytes', growth('diskReadBytes', before, now), seconds);
  set('diskWrittenBytes', growth('diskWrittenBytes', before, now), seconds);
  return figures;
}
