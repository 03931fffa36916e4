// The compiler checks this file: each line after `@ts-expect-error` must be an error.

import { expectTypeOf } from 'vitest';
import {
  choice,
  type CommandDefinition,
  findUses,
  firstGiven,
  flag,
  grouped,
  groupsFirst,
  list,
  type OptionSpec,
  type OptionSpecs,
  parseInvocation,
  text,
  wholeNumber,
} from './command.ts';
import { TRACE_OPTIONS, tracesOf } from './options/trace-options.ts';

const OPTIONS = groupsFirst(['Paint'], {
  glossy: { aliases: ['shiny'], description: 'add varnish' },
  ...grouped('Paint', {
    colour: { placeholder: 'NAME', description: 'the colour' },
    wall: { multiple: true, placeholder: 'NAME', description: 'a wall' },
  }),
});
const paint = parseInvocation({ options: OPTIONS }, []);

declare const anyName: string;

// The declaration decides the type of each value.
expectTypeOf(paint.options.glossy).toEqualTypeOf<true | undefined>();
expectTypeOf(paint.options.colour).toEqualTypeOf<string | undefined>();
expectTypeOf(paint.options.wall).toEqualTypeOf<readonly string[] | undefined>();
flag(paint, 'glossy');
text(paint, 'colour');
list(paint, 'wall');

// @ts-expect-error The name is misspelled.
flag(paint, 'glosy');
// @ts-expect-error The name is misspelled.
text(paint, 'color');
// @ts-expect-error The name is misspelled.
void paint.options['color'];
// @ts-expect-error One of the names is misspelled.
firstGiven(paint, ['wall', 'color']);
// @ts-expect-error Untyped strings name no options.
firstGiven(paint, [anyName]);
// @ts-expect-error One of the names is misspelled.
findUses(paint, ['wall', 'color']);
// @ts-expect-error A command sees only the main name, and no alias.
flag(paint, 'shiny');
// @ts-expect-error An untyped string names no option.
text(paint, anyName);

// @ts-expect-error A boolean option has no text.
text(paint, 'glossy');
// @ts-expect-error A boolean option has no number.
wholeNumber(paint, 'glossy', 0, 1);
// @ts-expect-error A boolean option has no choices.
choice(paint, 'glossy', ['yes', 'no'], 'no');
// @ts-expect-error An option with a value is not a boolean.
flag(paint, 'colour');
// @ts-expect-error A repeatable option has several values.
text(paint, 'wall');
// @ts-expect-error This option has only one value.
list(paint, 'colour');

// A shared group can be read only by a command that declares all of it.
tracesOf(parseInvocation({ options: { ...OPTIONS, ...TRACE_OPTIONS } }, []), {});
// @ts-expect-error The command does not declare the group.
tracesOf(paint, {});
// @ts-expect-error The command declares only a part of the group.
tracesOf(parseInvocation({ options: { traces: TRACE_OPTIONS.traces } }, []), {});
// @ts-expect-error The command declares an option of the group as a boolean.
tracesOf(parseInvocation({ options: { ...TRACE_OPTIONS, sample: OPTIONS.glossy } }, []), {});

// An annotation erases what the compiler needs, so such options cannot be read.
declare const erasedSpec: OptionSpec;
declare const erasedSpecs: OptionSpecs;
// @ts-expect-error The kind of the option is unknown.
flag(parseInvocation({ options: { glossy: erasedSpec } }, []), 'glossy');
// @ts-expect-error The names of the options are unknown.
text(parseInvocation({ options: erasedSpecs }, []), 'colour');

export const command: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  // @ts-expect-error The command does not declare this option.
  run: (invocation) => Promise.resolve(flag(invocation, 'verbose') ? 0 : 1),
};
