// What a run prints by default: one screen. `summary.ts` has everything.

import { dirname } from 'node:path';
import type { Microbenchmark, Run } from '../../result/schema.ts';
import { clip, fitScreen, RANK, type ScreenPart } from './fit-screen.ts';
import { commandLine } from './next-steps.ts';
import { formatCount, formatNanoseconds } from '../../../runtime/numbers.ts';
import { outcomeOf } from './outcome.ts';
import { slowestLink, tracePlaces } from './path-table.ts';
import { scenarioParts, SPACE } from './screen-parts.ts';
import { renderSummary, type SummaryOptions } from './summary.ts';
import { hang, layoutOf, plainDeep, type Style, wrapFacts } from './text.ts';

/**
 * Most lines, by command. With what is printed before them, by npm too, the default loads of `http`
 * and `grpc` take 25 lines, and `npm run bench` 60.
 */
const MAX_LINES: ReadonlyMap<string | undefined, number> = new Map([
  ['http', 21],
  ['grpc', 21],
  ['bench', 42],
]);
const LINES_OF_A_SCENARIO = 40;
const REASON_LINES = 4;

/** Ends in a newline. Text from the run cannot contain terminal escapes. */
export function renderScreen(original: Run, options: SummaryOptions): string {
  // The table of microbenchmarks, or of the cost of tracing, is all that such a run has.
  if (original.scenarios.length === 0) return renderSummary(original, options);
  const run = plainDeep(original);
  const { style, width } = layoutOf(options);
  const { path, page } = plainDeep(options);
  const parts = [
    ...microbenchmarks(run.microbenchmarks, style, width),
    ...run.scenarios.flatMap((scenario) => [GAP, ...scenarioParts(scenario, style, width, dirname(path))]),
    GAP,
    ...verdict(run, style, width),
    SPACE,
    places(run, { path, page }, style),
  ];
  const lines = fitScreen(parts, MAX_LINES.get(run.command[0]) ?? LINES_OF_A_SCENARIO * run.scenarios.length);
  return `${lines.filter((line, at) => line !== '' || lines[at - 1] !== '').join('\n')}\n`;
}

const GAP: ScreenPart = { rank: RANK.fixed, items: [['']] };

/** The first of each suite stands for it. Those that failed are among the reasons. */
function microbenchmarks(all: readonly Microbenchmark[], style: Style, width: number): ScreenPart[] {
  if (all.length === 0) return [];
  const measured = all.filter(({ nanoseconds }) => nanoseconds !== undefined);
  const facts = [...Map.groupBy(measured, ({ id }) => id.split('/')[0]).values()].flatMap(([first]) =>
    first?.nanoseconds === undefined ? [] : [`${first.id} ${formatNanoseconds(first.nanoseconds.median)}`],
  );
  const words = `${formatCount(measured.length)} measured · medians of the first of each suite`;
  return [
    { rank: RANK.fixed, items: [['', `  ${style.strong('microbenchmarks')}  ${style.faint(words)}`]] },
    { rank: RANK.aside, items: wrapFacts(facts, ' ·', width - 4).map((line) => [`    ${line}`]), keep: 2 },
  ];
}

function verdict(run: Run, style: Style, width: number): ScreenPart[] {
  // Thresholds have their rows above. But a row does not show that it made the run invalid.
  const { passed, words, reasons } = outcomeOf(run, 'threshold');
  const outcome = passed ? style.good(`✓ ${words}`) : style.bad(`✗ ${words}`);
  return [
    { rank: RANK.fixed, items: [[`  ${outcome} ${style.faint(`(exit code ${run.exit.code})`)}`]] },
    {
      rank: RANK.verdict,
      items: reasons.map((reason) => clip(hang('    - ', reason, width), REASON_LINES, width)),
      keep: 1,
      more: (count) => `    - and ${formatCount(count)} more`,
    },
  ];
}

/** Paths and commands stay whole, so that they can be copied. */
function places({ scenarios }: Run, { path, page }: { path: string; page: string | undefined }, style: Style): ScreenPart {
  const traced = scenarios.flatMap(({ traces }) => traces ?? []);
  const [link] = traced.flatMap((traces) => slowestLink(traces) ?? []);
  const rows = [
    page === undefined ? ['result', path] : ['page', page],
    ...[...new Set(traced.flatMap(tracePlaces))].map((where) => ['traces', where]),
    ...(link === undefined ? [] : [['trace', link]]),
    ['more', commandLine(['report', dirname(path)])],
  ];
  return {
    rank: RANK.fixed,
    items: rows.map(([label = '', text]) => [`  ${style.faint(label.padEnd('result'.length))}  ${text}`]),
  };
}
