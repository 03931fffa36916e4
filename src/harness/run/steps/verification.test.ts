import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { Verification } from '../../scenario/verify.ts';
import { Acknowledgements, MAX_ACKNOWLEDGED_BYTES, mergeAcknowledged } from '../../workloads/acknowledgements.ts';
import { verifyRules } from './verification.ts';

const holding = { rules: [{ name: 'shipped', holds: true }] };
const broken = { rules: [{ name: 'shipped', holds: false, message: 'order 7' }] };
const down = { problem: 'verify failed: ECONNREFUSED' };

/** @param outcomeAt the outcome of a call at a time in milliseconds */
async function verify(outcomeAt: (ms: number) => object, { convergeWithinMs = 5_000, bytes = 0 } = {}) {
  const clock = new VirtualClock();
  const verifying = verifyRules({
    clock,
    signal: new AbortController().signal,
    convergeWithinMs,
    acknowledged: { values: new Map(), bytes },
    successes: new Map(),
    attempt: async () => outcomeAt(clock.now()),
  });
  await clock.advanceAsync(2 * convergeWithinMs + 1);
  return verifying;
}

test.for([
  { what: 'holds at once', at: () => holding, check: { verdict: 'valid', counts: { calls: 1 } } },
  { what: 'holds at the last moment', at: (ms: number) => (ms < 5_000 ? broken : holding), check: { verdict: 'valid' } },
  { what: 'holds once the service is back', at: (ms: number) => (ms < 1_000 ? down : holding), check: { verdict: 'valid' } },
  {
    what: 'holds too late',
    at: (ms: number) => (ms <= 5_000 ? broken : holding),
    check: { verdict: 'violated', checker: 'shipped', reason: 'order 7' },
  },
  { what: 'is broken before an error', at: () => ({ ...broken, ...down }), check: { verdict: 'violated' } },
  {
    what: 'cannot be checked at the end',
    at: (ms: number) => (ms < 1_000 ? broken : down),
    check: { verdict: 'unknown', reason: expect.stringMatching(/ECONNREFUSED.*'shipped' did not hold in an earlier call/) },
  },
])('a rule that $what is $check.verdict', async ({ at, check }) => {
  expect(await verify(at)).toMatchObject([check]);
});

test('without time to converge, verify runs once', async () => {
  expect(await verify(() => broken, { convergeWithinMs: 0 })).toMatchObject([{ verdict: 'violated', counts: { calls: 1 } }]);
});

test('an incomplete list of acknowledgements decides nothing', async () => {
  expect(await verify(() => holding, { bytes: MAX_ACKNOWLEDGED_BYTES + 1 })).toMatchObject([{ verdict: 'unknown' }]);
});

function verification() {
  const [first, second] = [new Acknowledgements(), new Acknowledgements()];
  first.add('orders', 1);
  second.add('orders', { id: 2 });
  return new Verification({ acknowledged: mergeAcknowledged([first, second]).values, successes: new Map([['POST /orders', 2]]) });
}

test('verify sees what all generators acknowledged, and a wrong name is an error', () => {
  const { acknowledged, succeeded } = verification().functions;
  expect([acknowledged('orders'), succeeded('POST /orders')]).toEqual([[1, { id: 2 }], 2]);
  expect(() => acknowledged('order')).toThrow(/no flow has called acknowledge\(\) with the name 'order'.*orders/);
  expect(() => succeeded('POST /order')).toThrow(/POST \/orders/);
});

test('a rule that fails once in a call stays broken, and a promise is no condition', () => {
  const call = verification();
  expect(() => call.functions.check('paid', Promise.resolve(false) as never)).toThrow(/await/);
  for (const holds of [true, false, true]) call.functions.check('paid', holds, { order: 7 });
  expect(call.rules).toEqual([{ name: 'paid', holds: false, message: '{"order":7}' }]);
});

test.for([[undefined], [Promise.resolve(1)], [() => 1]])('%s cannot be acknowledged', ([value]) => {
  expect(() => new Acknowledgements().add('orders', value)).toThrow(/takes data that JSON can hold/);
});
