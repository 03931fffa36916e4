import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { awaitPublishedPorts } from './published-ports.ts';

test('ports that the engine reports late are awaited', async () => {
  const reports = [{}, { '1/tcp': [], '2/tcp': null }, { '1/tcp': [{ HostPort: '11' }] }];
  const inspect = async () => reports.shift() ?? { '2/tcp': [{ HostPort: '12' }], '1/tcp': [{ HostPort: '11' }] };
  expect(await awaitPublishedPorts([1, 2], inspect, systemClock)).toEqual(['11', '12']);
});
