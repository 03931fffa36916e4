import { expect, test } from 'vitest';
import { bypassesOf, type LinkPort, type OwnedSocket } from './bypasses.ts';
import { ipSockets, unixPaths, unixPeers } from './socket-tables.ts';

const end = (text: string) => ({ host: text.slice(0, text.lastIndexOf(':')), port: Number(text.split(':').at(-1)) });
const socket =
  (protocol: 'TCP' | 'UDP') =>
  (owner: string, local: string, remote?: string): OwnedSocket => ({
    inode: 1,
    network: 'one',
    owner,
    protocol,
    local: end(local),
    remote: remote === undefined ? undefined : end(remote),
  });
const [tcp, udp] = [socket('TCP'), socket('UDP')];
const found = (ip: OwnedSocket[], links: LinkPort[] = [], blocked = [{ from: 'a', to: 'b' }]) =>
  bypassesOf({ ip, unix: [], ephemeralPorts: [32_768, 60_999] }, blocked, links).map(({ text }) => text);

test('a connection is named once, by the end that dialled, also before it is accepted', () => {
  const [listener, dialled] = [tcp('a', '0.0.0.0:80'), tcp('b', '127.0.0.1:40000', '127.0.0.1:80')];
  const accepted = tcp('a', '127.0.0.1:80', '127.0.0.1:40000');
  const text = 'b has a TCP connection to a at 127.0.0.1:80';
  expect(found([listener, dialled, accepted])).toEqual([text]);
  expect(found([listener, dialled])).toEqual([text]);
  expect(found([dialled, accepted])).toContain(text);
});

test('programs that dial from the port on which they listen are found', () => {
  const peer = (owner: string, own: string, other: string) => [tcp(owner, own), tcp(owner, own, other)];
  expect(found([...peer('a', '::1:80', '::1:81'), ...peer('b', '::1:81', '::1:80')])).toHaveLength(2);
});

test('other members, machines, namespaces and protocols are no bypass', () => {
  const listener = tcp('a', '0.0.0.0:80');
  expect(found([listener, tcp('c', '127.0.0.1:40000', '127.0.0.1:80')])).toEqual([]);
  expect(found([listener, tcp('b', '192.0.2.1:40000', '192.0.2.2:80')])).toEqual([]);
  expect(found([listener, { ...tcp('b', '127.0.0.1:40000', '127.0.0.1:80'), network: 'two' }])).toEqual([]);
  expect(found([listener, udp('b', '127.0.0.1:40000', '127.0.0.1:80')])).toEqual([]);
});

test('a link of somebody else is a bypass, unless it is blocked too', () => {
  const sockets = [tcp('a', '127.0.0.1:40000', '127.0.0.1:50000')];
  const links = [{ from: 'c', to: 'b', port: 50_000 }];
  expect(found(sockets, links)).toEqual(['a reaches b at 127.0.0.1:50000, which is the proxy meant for c']);
  expect(found(sockets, links, [...links, { from: 'a', to: 'b' }])).toEqual([]);
  expect(found(sockets, [{ from: 'a', to: 'b', port: 50_000 }])).toEqual([]);
});

test('unconnected UDP sockets count if one has a chosen port, so two clients of StatsD do not', () => {
  expect(found([udp('a', '0.0.0.0:40000'), udp('b', '0.0.0.0:7946')])).toEqual([
    "a has a UDP socket that can reach b at 0.0.0.0:7946, and Windtunnel's proxies carry no UDP",
  ]);
  expect(found([udp('a', '0.0.0.0:40000'), udp('b', '0.0.0.0:40001')])).toEqual([]);
});

test("the kernel's lists are read", () => {
  const row = (local: string, remote: string, state: string, inode: number) =>
    ` 0: ${local} ${remote} ${state} 0:0 0:0 0 0 0 ${inode} 1\n`;
  const [mapped, one] = ['0000000000000000FFFF00000100007F', '00000000000000000000000001000000'];
  const table = `title\n${row(`${mapped}:0050`, `${one}:0051`, '01', 7)}${row(`${one}:0050`, `${one}:0052`, '02', 8)}`;
  expect(ipSockets(table, 'TCP', () => true)).toEqual([
    { inode: 7, protocol: 'TCP', local: end('127.0.0.1:80'), remote: end('::1:81') },
  ]);
  expect(unixPaths('title\n0: 3 0 0 0001 03 11\n0: 3 0 0 0001 03    12 /tmp/a 1\n')).toEqual([[12, '/tmp/a 1']]);
  expect(unixPeers('u_str ESTAB 0 0 /tmp/a 1 12 * 11\nu_str LISTEN 0 511 /tmp/a 13 * 0\nu_str ESTAB 0 0 * -1 * 12 \n')).toEqual([
    [12, 11],
    [4_294_967_295, 12],
  ]);
});

test("a published port is a bypass only at an address of the engine's machine", () => {
  const published = [{ to: 'b', protocol: 'TCP' as const, port: 5_432, hosts: ['172.18.0.1'] }];
  const through = (remote: string, owner = 'a') =>
    bypassesOf(
      { ip: [tcp(owner, '172.18.0.2:40000', remote)], unix: [], ephemeralPorts: [1, 2] },
      [{ from: 'a', to: 'b' }],
      [],
      published,
    ).map(({ text }) => text);
  expect(through('172.18.0.1:5432')).toEqual(['a reaches b at the published port 172.18.0.1:5432']);
  expect([through('172.18.0.3:5432'), through('172.18.0.1:5433'), through('172.18.0.1:5432', 'c')]).toEqual([[], [], []]);
});
