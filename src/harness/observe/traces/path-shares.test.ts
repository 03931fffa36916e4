import { expect, test } from 'vitest';
import type { SpanContext } from '../../../telemetry/span.ts';
import type { CriticalPath } from '../../result/schema.ts';
import type { AssembledTrace } from './assembly.ts';
import { type PathOfTrace, pathShares } from './path-shares.ts';
import { LINK_SCOPE } from './received-span.ts';
import { addWrite, TraceBuilder, type WriteTimes } from '../../../../bench/traces/trace-builder.ts';

function traced(times: WriteTimes, more: Partial<PathOfTrace> = {}): PathOfTrace {
  const builder = new TraceBuilder();
  return {
    load: 'registers',
    phase: 'baseline',
    keptFor: ['p99'],
    responseMs: 10,
    trace: builder.assemble(addWrite(builder, times)),
    ...more,
  };
}
const shareOf = (path: CriticalPath | undefined, part: string) => path?.shares.find((each) => each.part === part)?.share;

test('shares are the mean of those of each trace, a short one counting as much as a long one', () => {
  const [path, ...others] = pathShares([
    traced({ mailbox: 3, apply: 1 }, { responseMs: 4 }),
    traced({ mailbox: 100, apply: 300 }, { responseMs: 400 }),
  ]);
  expect(others).toEqual([]);
  expect(path).toMatchObject({ load: 'registers', phase: 'baseline', bucket: 'p99', traces: 2, responseMs: 202 });
  expect(shareOf(path, 'mailbox')).toBeCloseTo(0.5, 9);
  expect(shareOf(path, 'apply')).toBeCloseTo(0.5, 9);
  expect(path?.shares).toHaveLength(2);
});

test('a trace counts for each of its reasons that is a percentile, and loads and phases stay apart', () => {
  const paths = pathShares([
    traced({ apply: 1 }, { keptFor: ['slowest', 'p99.9'] }),
    traced({ apply: 1 }, { phase: 'fault' }),
    traced({ apply: 1 }, { load: 'bank' }),
    traced({ apply: 1 }, { keptFor: ['fail'] }),
  ]);
  expect(paths.map(({ load, phase, bucket }) => `${load} ${phase} ${bucket}`)).toEqual([
    'bank baseline p99',
    'registers baseline p99.9',
    'registers baseline slowest',
    'registers fault p99',
  ]);
});

test('what is incomplete, or took no time, says nothing of where time went', () => {
  const whole = traced({ apply: 1 });
  const trace: AssembledTrace = { ...traced({ mailbox: 1 }).trace, missing: ['the root'] };
  expect(pathShares([whole, { ...whole, trace }, traced({})])).toMatchObject([
    { traces: 1, shares: [{ part: 'apply', share: 1 }] },
  ]);
  expect(pathShares([{ ...whole, trace }])).toEqual([]);
});

test('spans of the system itself are parts by their names, the largest ones, and the rest is other', () => {
  const builder = new TraceBuilder();
  const root = builder.add('load.operation', '1', 0, 1_000);
  const of = (name: string, fromMs: number, toMs: number, parent: SpanContext, kind: 'server' | 'internal') =>
    builder.add('client.execute', '1', fromMs, toMs, parent, { name, kind, service: 'api' });
  const server = of('GET /orders', 0, 1_000, root, 'server');
  // Steps a, b, ... t of 1, 2, ... 20 ms.
  const letterOf = (ms: number) => String.fromCodePoint(96 + ms);
  for (let ms = 1, at = 0; ms <= 20; at += ms++) of(`step ${letterOf(ms)}`, at, at + ms, server, 'internal');
  const [path] = pathShares([{ ...traced({}), trace: builder.assemble(root) }]);
  expect(path?.shares.map(({ part, share }) => [part, Math.round(share * 1_000)])).toEqual([
    ['api: own time in GET /orders', 790],
    ...Array.from({ length: 15 }, (_, at) => [`api: step ${letterOf(20 - at)}`, 20 - at]),
    ['other', 15],
  ]);
});

test('a request to which links could not attribute calls does not lower the mean of the others', () => {
  const withCalls = (count: number) => {
    const builder = new TraceBuilder();
    const root = builder.add('load.operation', '1', 0, 20);
    const details = { name: 'SELECT items', kind: 'client', service: 'api' } as const;
    for (let at = 0; at < count; at++)
      Object.assign(builder.add('client.execute', '1', at, at + 1, root, details), { scope: LINK_SCOPE });
    return { ...traced({}), trace: builder.assemble(root) };
  };
  const [path] = pathShares([10, 0, 0, 10, 0].map(withCalls));
  expect([path.traces, path.shares.find(({ calls }) => calls)]).toMatchObject([2, { calls: 10, share: 0.5 }]);
  expect(pathShares([0, 0].map(withCalls))).toMatchObject([{ traces: 2 }]);
});
