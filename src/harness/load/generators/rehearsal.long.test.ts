import { expect, test } from 'vitest';
import { timersOf } from '../../../runtime/alarms.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { rehearse } from './rehearsal.ts';

const countServers = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'TCPServerWrap').length;

test('a rehearsal gets responses from its own server, and closes that server', async () => {
  const before = countServers();
  expect(await rehearse({ setAlarm: timersOf(systemClock), tracer: undefined })).toBeGreaterThan(0);
  await expect.poll(countServers).toBe(before);
});

test('a rehearsal sends nothing to a port that leads to the system', async () => {
  const movedPorts = Object.fromEntries(Array.from({ length: 2 ** 16 }, (_, port) => [port, '127.0.0.1:1']));
  expect(await rehearse({ setAlarm: timersOf(systemClock), tracer: undefined, movedPorts })).toBe(0);
});
