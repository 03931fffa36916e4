// The parts of the screen that only `bench` has. It is the first command of a newcomer, so it explains its words.

import type { Run } from '../../../result/schema.ts';
import { fixedLines, type ScreenPart } from '../layout/fit-screen.ts';
import { hang, type Style } from '../layout/text.ts';
import { commandLine } from '../verdict/next-steps.ts';

type Row = readonly [label: string, text: string];

const LEGEND: readonly Row[] = [
  ['registers', 'reads, writes and compare-and-sets (cas), which are refused if the value differs'],
  ['elements', 'additions to a set; an acknowledged one that is missing at the end is "lost"'],
  ['failed', `no success after the client's retries; a "dropped" operation could not be started`],
  ['phases', '"baseline" is before any fault, and "recovery" is the time allowed after one'],
  ['thresholds', 'limits, with times in ms; first_write is from a fault to the next successful write'],
  ['correct', 'nothing is lost, and the nodes respond as a single copy would (linearizability)'],
];

/** Says what the standard scenarios measure. */
export function benchLegend({ microbenchmarks }: Run, style: Style, width: number): ScreenPart {
  const heading = (title: string, text: string): string[] => [
    '',
    ...hang(`  ${title}  `, text, width).map((line, at) => (at === 0 ? line.replace(title, style.strong(title)) : line)),
  ];
  return fixedLines([
    ...(microbenchmarks.length > 0 ? [] : heading('microbenchmarks', "none ran; a project's own belong in bench/ or *.bench.*")),
    ...heading('scenarios', 'these run on the built-in replicated store, not on your application'),
    ...LEGEND.flatMap(([label, text]) => hang(`    ${label.padEnd('thresholds'.length)}  `, text, width)).map(style.faint),
  ]);
}

/** Lists the commands for what `bench` did not show. */
export function afterBench({ scenarios, microbenchmarks }: Run, style: Style): ScreenPart {
  const rows: Row[] = [];
  if (microbenchmarks.length > 0) rows.push(['microbenchmarks only', commandLine(['micro'])]);
  if (!scenarios.some(({ target }) => target === 'docker'))
    rows.push(['in containers', commandLine(['bench', '--target', 'docker'])]);
  if (scenarios.every(({ traces }) => traces?.page === undefined))
    rows.push(['Grafana, Jaeger', `${commandLine(['stack', 'up'])}, then run it again`]);
  if (microbenchmarks.length > 0) rows.push(['against a commit', commandLine(['gate', '--base', 'HEAD~1'])]);
  else rows.push(['your application', commandLine(['run', 'compose.yaml', '--url', '/'])]);
  const labelWidth = Math.max(...rows.map(([label]) => label.length));
  return fixedLines(['', ...rows.map(([label, text]) => `  ${style.faint(label.padEnd(labelWidth))}  ${text}`)]);
}
