import { expect, test } from 'vitest';
import type { Command } from '../../../../src/cli/command.ts';
import { commandParts } from './commands.ts';

const command = (name: string, options: Command['options']) => ({ name, summary: 'does it', arguments: '', options }) as Command;
const seed = { description: 'repeats a run', placeholder: 'N' };

test('a flag that several commands share is printed once, and each of them links to it', () => {
  const { commands = '' } = commandParts([
    command('one', { seed, time: { description: 'of a try' } }),
    command('two', { seed: { ...seed, group: 'Load, faults' }, time: { description: 'of all tries' } }),
    command('three', {}),
  ]);
  const [one, two, three, shared] = commands.split(/^## /m).slice(1);
  const link = 'It also takes these shared flags: [load, faults](#shared-flags-load-faults).';
  expect(one).toContain(`| \`--time\` | of a try |\n\n${link}`);
  expect(two).toContain(`| \`--time\` | of all tries |\n\n${link}`);
  expect(three).not.toMatch(/shared/i);
  expect(shared).toContain('### Shared flags: load, faults');
  expect(commands.match(/.*repeats a run.*/g)).toEqual(['| `--seed N` | repeats a run |']);
  expect(shared).toContain('| flag of `one`, `two` |');
});

test('a command shows its first example, and leaves its other notes to --help', () => {
  const notes = 'Examples:\n  # A comment:\n  windtunnel one a\n\nIt ends soon.';
  const moreNotes = 'More examples:\n  windtunnel one b\n  windtunnel one c';
  const { commands = '' } = commandParts([{ ...command('one', {}), notes, moreNotes }]);
  expect(commands).toContain('```\nwindtunnel one a\n```');
  expect(commands).not.toMatch(/It ends soon|one b/);
});
