// The generated parts of docs/reference/cli.md.

import type { Command, OptionSpec } from '../../cli/command.ts';
import { blocks, code, linkTo, prose, sentence, table } from './markdown.ts';

export function commandParts(commands: readonly Command[]): Record<string, string> {
  const [ours, users] = [commands.filter(({ internal }) => internal), commands.filter(({ internal }) => !internal)];
  return {
    overview: table(
      ['command', 'what it does'],
      users.map(({ name, summary }) => [linkTo(name), prose(summary)]),
    ),
    commands: blocks(...users.map((command) => sectionOf(command, '##'))),
    internal: blocks(...ours.map((command) => sectionOf(command, '###'))),
  };
}

function sectionOf({ name, summary, arguments: words, options, notes = '' }: Command, level: string): string {
  const groups = [...Map.groupBy(Object.entries(options), ([, { group = 'Options' }]) => group)];
  const usage = [name, words, groups.length > 0 ? '[options]' : ''].filter((word) => word !== '').join(' ');
  return blocks(
    `${level} ${code(name)}`,
    `${prose(sentence(summary))} Usage: ${code(usage)}`,
    ...groups.map(([group, flags]) =>
      table([group === 'Options' ? 'flag' : `flag (${group.toLowerCase()})`, 'default', 'meaning'], flags.map(rowOf)),
    ),
    ...notesOf(notes),
  );
}

function rowOf([name, spec]: [string, OptionSpec]): string[] {
  const { short, placeholder, valueIfMatches, multiple, description, defaultText = '' } = spec;
  const value = valueIfMatches === undefined ? ` ${placeholder}` : ` [${placeholder}]`;
  return [
    `${short === undefined ? '' : `${code(`-${short}`)}, `}${code(`--${name}${placeholder === undefined ? '' : value}`)}`,
    prose(defaultText),
    prose(description) + (multiple === true && !/repeat|again|once/.test(description) ? '; may be repeated' : ''),
  ];
}

/** Indented lines are examples or tables. They become blocks of code, with whole commands. */
function notesOf(notes: string): string[] {
  return (notes.match(/(?:^ .*\n?)+|(?:^\S.*\n?)+/gm) ?? []).map((block) => {
    if (!block.startsWith(' ')) return prose(block);
    const lines = block.trimEnd().replaceAll(/^ {1,2}/gm, '');
    return `\`\`\`\n${lines.replaceAll(/(^|\| |&& |\$\()windtunnel /gm, '$1npx --no-install windtunnel ')}\n\`\`\``;
  });
}
