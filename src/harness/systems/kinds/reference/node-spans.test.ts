import { Server, ServerCredentials } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { startFakeNode } from '../../../../reference/rpc/testing/fake-node.ts';
import { encodeOtlp } from '../../../../telemetry/otlp-encoder.ts';
import { outgoingSpan, resourceOf } from '../../../../telemetry/readable-span.ts';
import type { Span } from '../../../../telemetry/span.ts';
import { spanOf } from '../../../../telemetry/testing/spans.ts';
import { otlpSource, type SpanSource } from '../../../observe/traces/span-sources.ts';
import { NodeSpans } from './node-spans.ts';

const RESOURCE = { 'service.name': 'windtunnel-node', 'service.instance.id': 'n1' };
const TRACES = ['a', 'b'].map((digit) => digit.repeat(32));

function spansOf(endpoint: string, token?: string): SpanSource {
  const node = new NodeSpans(endpoint, { token });
  onTestFinished(() => node.close());
  return otlpSource(node);
}

test('a node gives out what it keeps, to those who may call it', async () => {
  const encode = (spans: readonly Span[]) => encodeOtlp(spans.map((span) => outgoingSpan(span, resourceOf(RESOURCE))));
  const asked: (readonly string[])[] = [];
  const node = await startFakeNode(() => Promise.reject(new Error('no query is expected')), {
    token: 'open sesame',
    takeSpans(traceIds) {
      asked.push(traceIds);
      return traceIds.map((traceId) => encode([spanOf({ traceId })]));
    },
  });
  onTestFinished(() => node.close());
  const taken = await spansOf(node.endpoint, 'open sesame').take(TRACES);
  expect(asked).toEqual([TRACES]);
  expect(taken).toMatchObject(TRACES.map((traceId) => ({ traceId, service: 'windtunnel-node', instance: 'n1' })));
  await expect(spansOf(node.endpoint).take(TRACES)).rejects.toThrow('UNAUTHENTICATED');
  expect(asked).toHaveLength(1);
});

test('a node that keeps none has none, and another server is asked once', async () => {
  const node = await startFakeNode(() => Promise.reject(new Error('no query is expected')));
  onTestFinished(() => node.close());
  expect(await spansOf(node.endpoint).take(TRACES)).toEqual([]);

  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    );
  });
  const other = spansOf(`127.0.0.1:${port}`);
  await expect(other.take(TRACES)).rejects.toThrow('UNIMPLEMENTED');
  server.forceShutdown();
  expect(await other.take(TRACES)).toEqual([]);
});
