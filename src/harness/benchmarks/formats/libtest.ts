// Parses the output of Rust's own `#[bench]` functions, which the crate `bencher` prints too.

import { CARGO_BENCH, readTargets } from './cargo.ts';
import { type Format, refuseLine, type RunnerReading } from './format.ts';

/**
 * Matches a line such as 'test sum ... bench: 3,487.69 ns/iter (+/- 25.88)'. The value is the median. With -q, the line begins with
 * a character for each test before it. Criterion prints this format too, in the unit of its measurement, such as cycles.
 */
const RESULT = /^[.i]*test (.+?) +\.\.\. bench: +(\d[\d,]*(?:\.\d+)?) (\S+\/iter)\b/m;

/** Matches the end of a result, also if a benchmark's own output has separated it from its name. */
const ANY_RESULT = /(?:^|\.\.\. )bench: .*\/iter\b/;

export const libtest: Format = {
  name: 'libtest',
  runner: { command: CARGO_BENCH, prints: RESULT },
  read({ text }) {
    const readings = readTargets(text, (line): RunnerReading | undefined => {
      const [, benchmark, value = '', unit = ''] = RESULT.exec(line) ?? [];
      if (benchmark !== undefined) return { benchmark, unit, better: 'lower', values: [Number(value.replaceAll(',', ''))] };
      return ANY_RESULT.test(line) ? refuseLine(line) : undefined;
    });
    return readings.length === 0 ? undefined : { readings };
  },
};
