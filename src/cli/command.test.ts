import { describe, expect, test } from 'vitest';
import { known } from '../runtime/assert.ts';
import { type Command, parseInvocation } from './command.ts';
import { helpOf } from './help.ts';
import { allCommands } from './main.ts';

const paint: Command = {
  name: 'paint',
  summary: 'Paint a wall',
  arguments: '',
  options: {
    colour: { short: 'c', aliases: ['tint'], placeholder: 'NAME', description: 'the colour' },
    wall: { aliases: ['side'], multiple: true, placeholder: 'NAME', description: 'a wall' },
    glossy: { aliases: ['shiny'], description: 'add varnish' },
    coats: { aliases: ['layers'], placeholder: 'N', valueIfMatches: /^\d+$/, description: 'paint several times' },
  },
  run: () => Promise.resolve(0),
};

describe('an alias', () => {
  test.each([
    ['--tint red --shiny', { colour: 'red', glossy: true }],
    ['--tint=red --layers', { colour: 'red', coats: '' }],
    ['--tint ---', { colour: '---' }],
    ['--colour=--tint -- --shiny', { colour: '--tint' }],
  ])('sets the option under its current name: %s', (line, options) => {
    expect(parseInvocation(paint, line.split(' ')).options).toEqual(options);
  });

  test.each([
    ['--tint red --colour blue', { colour: 'blue' }],
    ['-c blue --tint red', { colour: 'red' }],
    ['--glossy --shiny', { glossy: true }],
    ['--side north --wall east --side south', { wall: ['north', 'east', 'south'] }],
  ])('beside the current name is like the option given twice: %s', (line, options) => {
    expect(parseInvocation(paint, line.split(' ')).options).toEqual(options);
  });

  test('is neither shown nor suggested', () => {
    expect(helpOf(paint, 100)).not.toMatch(/tint|side|shiny|layers/);
    expect(() => parseInvocation(paint, ['--shinny'])).toThrow('windtunnel paint --help lists the options');
  });
});

const commands = await allCommands();

test.each(['run', 'gate', 'hunt', 'resilience', 'init'])("%s takes Compose's --profile", (name) => {
  const command = commands.find((each) => each.name === name);
  const { options } = parseInvocation(known(command, name), ['--profile', 'mail', '--profile=debug']);
  expect(options).toEqual({ 'compose-profile': ['mail', 'debug'] });
});

test.each(commands)('$name has no alias that is taken, and repeats only options with values', ({ options }) => {
  const names = Object.entries(options).flatMap(([name, { aliases = [] }]) => [name, ...aliases]);
  expect(names).toEqual([...new Set(names)]);
  expect(Object.values(options).filter(({ multiple, placeholder }) => multiple && placeholder === undefined)).toEqual([]);
});
