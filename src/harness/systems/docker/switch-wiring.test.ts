import { expect, test } from 'vitest';
import { addressFor } from '../network/switch-protocol.ts';
import { wiringOf } from './switch-wiring.ts';

function container(addresses: readonly string[], { mode = 'shop_default', isRunning = true, ipv6 = '' } = {}) {
  const attached = addresses.map((text) => {
    const [address = '', bits] = text.split('/');
    return { IPAddress: address, IPPrefixLen: Number(bits), Gateway: '', GlobalIPv6Address: ipv6 };
  });
  return {
    State: { Running: isRunning, Pid: 7 },
    HostConfig: { NetworkMode: mode },
    NetworkSettings: { Networks: Object.fromEntries(attached.map((each, at) => [`network${at}`, each])) },
  };
}

test('members meet in the subnets that they share, and all other addresses go around the switch', () => {
  const { running, others } = wiringOf(
    [
      ['api', container(['172.18.3.4/16', '192.168.47.130/20'])],
      ['db', container(['192.168.33.2/20'])],
      ['web', container(['10.1.2.77/29'])],
      ['down', container([''], { isRunning: false })],
    ],
    ['172.18.0.1', '172.18.3.4', '192.168.33.2', '192.168.33.9', 'fd00::1', ''],
  );
  expect(running.map(({ addresses }) => addresses.map(({ subnet }) => subnet))).toEqual([
    ['172.18.0.0/16', '192.168.32.0/20'],
    ['192.168.32.0/20'],
    ['10.1.2.72/29'],
  ]);
  expect(others).toEqual(['172.18.0.1', '192.168.33.9']);
  const [api, db, web] = running;
  expect([addressFor(db, api), addressFor(api, db), addressFor(web, db)]).toEqual(['192.168.47.130', '192.168.33.2', undefined]);
});

test.each([
  [{ mode: 'host' }, "the network of the engine's machine"],
  [{ mode: 'none' }, 'no network'],
  [{ mode: 'container:abc' }, 'the network of another container'],
  [{ ipv6: 'fd00::2' }, 'IPv6'],
])('a container with %o gets no cable', (options, reason) => {
  const { running, others, beyond } = wiringOf([['odd', container(['172.18.0.2/16'], options)]], ['172.18.0.2']);
  expect([running, others]).toEqual([[], ['172.18.0.2']]);
  expect(beyond.get('odd')).toContain(reason);
});
