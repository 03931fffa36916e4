import { expect, test } from 'vitest';
import { type ModelRequest, testModel } from './testing/model.ts';

const STILL_SLOW = { kind: 'still-slow', exitCode: 99, load: 'orders', operation: 'GET', beforeMs: 8, afterMs: 450 } as const;

/** Judges a restart after which `orders` stays slow. `tookMs` gives its times in the healthy run and before the restart. */
async function judge(tookMs: (request: ModelRequest) => number, load = 'orders') {
  const { rows } = await testModel(['restart'], {
    respond: (request) => request.load === load && request.fault === undefined && { tookMs: tookMs(request) },
    result: () => ({ reasons: [STILL_SLOW] }),
  });
  return rows[0];
}

const climbing = ({ atMs }: ModelRequest): number => 5 + atMs / 25;

test.for<[string, (request: ModelRequest) => number]>([
  ['even before the fault', (request) => (request.run === 0 ? 5 : climbing(request))],
  ['in the healthy run too', (request) => (request.run === 0 ? climbing(request) : 5)],
  ['in the healthy run too', ({ run, atMs }) => (run === 0 && atMs > 2_500 ? 450 : 5)],
])('a slowdown is neither a weakness nor a tick if the times rose %s (%#)', async ([when, tookMs]) => {
  expect(await judge(tookMs)).toMatchObject({ outcome: 'untested', weaknesses: [], problem: expect.stringContaining(when) });
});

test.for<[string, (request: ModelRequest) => number, string?]>([
  ['were steady', () => 5],
  ['varied without a trend', ({ index }) => 5 + ((index * 7) % 5) * 20],
  ['had one stall', ({ index }) => (index === 12 ? 300 : 5)],
  ['fell during a warm-up', ({ atMs }) => 5 + 200 / (1 + atMs / 100)],
  ['rose far too slowly to explain it', ({ atMs }) => 5 + atMs / 2_000],
  ['rose only in another load', climbing, 'price'],
])('a slowdown is a weakness if the times without a failure %s', async ([, tookMs, load]) => {
  expect(await judge(tookMs, load)).toMatchObject({ outcome: 'weak', weaknesses: [{ kind: 'fails-verdict' }] });
});
