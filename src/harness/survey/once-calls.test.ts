import { expect, test } from 'vitest';
import { sleep } from '../../runtime/clock.ts';
import { range, requestAt } from '../observe/calls/testing/builders.ts';
import { writesAt } from '../observe/ledger/testing/timed-ledger.ts';
import { OnceCalls } from './once-calls.ts';
import { fakeSystem, runTimers } from './testing/fakes.ts';

function create(calls) {
  const system = fakeSystem(calls);
  const describeRequest = ({ sentMs, atMs }) => requestAt(sentMs, atMs);
  return { ...system, once: new OnceCalls({ ...system.links, describeRequest }, system) };
}

test('a request that is sent once gets its calls, but not those of the start', async () => {
  const { once, clock } = create(writesAt([0, 50, 60], { from: 'api' }));
  await once.begin();
  await runTimers(
    clock,
    once.single.run({ load: 'web', operation: 'GET' }, () => sleep(clock, 100).then(() => ({ outcome: 'ok' }))),
  );
  expect(clock.now()).toBeGreaterThan(100);
  expect(await runTimers(clock, once.finish())).toMatchObject([{ name: 'GET /a', requests: 1, calls: range(2) }]);
});

test.for([true, false])('there are no calls after an interrupt, or without a beginning (%#)', async (isInterrupted) => {
  const { once, clock, interrupt } = create([]);
  if (isInterrupted) await once.begin().then(() => interrupt.abort());
  expect(await runTimers(clock, once.finish())).toEqual([]);
});
