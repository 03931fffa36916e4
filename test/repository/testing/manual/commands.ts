// The generated parts of docs/reference/cli.md.

import type { Command, OptionSpec } from '../../../../src/cli/command.ts';
import { blocks, code, groupedTable, linkTo, linkToHeading, prose, sentence, table } from './markdown.ts';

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

/** Passages that `--help` needs in full, but that another page of the reference has too. */
const ON_OTHER_PAGES: readonly (readonly [passage: RegExp, link: string])[] = [
  [/^SYSTEM is compose files[^]*?API_PASSWORD\./m, 'docs/reference/inputs.md describes SYSTEM and its load.'],
  [/^Models, and their functions:(?:\n .*)+/m, 'docs/reference/histories.md also lists the models and their functions.'],
  [
    /^A benchmark is not affected,[^]*?to\sthe\snext\swrite\./m,
    'docs/reference/benchmarks.md has the rules for affected benchmarks, mean times, memory, counted instructions and services.',
  ],
  [/Such\sa\sfile\shas\sthe\sdate[^]*?last\schange\./, 'docs/reference/benchmarks.md says how such a file is dated.'],
  [
    /text \(the whole summary, printed\).*use - as FILE to print it/,
    'docs/reference/results.md lists the reporters and their files',
  ],
];

export function commandParts(commands: readonly Command[]): Record<string, string> {
  const [ours, users] = [commands.filter(({ internal }) => internal), commands.filter(({ internal }) => !internal)];
  const shared = findSharedFlags(users);
  return {
    overview: table(
      ['command', 'what it does'],
      users.map(({ name, summary }) => [linkTo(name), prose(summary)]),
    ),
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
    links.length === 0 ? '' : `The command also takes these groups of shared flags: ${links.join(', ')}.`,
    ...notesOf(linkToPages(notes)),
    ...notesOf(linkToPages(moreNotes)),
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
  return [
    `${short === undefined ? '' : `${code(`-${short}`)}, `}${code(`--${name}${placeholder === undefined ? '' : value}`)}`,
    prose(defaultText),
    prose(linkToPages(description)) + (multiple === true && !/repeat|again|once/.test(description) ? '; may be repeated' : ''),
  ];
}

function linkToPages(help: string): string {
  return ON_OTHER_PAGES.reduce((text, [passage, link]) => text.replace(passage, link), help);
}

/** Indented lines are examples or tables. They become blocks of code. */
function notesOf(notes: string): string[] {
  return (notes.match(/(?:^ .*\n?)+|(?:^\S.*\n?)+/gm) ?? []).map((block) => {
    if (!block.startsWith(' ')) return prose(block);
    const lines = block.trimEnd().replaceAll(/^ {1,2}/gm, '');
    return `\`\`\`\n${lines}\n\`\`\``;
  });
}
