import { expect, test } from 'vitest';
import { findMachineLimit, MachineMeter } from './machine-meter.ts';

test('the shares of an interval come from the readings inside it', () => {
  let reading = { cores: 4, busySeconds: 0, ownSeconds: 0 };
  const meter = new MachineMeter(() => reading);
  for (const [second, busySeconds] of [0, 0, 3, 6, 6].entries()) {
    reading = { cores: 4, busySeconds, ownSeconds: busySeconds / 3 };
    meter.sample(1_000 * second);
  }
  expect(meter.sharesDuring({ fromMs: 1_000, toMs: 3_000 })).toEqual({ busy: 0.75, own: 0.25 });
  expect(meter.sharesDuring({ fromMs: 900, toMs: 1_100 })).toBeUndefined();
});

test.for<[string, number, number, number, string | undefined]>([
  ['other programs fill it', 1, 0.05, 0.5, 'busy-machine'],
  ['other programs leave room', 0.7, 0.05, 0.5, undefined],
  ['the system fills it', 1, 0.05, 0.02, undefined],
  ['the generator takes much of it', 1, 0.4, 0.02, 'generator'],
])('the limit of a machine where %s', ([, busy, own, others, kind]) => {
  expect(findMachineLimit({ busy, own }, others)?.kind).toBe(kind);
});
