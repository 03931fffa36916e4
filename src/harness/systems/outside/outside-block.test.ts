import { expect, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { OutsideBlock } from './outside-block.ts';
import { SystemConnections } from './system-connections.ts';

test.each([
  ['is blocked again', { unblocked: [] }, []],
  ['gets no firewall', { unblocked: ['api-1'] }, ['its firewall did not start, so it was killed']],
  ['cannot be inspected', { unblocked: [], error: new Error('the engine is gone') }, ['the engine is gone']],
])('a restarted member that %s', async (_, { unblocked, error }, problems) => {
  const followed = error === undefined ? Promise.resolve() : Promise.reject(error);
  const settled = followed.catch(() => {});
  vi.spyOn(SystemConnections.prototype, 'cover').mockResolvedValue();
  vi.spyOn(SystemConnections.prototype, 'followRestarts').mockReturnValue(followed);
  vi.spyOn(SystemConnections.prototype, 'unblockedMembers', 'get').mockReturnValue(unblocked);
  const kill = vi.spyOn(SystemConnections.prototype, 'killUnblocked').mockClear();
  const block = await OutsideBlock.create({ clock: systemClock });
  await block.cover({});
  block.onEvent({ type: 'started', member: 'api-1', wallMs: 0 });
  await settled;
  await new Promise(setImmediate);
  expect(block.blindSpots).toEqual(
    problems.map((each) => `api-1 may have reached servers outside the run after its restart: ${each}`),
  );
  expect(kill).toHaveBeenCalledTimes(problems.length);
});
