// The list of scenarios for `run --list`: duration, members, needs and purpose.

import { formatDuration } from '../runtime/duration.ts';
import { sum } from '../runtime/sum.ts';
import { listScenarios, loadScenarios } from '../harness/scenario/discover.ts';
import { ScenarioError } from '../harness/options/options.ts';
import type { ValidScenario } from '../harness/scenario/valid-scenario.ts';
import { needsFaultControl, needsLinks, needsSimulatedDisks } from '../harness/scenario/fault-needs.ts';
import { workloadKind } from '../harness/workloads/registry.ts';
import { factsOf as systemFacts } from '../harness/systems/registry.ts';
import { hang, plainDeep, type Style, styleOf, table, wrap } from '../harness/report/text/layout/text.ts';

/** Minimum terminal width for a table. Narrower terminals get a paragraph per scenario. */
const WIDE = 110;

type Entry = { readonly name: string } & ({ readonly scenario: ValidScenario } | { readonly problems: readonly string[] });

export interface ListOptions {
  /** Terminal width in columns, at least 60. */
  readonly width: number;
  readonly colour: boolean;
}

/**
 * Returns the list as text that ends in a newline. Lists broken scenarios with their problems.
 * Throws ScenarioError if the folder cannot be read.
 */
export async function scenarioList(folder: string, { width, colour }: ListOptions): Promise<string> {
  const entries: Entry[] = [];
  for (const name of await listScenarios(folder)) entries.push(plainDeep(await entryOf(name, folder)));
  const style = styleOf(colour);
  const lines = width < WIDE ? entries.flatMap((entry) => paragraph(entry, style, width)) : wideTable(entries, style, width);
  return `${lines.join('\n')}\n`;
}

async function entryOf(name: string, folder: string): Promise<Entry> {
  try {
    const [scenario] = await loadScenarios([name], folder);
    if (scenario !== undefined) return { name, scenario };
    return { name, problems: ['cannot be loaded'] };
  } catch (error) {
    if (error instanceof ScenarioError) return { name, problems: error.problems };
    throw error;
  }
}

/** The columns are name, duration, members and needs. `words` is the scenario's description, or its problems. */
function factsOf(entry: Entry): { readonly columns: readonly [string, string, string, string]; readonly words: string } {
  if ('problems' in entry) return { columns: [entry.name, '', '', ''], words: `broken: ${entry.problems.join('; ')}` };
  const { name, totalDurationMs, system, description } = entry.scenario;
  const count = systemFacts(system).members.length;
  const members = count === 0 ? '' : String(count);
  return { columns: [name, formatDuration(totalDurationMs), members, needsOf(entry.scenario).join(', ')], words: description };
}

/** Lists what a scenario needs in order to run, such as other programs, links or FUSE. */
function needsOf({ faults, nemesis, system, loads }: ValidScenario): string[] {
  const all = [...faults, ...(nemesis?.mix ?? [])];
  return [
    ...systemFacts(system).needs,
    ...(all.some(needsLinks) ? ['links'] : []),
    ...(needsSimulatedDisks({ system, faults, nemesis }) ? ['FUSE'] : all.some(needsFaultControl) ? ['fault control'] : []),
    ...new Set(Object.values(loads).flatMap(({ workload }) => workloadKind(workload.kind).needs?.(workload) ?? [])),
  ];
}

function paragraph(entry: Entry, style: Style, width: number): string[] {
  const { columns, words } = factsOf(entry);
  const [name, lasts, members, needs] = columns;
  const facts = [lasts, members && `${members} ${members === '1' ? 'node' : 'nodes'}`, needs && `needs ${needs}`].filter(Boolean);
  const paint = 'problems' in entry ? style.bad : (text: string) => text;
  return [
    ...hang(facts.length === 0 ? '' : `${name}  `, facts.length === 0 ? name : facts.join(' · '), width).map((line, at) =>
      at === 0 ? style.strong(line.slice(0, name.length)) + style.faint(line.slice(name.length)) : style.faint(line),
    ),
    ...wrap(words, width - 2).map((line) => `  ${paint(line)}`),
  ];
}

function wideTable(entries: readonly Entry[], style: Style, width: number): string[] {
  const heads = ['name', 'lasts', 'nodes', 'needs', 'what it teaches'];
  const facts = entries.map((entry) => ({ ...factsOf(entry), isBroken: 'problems' in entry }));
  const taken = [0, 1, 2, 3].map((column) =>
    Math.max(heads[column]?.length ?? 0, ...facts.map(({ columns }) => columns[column]?.length ?? 0)),
  );
  const room = width - sum(taken, (each) => each + 2);
  const rows = facts.flatMap(({ columns, words, isBroken }) =>
    wrap(words, room).map((line, at) => [
      { text: at === 0 ? columns[0] : '', paint: style.strong },
      ...columns.slice(1).map((text) => (at === 0 ? text : '')),
      { text: line, ...(isBroken && { paint: style.bad }) },
    ]),
  );
  return table([heads.map((text) => ({ text, paint: style.faint })), ...rows], { align: 'lrrll', indent: 0, width, elastic: 4 });
}
