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
    firstExample(`${notes}\n${moreNotes}`),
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
  // The dots say this already.
  const meaning = description.replace('; may be repeated', '');
  return [short === undefined ? flag : `${code(`-${short}`)}, ${flag}`, prose(defaultText), prose(meaning)];
}

/** The other notes of a command are left to `--help`, because the guides and the reference have pages on their subjects. */
function firstExample(notes: string): string {
  const [, example] = /^(?:More e|E)xamples:\n(?: +#.*\n)* +(.+)/m.exec(notes) ?? [];
  return example === undefined ? '' : `\`\`\`\n${example}\n\`\`\``;
}
