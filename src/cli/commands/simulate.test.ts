import { expect, onTestFinished, test } from 'vitest';
import { windtunnelHere } from '../testing/windtunnel.ts';

/** Minutes for work that takes seconds, because the machine may be busy. */
const TIMEOUT_MS = 600_000;

test(
  'a planted defect is found, explained, and printed as the command that repeats it',
  async () => {
    const found = await windtunnelHere('simulate', '--mutant', 'reads-by-previous-round', '--nodes', '3', '--seeds', '300');
    expect(found).toMatchObject({ code: 0, err: '' });
    expect(found.out).toMatch(/^seed \d+ violates 'reads are confirmed': /m);
    const [, args = ''] = /^To repeat it: npx --no-install windtunnel (.+)$/m.exec(found.out) ?? [];
    expect(args).toMatch(/^simulate --seeds 1 --from \d+ --nodes 3 --mutant reads-by-previous-round --events$/);
    const again = await windtunnelHere(...args.split(' '));
    const violation = /^seed .+$/m;
    expect(violation.exec(again.out)?.[0]).toBe(violation.exec(found.out)?.[0]);
  },
  TIMEOUT_MS,
);

test(
  'sound nodes pass, and what happened is counted',
  async () => {
    const { code, out } = await windtunnelHere('simulate', '--seeds', '3', '--from', '5');
    expect(code).toBe(0);
    expect(out).toMatch(/^3 seeds from 5 on: no invariant was violated\n/);
    expect(out).toMatch(/^ {2}acknowledged +\d/m);
  },
  TIMEOUT_MS,
);

test('--mutant all keeps its handler for Ctrl-C between two defects', async () => {
  const handlers: unknown[] = [];
  // Each defect gets a thread of its own. The second one is interrupted.
  const onWorker = () => {
    const handler = process.listeners('SIGINT').at(-1);
    if (handlers.push(handler) === 2) handler?.('SIGINT');
  };
  process.on('worker', onWorker);
  onTestFinished(() => void process.off('worker', onWorker));
  expect(await windtunnelHere('simulate', '--mutant', 'all', '--seeds', '1')).toMatchObject({ code: 105, err: 'interrupted\n' });
  expect(handlers[1]).toBe(handlers[0]);
});

test('what cannot be done is refused by name', async () => {
  expect(await windtunnelHere('simulate', '--mutant', 'votes-twic')).toMatchObject({
    code: 1,
    err: expect.stringContaining("unknown mutant 'votes-twic'; did you mean 'votes-twice'?") as string,
  });
  expect(await windtunnelHere('simulate', '--nodes', '0')).toMatchObject({
    code: 1,
    err: expect.stringContaining("--nodes takes a whole number from 1 to 9, not '0'") as string,
  });
});
