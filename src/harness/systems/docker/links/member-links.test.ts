// Addresses of the loopback stand for containers, which needs Linux.

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { listen } from '../../../../runtime/listen.ts';
import { parseListeners } from './listeners.ts';
import { MemberLinks } from './member-links.ts';
import { mergeCalls, mergeCounters } from './merged-readings.ts';

const [LINKS, MEMBER, MOVED, API, WORKER] = ['127.0.9.1', '127.0.9.2', '127.0.9.3', '127.0.9.4', '127.0.9.5'];

async function serve(host, port = 0) {
  const server = createServer((socket) => socket.on('error', () => {}).end(host));
  onTestFinished(() => void server.close());
  return { server, port: await listen(server, port, host) };
}

async function linked() {
  const { server, port } = await serve(MEMBER);
  const links = new MemberLinks({ member: 'db', callers: ['api', 'worker'], entrances: [], host: LINKS, seed: 1 }, systemClock);
  onTestFinished(() => links.close());
  links.callers = new Map([[API, 'api']]);
  await links.place({ address: MEMBER, tcp: [{ host: '0.0.0.0', port }], udp: [] });
  const ask = (localAddress) => text(connect({ host: LINKS, port, localAddress })).catch(({ code }) => code);
  return { links, server, port, ask };
}

if (process.platform !== 'linux')
  process.stderr.write('\n!!! SKIPPED: the links to a member were NOT tested: they need Linux\n\n');

describe.skipIf(process.platform !== 'linux')('the links to a member', () => {
  test('a rule acts on one caller, also on one that connects before its address is known', async () => {
    const { links, ask } = await linked();
    links.table.apply('cut', [{ from: 'worker', to: 'db', rule: { block: 'cut' } }]);
    const early = ask(WORKER);
    expect(await ask(API)).toBe(MEMBER);
    links.callers = new Map([[WORKER, 'worker']]);
    expect(await early).toBe('ECONNRESET');
  });

  test('they refuse while the member is down, and find its known port at its new address', async () => {
    const { links, port, ask } = await linked();
    await links.place({ tcp: [], udp: [] });
    expect(await ask(API)).toBe('ECONNREFUSED');
    await links.place({ address: MOVED, tcp: [], udp: [] });
    expect(await ask(API)).toBe('ECONNREFUSED');
    await serve(MOVED, port);
    await expect.poll(() => ask(API)).toBe(MOVED);
  });

  test('they refuse once the member has closed its port', async () => {
    const { server, ask } = await linked();
    await once(server.close(), 'close');
    await expect.poll(() => ask(API)).toBe('ECONNREFUSED');
  });
});

test('listeners are the open ports that other containers can reach', () => {
  const row = (local, remote, state) => `   0: ${local} ${remote} ${state} 0:0 00:0 0 0 0 77 1\n`;
  const any6 = '0'.repeat(32);
  const tables = [
    '  sl  local_address\n',
    row('00000000:0050', '00000000:0000', '0A'),
    row('0B00007F:A001', '00000000:0000', '0A'),
    row('0200000A:1538', '00000000:0000', '0A'),
    row('0200000A:0051', '0300000A:C000', '01'),
    '  sl  local_address\n',
    row(`${any6}:0050`, `${any6}:0000`, '0A'),
  ];
  expect(parseListeners(tables.join(''), 'TCP')).toEqual([
    { host: '0.0.0.0', port: 80 },
    { host: '10.0.0.2', port: 5_432 },
  ]);
});

test('the counters of a direction are those of the containers at both ends', () => {
  const direction = { from: 'api', to: 'db' };
  const ofApi = [{ ...direction, atMs: 5, bytesIn: 1, isDialler: false, resetsOfMachine: 2 }];
  const ofDb = [
    { from: 'db', to: 'db', atMs: 9, bytesIn: 100, resetsOfMachine: 30 },
    { ...direction, atMs: 9, bytesIn: 10, isDialler: true, resetsOfMachine: 30 },
  ];
  expect(mergeCounters([ofApi, ofDb])).toEqual([{ ...direction, atMs: 5, bytesIn: 11, isDialler: true, resetsOfMachine: 32 }]);
});

test('the calls of all containers get one clock', () => {
  const [early, late] = [
    { from: 'api', to: 'db' },
    { from: 'edge', to: 'api' },
  ];
  const readings = [
    { nowMs: 50, calls: [{ ...late, startMs: 45 }] },
    { nowMs: 900, calls: [{ ...early, startMs: 880, endMs: 890 }] },
  ];
  expect(mergeCalls(100, readings).calls).toEqual([
    { ...early, startMs: 80, endMs: 90 },
    { ...late, startMs: 95 },
  ]);
});
