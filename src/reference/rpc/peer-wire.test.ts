import { expect, test } from 'vitest';
import { DistributedContext } from '../../telemetry/context.ts';
import { readSpanRequests, writeSpanRequest } from './peer-wire.ts';

test('requests for spans are read as they were written, and what is none is left out', () => {
  const context = DistributedContext.root({ sampled: true });
  const written = writeSpanRequest({ context, index: 9 });
  const [read, ...more] = readSpanRequests([{ traceparent: 'no trace', index: 1 }, {}, written]);
  expect(more).toEqual([]);
  expect(read).toMatchObject({ index: 9, context: { traceId: context.traceId, spanId: context.spanId, sampled: true } });
  expect(readSpanRequests()).toEqual([]);
});

test('of more than any correct node sends only that many are read', () => {
  const written = writeSpanRequest({ context: DistributedContext.root(), index: 1 });
  expect(readSpanRequests(Array.from({ length: 5_000 }, () => written))).toHaveLength(4_096);
});
