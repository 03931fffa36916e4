import { expect, test } from 'vitest';
import { grouped, type Command } from './command.ts';
import { helpOf } from './help.ts';
import { publicCommands } from './main.ts';

const command: Command = {
  name: 'paint',
  summary: 'Paint a wall',
  arguments: 'WALL',
  options: {
    colour: { short: 'c', placeholder: 'VALUE', description: 'which one it gets, of those that are there', defaultText: 'white' },
    ...grouped('Tools', {
      'brush-from-the-cupboard': { placeholder: 'NAME', description: 'a brush' },
      roller: { description: 'no brush' },
    }),
  },
  notes: 'A wall is dry after\nan hour.\n\nExamples:\n  windtunnel paint north',
  run: () => Promise.resolve(0),
};

test('options have headings, and everything is as wide as the terminal', () => {
  expect(helpOf(command, 60)).toBe(`Paint a wall

Usage: windtunnel paint WALL [options]

Options:
  -c, --colour VALUE          which one it gets, of those
                              that are there (default:
                              white)

Tools:
      --brush-from-the-cupboard NAME
                              a brush
      --roller                no brush

A wall is dry after an hour.

Examples:
  windtunnel paint north
`);
});

test('a paragraph after a table starts on its own line', () => {
  expect(helpOf({ ...command, notes: 'Coats:\n  one  thin\nLet it\ndry\nwell.' }, 60)).toContain(
    'Coats:\n  one  thin\nLet it dry well.\n',
  );
});

test('a long example can still be pasted into a shell', () => {
  expect(helpOf({ ...command, notes: "  windtunnel paint north --colour 'a very light shade of blue' --roller" }, 60)).toContain(
    "  windtunnel paint north --colour \\\n    'a very light shade of blue' --roller\n",
  );
});

test.each([60, 100, 160])('no command needs more than %i columns, but for the words that it cannot break', async (width) => {
  for (const each of await publicCommands())
    for (const line of helpOf(each, width).split('\n'))
      expect(line.length <= width || !line.trim().includes(' '), `${each.name}: ${line}`).toBe(true);
});

test.each([
  ['run', ['Options', 'Load', 'Result']],
  ['http', ['Request', 'Load', 'Result']],
  ['grpc', ['Request', 'Load', 'Result']],
])('the help of %s begins with the everyday flags, and ends with those of agents', async (name, first) => {
  const [help = ''] = (await publicCommands()).filter((each) => each.name === name).map((each) => helpOf(each, 100));
  const headings = help.match(/^[A-Z].*(?=:\n +-)/gm) ?? [];
  expect(headings.slice(0, 3)).toEqual(first);
  expect(headings.slice(-2)).toEqual(['Load from other machines', 'Load from Kubernetes']);
});

test('the everyday flags of a command are among its options', async () => {
  for (const { name, everyday = [], options } of await publicCommands())
    expect(Object.keys(options), name).toEqual(expect.arrayContaining([...everyday]));
});
