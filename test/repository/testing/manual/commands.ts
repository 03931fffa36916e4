// The generated parts of docs/reference/cli.md.

import type { Command, OptionSpec } from '../../../../src/cli/command.ts';
import { blocks, code, groupedTable, linkTo, linkToHeading, prose, sentence } from './markdown.ts';

/** One flag, as a command declares it. */
interface Flag {
  readonly name: string;
  readonly command: string;
  readonly group: string;
  readonly cells: readonly string[];
}

/** A flag that several commands declare with the same name, default and meaning. */
interface SharedFlag extends Omit<Flag, 'command'> {
  readonly commands: readonly string[];
}

/** The group of flags that name none. */
const NO_GROUP = 'Options';

/** Passages that `--help` needs in full, but that the top of cli.md or another page of the reference has too. */
const ON_OTHER_PAGES: readonly (readonly [passage: RegExp, link: string])[] = [
  [/; may be repeated/, ''],
  [/Formats: Go, .*/, 'docs/reference/benchmarks.md lists the formats'],
  [/An entry applies only until it is merged,[^]*?does\snot\./, 'docs/reference/pull-requests.md says when an entry applies.'],
  [/Such an entry never expires,[^]*?is\smerged\./, ''],
  [/It fails if a time, rate or size[^]*?code\sis\s96\./, 'docs/reference/benchmarks.md has the limits.'],
  [/Every\srun\salso\smeasures[^]*?slower\scode\.\s/, ''],
  [/Supported\sformats\sare[^]*?to\swrite\sone\./, 'docs/reference/histories.md describes the formats and models.'],
  [/Scenarios\sof\sWindtunnel's\sbuilt-in[^]*?or\sbenchmark\./, ''],
  [/^SYSTEM is compose files[^]*?API_PASSWORD\./m, ''],
  [/^Models, and their functions:(?:\n .*)+/m, ''],
  [
    /^Each commit is checked out into[^]*?to\sthe\snext\swrite\./m,
    'docs/reference/benchmarks.md has the rules for verdicts, affected benchmarks, mean times, memory, counted instructions and services.',
  ],
  [/Such\sa\sfile\shas\sthe\sdate[^]*?last\schange\./, 'docs/reference/benchmarks.md says how such a file is dated.'],
  [
    /text \(the whole summary, printed\).*use - as FILE to print it/,
    'docs/reference/results.md lists the reporters and their files',
  ],
];

/** Paragraphs that tell how a command works inside, or that a guide has too. Only `--help` prints them. */
const ONLY_IN_HELP: readonly RegExp[] = [
  /^Requests start at a constant rate\./,
  /^Calls start at a constant rate,/,
  /^The scenario imports /,
  /^Each failure test causes one failure,/,
  /^--validate tests the gate itself,/,
  /^The command reads the saved results of runs and gates,/,
  /^The command finds the commits at which a metric changed/,
  /^Each seed simulates a small cluster:/,
  /^To run only your microbenchmarks,/,
  /^The standard scenarios are /,
  /^The image contains your installed versions /,
  /^The first start pulls three images /,
  /^With a system and a load, init writes /,
  /^A hunt runs the load again /,
  /^Deterministic counts \(/,
  /^Compares GOOD and BAD as the gate does,/,
  /^While the stack runs,/,
  /^SYSTEM may also be a built-in scenario /,
  /^--tls makes certificates /,
  /^A parameter that looks like a number /,
];

export function commandParts(commands: readonly Command[]): Record<string, string> {
  const [ours, users] = [commands.filter(({ internal }) => internal), commands.filter(({ internal }) => !internal)];
  const shared = findSharedFlags(users);
  return {
    overview: `The commands are ${users.map(({ name }) => linkTo(name)).join(', ')}.`,
    commands: blocks(...users.map((command) => commandSection(command, '##', shared)), sharedSection(shared)),
    internal: blocks(...ours.map((command) => commandSection(command, '###', []))),
  };
}

function listFlags({ name: command, options }: Command): Flag[] {
  return Object.entries(options).map(([name, spec]) => ({
    name,
    command,
    group: spec.group ?? NO_GROUP,
    cells: rowOf(name, spec),
  }));
}

/** If commands put a flag into different groups, the first named group counts. */
function findSharedFlags(commands: readonly Command[]): SharedFlag[] {
  const byRow = Map.groupBy(commands.flatMap(listFlags), ({ cells }) => cells.join('\n'));
  return [...byRow.values()].flatMap((uses) => {
    const flag = uses.find(({ group }) => group !== NO_GROUP) ?? uses[0];
    return flag === undefined || uses.length < 2 ? [] : [{ ...flag, commands: uses.map(({ command }) => command) }];
  });
}

function commandSection(command: Command, level: string, allShared: readonly SharedFlag[]): string {
  const { name, summary, arguments: args, notes = '', moreNotes = '' } = command;
  const flags = listFlags(command);
  const shared = allShared.filter(({ commands }) => commands.includes(name));
  const own = flags.filter((flag) => !shared.some((each) => each.name === flag.name));
  const usage = [name, args, flags.length > 0 ? '[options]' : ''].filter((part) => part !== '').join(' ');
  const tables = byGroup(own).map(([group, some]) =>
    groupedTable(
      [group === NO_GROUP ? 'flag' : `flag (${group.toLowerCase()})`, 'default', 'meaning'],
      some.map(({ cells }) => cells),
    ),
  );
  const links = byGroup(shared).map(([group]) => linkToHeading(sharedHeading(group)).replace('[Shared flags: ', '['));
  return blocks(
    `${level} ${code(name)}`,
    `${prose(sentence(summary))} Usage: ${code(usage)}`,
    ...tables,
    links.length === 0 ? '' : `It also takes these shared flags: ${links.join(', ')}.`,
    ...notesOf(linkToPages(`${notes}\n\n${moreNotes}`)),
  );
}

function sharedSection(shared: readonly SharedFlag[]): string {
  if (shared.length === 0) return '';
  return blocks(
    '## Flags of several commands',
    ...byGroup(shared).flatMap(([group, some]) => [
      `### ${sharedHeading(group)}`,
      ...[...Map.groupBy(some, ({ commands }) => commands.map(code).join(', '))].map(([commands, flags]) =>
        groupedTable(
          [`flag of ${commands}`, 'default', 'meaning'],
          flags.map(({ cells }) => cells),
        ),
      ),
    ]),
  );
}

function sharedHeading(group: string): string {
  return `Shared flags: ${group === NO_GROUP ? 'general' : group.toLowerCase()}`;
}

function byGroup<T extends Pick<Flag, 'group'>>(flags: readonly T[]): [string, T[]][] {
  return [...Map.groupBy(flags, ({ group }) => group)];
}

function rowOf(name: string, spec: OptionSpec): string[] {
  const { short, placeholder, valueIfMatches, multiple, description, defaultText = '' } = spec;
  const value = valueIfMatches === undefined ? ` ${placeholder}` : ` [${placeholder}]`;
  const dots = value.endsWith('...') ? ' ...' : '...';
  const flag = code(`--${name}${placeholder === undefined ? '' : value}${multiple === true ? dots : ''}`);
  return [short === undefined ? flag : `${code(`-${short}`)}, ${flag}`, prose(defaultText), prose(linkToPages(description))];
}

function linkToPages(help: string): string {
  return ON_OTHER_PAGES.reduce((text, [passage, link]) => text.replace(passage, link), help);
}

/** Indented lines are examples or tables. They become blocks of code, and the first example comes last. */
function notesOf(notes: string): string[] {
  const examples: string[] = [];
  const rest = notes.replaceAll(/^(?:More e|E)xamples:\n((?: .*\n?)+)/gm, (_all, lines: string) => {
    examples.push(...(lines.match(/^ +[^ #].*/gm) ?? []));
    return '';
  });
  const paragraphs: string[] = rest.replaceAll(/^ (?=\S)/gm, '').match(/(?:^ .*\n?)+|(?:^\S.*\n?)+/gm) ?? [];
  const shown = paragraphs.filter((paragraph) => !ONLY_IN_HELP.some((start) => start.test(paragraph)));
  return [...shown, ...examples.slice(0, 1)].map((block) => {
    if (!block.startsWith(' ')) return prose(block);
    const lines = block.trimEnd().replaceAll(/^ {1,2}/gm, '');
    return `\`\`\`\n${lines}\n\`\`\``;
  });
}
