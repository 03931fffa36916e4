// The terminal summary of a run: the measurements in k6's order, the verdicts, and what to do next.

import { dirname } from 'node:path';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { headlineTable } from './figures/headline.ts';
import { type NextStep, nextSteps } from './verdict/next-steps.ts';
import { formatBytes, plural } from '../../../runtime/numbers.ts';
import { observerSection } from './causes/observer-section.ts';
import { outcomeOf } from './verdict/outcome.ts';
import { reasonsOf } from './verdict/reasons.ts';
import { layoutOf, plainDeep, type Style, table, type TextOptions } from './layout/text.ts';
import { type Block, GAP, drawing, paragraph, section, sentenceList, separate } from './layout/block.ts';
import { commitText, runOutcome } from './blocks/run.ts';
import { groupSection } from './sections/benchmark-groups.ts';
import { countSection, listTimed, timeSection } from './sections/microbenchmarks.ts';
import { sizedSection } from './sections/sized-benchmarks.ts';
import { coverageBlocks } from './blocks/coverage.ts';
import { fixedLines } from './layout/fit-screen.ts';
import { quote, series } from './layout/phrase.ts';
import { renderForTerminal } from './layout/terminal-renderer.ts';
import { verdictTable, verdictsOf } from './verdict/verdict-lines.ts';
import { wholeScenario } from './blocks/whole-scenario.ts';

export interface SummaryOptions extends TextOptions {
  /** Path of the result, as shown to the user. */
  readonly path: string;
  /** Path of the result's page, if there is one. */
  readonly page?: string;
  /** Commands to suggest. Default: depends on the outcome of the run. */
  readonly next?: readonly NextStep[];
}

/** Returns text that ends in a newline. Text from the run cannot contain terminal escapes. */
export function renderSummary(original: Run, options: SummaryOptions): string {
  const run = plainDeep(original);
  const { width } = layoutOf(options);
  const files = plainDeep({ ...options, next: options.next ?? nextSteps(run) });
  const blocks = separate([
    heading(run),
    ...run.scenarios.map((scenario) => wholeScenario(scenario, dirname(files.path), width)),
    timeSection(listTimed(run)),
    groupSection(run.microbenchmarks),
    countSection(run),
    sizedSection(run),
    observerSection(run.observerCost),
    section('verdicts', run.scenarios.flatMap(verdicts), { titleIn: 'rule' }),
    [runOutcome(run), sentenceList('-', outcomeOf(run).reasons), ...coverageBlocks(run.questions)],
    drawing((style) => [fixedLines(ending(files, style, width))]),
  ]);
  return renderForTerminal([GAP, ...blocks], options);
}

function heading({ id, profile, status, unfinished, environment: on }: Run): Block[] {
  const facts = [
    on.cpuModel,
    plural(on.cores, 'core'),
    formatBytes(on.memoryBytes),
    `${on.platform} ${on.kernel}`,
    `node ${on.nodeVersion}`,
    ...(on.containerised ? ['in a container'] : []),
    ...(on.ci ? ['in CI'] : []),
    `load ${on.loadAverage.map((load) => load.toFixed(2)).join(' ')}`,
    ...(on.git === undefined ? [] : [commitText(on.git)]),
  ];
  const title = [`windtunnel ${id}`, ...(profile === undefined ? [] : [`profile ${profile}`])].join(' · ');
  const blocks: Block[] = [
    paragraph(quote(title), { indent: 0, tone: 'strong' }),
    paragraph(series(facts.map(quote), ' ·'), { indent: 0, tone: 'faint' }),
  ];
  if (unfinished === true)
    blocks.push({ kind: 'alarm', label: 'UNFINISHED', text: 'the run was killed, or is still running; this is all it saved' });
  else if (status === 'interrupted')
    blocks.push({ kind: 'alarm', label: 'INTERRUPTED', text: 'this is what had been measured until then' });
  return blocks;
}

function verdicts(scenario: ScenarioResult): Block[] {
  return [
    { kind: 'heading', text: quote(scenario.name), facts: [] },
    ...reasonsOf(scenario).map((sentence) => paragraph(quote(sentence), { indent: 4 })),
    headlineTable(scenario),
    verdictTable(verdictsOf(scenario)),
  ];
}

function ending({ path, page, next = [] }: SummaryOptions, style: Style, width: number): string[] {
  const indent = 2 + 'result  '.length;
  const whole = next.map(({ command, why }) => [
    { text: command, paint: style.strong },
    { text: why, paint: style.faint },
  ]);
  // Never truncate a command, so that it can be copied. If a command and its explanation do not fit on one line, the explanation
  // goes on the next line.
  const isTight = next.some(({ command, why }) => indent + command.length + 2 + why.length > width);
  const lines = isTight
    ? whole.flatMap((cells) => cells.map(({ text, paint }) => ' '.repeat(indent) + paint(text)))
    : table(whole, { align: 'll', indent, width });
  return [
    `  ${style.faint('result')}  ${path}`,
    ...(page === undefined ? [] : [`  ${style.faint('page')}    ${page}`]),
    ...lines.map((line, at) => (at === 0 ? `  ${style.faint('next')}    ${line.slice(10)}` : line)),
  ];
}
