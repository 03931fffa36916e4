import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { onAbort } from './abort.ts';

test('operations share one listener, which leaves with the last of them and comes back with the next', () => {
  const controller = new AbortController();
  const heard: number[] = [];
  const listen = (id: number) => onAbort(controller.signal, () => heard.push(id));
  listen(1)();
  expect(getEventListeners(controller.signal, 'abort')).toHaveLength(0);
  [2, 3, 4].map(listen)[1]?.();
  expect(getEventListeners(controller.signal, 'abort')).toHaveLength(1);
  controller.abort();
  expect(heard).toEqual([2, 4]);
});
