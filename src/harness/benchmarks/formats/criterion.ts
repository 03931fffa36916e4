// Parses the output of Criterion.rs under `cargo bench`. Criterion's files below target/ are not used, because their format is
// private, and because the files of deleted benchmarks stay there.

import { CARGO_BENCH, readTargets } from './cargo.ts';
import { type Format, refuseLine, type RunnerReading } from './format.ts';
import { scaleOf } from './units.ts';

/** Matches a line such as 'name time: [low estimate high]'. Lines about a change have percentages, and do not match. */
const ESTIMATE = /^(.*?)\btime: +\[([\d.]+) (\S+) ([\d.]+) (\S+) ([\d.]+) (\S+)\]$/;

/** Matches three values with units in any notation. */
const ANY_ESTIMATE = /\btime: +\[(?:[^\s%]+ [^\s%\]]+ ?){3}\]/;

export const criterion: Format = {
  name: 'Criterion',
  runner: {
    command: CARGO_BENCH,
    prints: /\btime: +\[[\d.]+ \S+ [\d.]+ \S+ [\d.]+ \S+\]/,
  },
  read({ text }) {
    const readings = readTargets(text, (line, previous): RunnerReading | undefined => {
      const [, name, low, lowUnit = '', typical, unit = '', high, highUnit = ''] = ESTIMATE.exec(line) ?? [];
      if (name === undefined) return ANY_ESTIMATE.test(line) ? refuseLine(line) : undefined;
      // Criterion prints a long name on a line of its own, before the times.
      const benchmark = name.trim() || previous;
      if (benchmark === '') refuseLine(line);
      const inUnit = (value: string | undefined, own: string) => (Number(value) * scaleOf(own).factor) / scaleOf(unit).factor;
      const interval95 = [inUnit(low, lowUnit), inUnit(high, highUnit)] as const;
      return { benchmark, unit, better: 'lower', values: [Number(typical)], interval95 };
    });
    return readings.length === 0 ? undefined : { readings };
  },
};
