import { expect, test } from 'vitest';
import { styleOf } from '../harness/report/text/layout/text.ts';
import { guardTerminal, safeForTerminal } from './terminal-guard.ts';
import { CLEAR_LINE } from './terminal.ts';

const TERMINAL = { isTerminal: true, hasColour: true };
const PIPE = { isTerminal: false, hasColour: false };

test.each([
  ['a title', 'a\u001b]0;owned\u0007b', 'ab'],
  ['a cleared screen', 'a\u001b[2J\u001b[Hb', 'ab'],
  ['hidden text', 'a\u001b[8mb', 'ab'],
  ['a line that overwrites itself', 'failed\r\u001b[2Kpassed', 'failed\\u000dpassed'],
  ['a bell and a backspace', 'a\u0007\b', 'a\\u0007\\u0008'],
  ['an escape of one character', 'a\u009b2J', 'a\\u009b2J'],
  ['reversed text', 'a\u202eb', 'a\\u202eb'],
  ["Windows's line ends", 'a\r\n\tb\n', 'a\n\tb\n'],
])('%s', (_, text, shown) => {
  expect(safeForTerminal(text, TERMINAL)).toBe(shown);
});

test('our own colours and progress reach a terminal, and no pipe', () => {
  const line = Object.values(styleOf(true))
    .map((paint) => paint('x'))
    .join('');
  expect(safeForTerminal(`\r\u001b[2K${line}`, TERMINAL)).toBe(`\r\u001b[2K${line}`);
  expect(safeForTerminal(line, PIPE)).toBe('xxxxxx');
});

test('JSON keeps its meaning', () => {
  const value = { text: 'a\u001b[2J\u009b2J\u007f\u202e\r\n' };
  const shown = safeForTerminal(JSON.stringify(value), PIPE);
  expect(shown).toMatch(/^[ -~]+$/);
  expect(JSON.parse(shown)).toEqual(value);
});

/** Returns guarded streams, and the lines that their terminal shows. */
function openTerminal({ isOutputPiped = false } = {}) {
  const written = { terminal: '', pipe: '' };
  const open = (to) => ({ isTTY: to === 'terminal', write: (chunk) => void (written[to] += chunk) });
  const streams = { stdout: open(isOutputPiped ? 'pipe' : 'terminal'), stderr: open('terminal') };
  guardTerminal(streams.stdout, streams.stderr);
  return { ...streams, written, lines: () => written.terminal.split('\n').map((line) => line.split(CLEAR_LINE).at(-1)) };
}

test.for(['stderr', 'stdout'])('a message on %s replaces the progress line, and keeps its own parts', (name) => {
  const terminal = openTerminal();
  terminal.stderr.write(`${CLEAR_LINE}starting db (4.0s)`);
  terminal[name].write(Buffer.from('the requests go '));
  terminal[name].write('to api\n');
  terminal.stderr.write(`${CLEAR_LINE}starting db (5.0s)`);
  expect(terminal.lines()).toEqual(['the requests go to api', 'starting db (5.0s)']);
});

test('output into a pipe leaves the progress line alone', () => {
  const terminal = openTerminal({ isOutputPiped: true });
  terminal.stderr.write(`${CLEAR_LINE}starting db`);
  terminal.stdout.write('{}\n');
  expect(terminal.written).toEqual({ terminal: `${CLEAR_LINE}starting db`, pipe: '{}\n' });
});
