// Renders a command's help text, with grouped options, in the terminal's width.

import { fold, hang, wrap } from '../harness/report/text/layout/text.ts';
import type { Command, OptionSpec } from './command.ts';

/** Maximum width of the column of flags. A longer flag gets its description on the next line. */
const MAX_LEFT = 30;

export type HelpScope = 'everyday' | 'all';

export function helpOf(command: Command, width: number, scope: HelpScope = 'all'): string {
  const isShown = ([name]: [string, OptionSpec]): boolean => scope === 'all' || (command.everyday?.includes(name) ?? true);
  const options = Object.entries(command.options).filter(isShown);
  const hidden = Object.keys(command.options).length - options.length;
  const notes = [
    command.notes,
    scope === 'all' ? command.moreNotes : undefined,
    hidden > 0 ? `windtunnel ${command.name} --help all lists ${hidden} more options.` : undefined,
  ];
  const groups = Map.groupBy(options, ([, { group = 'Options' }]) => group);
  const left = Math.min(MAX_LEFT, Math.max(0, ...options.map((option) => flagOf(option).length)) + 2);
  return [
    ...wrap(command.summary, width),
    '',
    ...fold(
      `Usage: windtunnel ${command.name}${command.arguments ? ` ${command.arguments}` : ''}${options.length > 0 ? ' [options]' : ''}`,
      width,
    ),
    ...[...groups].flatMap(([title, rows]) => ['', `${title}:`, ...rows.flatMap((option) => row(option, left, width))]),
    ...notes.flatMap((text) => (text ? ['', ...notesOf(text, width)] : [])),
    '',
  ].join('\n');
}

function flagOf([name, { short, placeholder, valueIfMatches }]: [string, OptionSpec]): string {
  const value = valueIfMatches === undefined ? placeholder : `[${placeholder}]`;
  return `  ${short ? `-${short}, ` : '    '}--${name}${placeholder === undefined ? '' : ` ${value}`}`;
}

function row(option: [string, OptionSpec], left: number, width: number): string[] {
  const [, { description, defaultText }] = option;
  const meaning = `${description}${defaultText === undefined ? '' : ` (default: ${defaultText})`}`;
  const flag = flagOf(option);
  if (flag.length + 2 <= left) return hang(flag.padEnd(left), meaning, width);
  return [flag, ...hang(' '.repeat(left), meaning, width)];
}

/** Wraps paragraphs. Indented lines (examples and tables) stay as they are. */
function notesOf(notes: string, width: number): string[] {
  const paragraphs = notes.replaceAll(/(?<=^\S.*)\n(?=\S)/gm, ' ').split('\n');
  return paragraphs.flatMap((line) => (line === '' || line.startsWith(' ') ? foldIndented(line, width) : wrap(line, width)));
}

/** Wraps an indented line. An example command is continued with a backslash, so that it still works when pasted. */
function foldIndented(line: string, width: number): string[] {
  if (line.length <= width || !/^ +(npx --no-install )?windtunnel /.test(line)) return fold(line, width);
  const [first = '', ...args] = line.match(/ *(?:'[^']*'|"[^"]*"|\S)+/g) ?? [];
  const lines: string[] = [];
  let last = first;
  for (const arg of args) {
    if (last.length + arg.length + 2 <= width) last += arg;
    else {
      lines.push(`${last} \\`);
      last = `    ${arg.trimStart()}`;
    }
  }
  return [...lines, last];
}
