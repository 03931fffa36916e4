import { expect, test } from 'vitest';
import { windtunnelHere } from '../testing/windtunnel.ts';

test.for([
  ['resilience --tests x', 'resilience needs a steady load, which a test suite is not. Give --url'],
  ['hunt --tests x', 'hunt needs a steady load'],
  ['init --tests x', 'init needs a steady load'],
  ['run --tests x --grow', '--grow applies to a load'],
  ['gate --tests x --base main --rate 5', '--rate applies to a load'],
  ['run --tests x --once', 'leave out --once or --tests'],
  ['run --tests=', '--tests takes the command'],
  ['run --tests npm test', 'put the whole command in quotes'],
  ['run http://localhost:3000 --tests x', '--tests needs a system that the run starts'],
  ['run --tests x --url /', '--url needs a server that runs without the tests'],
  ['run --tests-timeout 1m', '--tests-timeout requires --tests'],
  ['gate --base main --test-files qa', '--test-files requires --tests'],
  ['run --tests x --tests-wait 0s', '--tests-wait must be above 0'],
] as const)('%s is refused', async ([line, message]) => {
  const { code, err } = await windtunnelHere(...line.split(' '));
  expect(err.replaceAll(/\s+/g, ' ')).toContain(message);
  expect(code).toBe(1);
});
