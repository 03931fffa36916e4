import { expect, test } from 'vitest';
import type { ReceivedSpan } from './received-span.ts';
import { type SpanSource, SpanSources } from './span-sources.ts';
import { TraceBuilder } from '../../../../bench/traces/trace-builder.ts';

function heldSource() {
  const asked: (readonly string[])[] = [];
  const answers: PromiseWithResolvers<readonly ReceivedSpan[]>[] = [];
  const source: SpanSource = {
    take(traceIds) {
      asked.push(traceIds);
      const answer = Promise.withResolvers<readonly ReceivedSpan[]>();
      answers.push(answer);
      return answer.promise;
    },
  };
  const settle = async (failure?: Error) => {
    const answer = answers.shift();
    if (failure === undefined) answer?.resolve([{ traceId: `of ${asked.length}` } as ReceivedSpan]);
    else answer?.reject(failure);
    await new Promise(setImmediate);
  };
  return { source, asked, settle };
}

test('a source is asked one question at a time, and again for what it was asked before', async () => {
  const { source, asked, settle } = heldSource();
  const spans: string[] = [];
  const sources = new SpanSources([source], (some) => spans.push(...some.map(({ traceId }) => traceId)));
  void sources.ask(['a']);
  void sources.ask(['b']);
  const all = sources.ask(['c']);
  expect(asked).toEqual([['a']]);
  await settle();
  expect(asked).toEqual([['a'], ['a', 'b', 'c']]);
  await settle();
  await all;
  expect(spans).toEqual(['of 1', 'of 2']);
  void sources.ask([]);
  expect(asked.at(-1)).toEqual(['c']);
  await settle();
  // Without any trace, the source still gets a chance to export what it has sampled.
  void sources.ask([]);
  expect(asked.slice(3)).toEqual([[]]);
});

test('one that fails keeps nobody waiting, and is asked again', async () => {
  const { source, asked, settle } = heldSource();
  const sources = new SpanSources([source], () => {});
  const first = sources.ask(['a']);
  await settle(new Error('gone'));
  await first;
  void sources.ask(['b']);
  expect(asked.at(-1)).toEqual(['a', 'b']);
});

test('a follower is asked again after its leader has answered, however late', async () => {
  const replicate = new TraceBuilder().add('raft.replicate', 'n1', 0, 1);
  const pause = Promise.withResolvers<readonly ReceivedSpan[]>();
  const answers = [pause.promise];
  const leader: SpanSource = { take: async () => (await answers.shift()) ?? [] };
  const follower = heldSource();
  const sources = new SpanSources([leader, follower.source], () => {});
  const ask = async (traceIds: readonly string[]) => {
    void sources.ask(traceIds);
    await follower.settle();
    return follower.asked.at(-1);
  };
  await ask([replicate.traceId]);
  await ask([]);
  expect(await ask([])).toEqual([]);
  pause.resolve([replicate]);
  await new Promise(setImmediate);
  expect(await ask([])).toEqual([replicate.traceId]);
  // That call may have come before the leader's message reached the follower.
  expect(await ask([])).toEqual([replicate.traceId]);
  expect(await ask([])).toEqual([]);
});
