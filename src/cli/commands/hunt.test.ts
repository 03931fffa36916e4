import { expect, test } from 'vitest';
import { windtunnelHere } from '../testing/windtunnel.ts';

test.for([
  ['', 1, 'hunt takes one scenario'],
  ['steady --budget 0s', 1, '--budget must be at least'],
  ['steady --budget 10', 104, "cannot read '10' as a duration"],
  ['steady --duration 2s', 1, '--duration must be at least 10.0s'],
  ['steady --repeats many', 1, '--repeats takes a whole number'],
  ['steady --save bug.js', 1, 'the name must end in .ts'],
  ['steady --save vitest.config.ts', 1, 'exists already'],
  ['steady --save nowhere/bug.ts', 1, 'there is no folder nowhere'],
] as const)('hunt %s is refused before any try', async ([args, code, message]) => {
  const ended = await windtunnelHere('hunt', ...args.split(' ').filter(Boolean));
  expect([ended.code, ended.err]).toEqual([code, expect.stringContaining(message)]);
});
