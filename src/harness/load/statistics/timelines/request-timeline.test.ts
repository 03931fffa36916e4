import { expect, test } from 'vitest';
import type { Ended } from '../ended.ts';
import { RequestTimeline } from './request-timeline.ts';

function ended(load: string, atMs: number, more: Partial<Ended> = {}): Ended {
  return {
    load,
    operation: 'GET',
    isRead: true,
    outcome: 'ok',
    code: undefined,
    scheduledMs: atMs - 5,
    sentMs: atMs - 5,
    atMs,
    ...more,
  };
}

test('counts the requests of flows and the operations of other loads, but no iteration', () => {
  const timeline = new RequestTimeline(() => 'baseline');
  timeline.ended(ended('sql', 100));
  expect(timeline.result()).toEqual({});
  timeline.requestEnded(ended('mix', 200, { exchange: {} }));
  timeline.requestEnded(ended('mix', 300, { exchange: {}, outcome: 'fail' }));
  timeline.ended(ended('mix', 300, { scheduledMs: 0 }));
  timeline.ended(ended('mix', 400, { exchange: {} }));
  timeline.finishSecond();
  // This request is reported after its second was closed.
  timeline.requestEnded(ended('mix', 999, { exchange: {} }));
  expect(timeline.result().requestTimeline).toMatchObject([{ atMs: 0, ok: 3, fail: 1, max: 5 }]);
  timeline.finish();
  expect(timeline.result().requestTimeline?.map(({ ok }) => ok)).toEqual([3, 1]);
});
