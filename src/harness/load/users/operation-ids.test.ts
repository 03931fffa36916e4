import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { fromBinary } from '../../../telemetry/binary-traceparent.ts';
import { parseTraceparent } from '../../../telemetry/trace-context.ts';
import { seededIds } from '../../../telemetry/trace-ids.ts';
import { OperationIds, requestSpanIdOf, rootSpanIdOf } from './operation-ids.ts';

const COUNT = 40_000;
const seeds = seededIds(new Random(7));

/** Trace ids of the sampled operations among `COUNT` of one generator. */
function idsOf(sample: number, seed = seeds.traceId()): string[] {
  const ids = new OperationIds(seed, sample);
  const numbers = Array.from({ length: COUNT }, () => ids.begin());
  return numbers.filter((number) => ids.isSampled(number)).map((number) => ids.traceIdOf(number));
}

/** How collectors and SDKs choose a share of the traces, each by other bits of the id. */
const SAMPLERS: Readonly<Record<string, (traceId: string, share: number) => boolean>> = {
  // OpenTelemetry's specification, and the probabilistic sampler of its collector: R >= T.
  'the last 56 bits, of W3C level 2': (id, share) => BigInt(`0x${id.slice(18)}`) >= BigInt(Math.round((1 - share) * 2 ** 56)),
  'the 63 bits before the last, of Go, Java and .NET': (id, share) =>
    BigInt(`0x${id.slice(16)}`) >> 1n < BigInt(Math.round(share * 2 ** 62)) * 2n,
  'all words together, of JavaScript': (id, share) =>
    [0, 8, 16, 24].reduce((sum, at) => sum ^ Number.parseInt(id.slice(at, at + 8), 16), 0) >>> 0 < share * 2 ** 32,
};

/** Five standard deviations of a count, which chance exceeds once in three million draws. */
const within = (expected: number) => [expected - 5 * Math.sqrt(expected), expected + 5 * Math.sqrt(expected)] as const;

test.each(Object.entries(SAMPLERS))('a sampler keeps the share that it wants: by %s', (_, keeps) => {
  for (const sample of [1, 0.25]) {
    const ids = idsOf(sample);
    const [least, most] = within(sample * COUNT);
    expect(ids.length).toBeGreaterThanOrEqual(least);
    expect(ids.length).toBeLessThanOrEqual(most);
    for (const share of [0.01, 0.1, 0.5, 0.9]) {
      const kept = ids.filter((id) => keeps(id, share)).length;
      const [low, high] = within(share * ids.length);
      expect(kept, `${share} of those of which ${sample} are sampled`).toBeGreaterThanOrEqual(low);
      expect(kept, `${share} of those of which ${sample} are sampled`).toBeLessThanOrEqual(high);
    }
  }
});

test('every one of the last 64 bits is as often 0 as 1, and no two generators have an id in common', () => {
  const ids = idsOf(1);
  expect(new Set([...ids, ...idsOf(1)]).size).toBe(2 * COUNT);
  const [low, high] = within(COUNT / 2);
  for (let bit = 0; bit < 64; bit++) {
    const ones = ids.filter((id) => (Number.parseInt(id[16 + (bit >> 2)] as string, 16) >> (3 - (bit & 3))) & 1).length;
    expect(ones).toBeGreaterThan(low);
    expect(ones).toBeLessThan(high);
  }
});

test('what travels with a request names its span, and says that the id is random', () => {
  const ids = new OperationIds(seeds.traceId(), 0.5);
  const sampled = new Set<boolean>();
  for (let each = 0; each < 50; each++) {
    const number = ids.begin();
    const traceId = ids.traceIdOf(number);
    const expected = { traceId, spanId: requestSpanIdOf(traceId), sampled: ids.isSampled(number), random: true };
    expect(parseTraceparent(ids.traceparentOf(number))).toEqual({ ok: true, value: expected });
    expect(fromBinary(ids.contextOf(number, true))).toMatchObject(expected);
    expect(fromBinary(ids.contextOf(number, false))).toMatchObject({ traceId, spanId: rootSpanIdOf(traceId) });
    sampled.add(expected.sampled);
  }
  expect(sampled.size).toBe(2);
});
