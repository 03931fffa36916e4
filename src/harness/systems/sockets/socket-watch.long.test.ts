// Real processes that go around their links, in every way that a look can see.

import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test, vi } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { systemClock, sleep } from '../../../runtime/clock.ts';
import type { ProcessMember } from '../kinds/processes/options.ts';
import type { RunningSystem } from '../running-system.ts';
import { launchPrograms } from '../testing/launch-programs.ts';
import { needing } from '../../../runtime/testing/loud-skips.ts';

const PATIENCE = { timeout: 60_000 };
const node = (script: string) => [process.execPath, '-e', script];
const watchOf = ({ sockets }: RunningSystem, from = 'a') => known(sockets, 'this is Linux').watch([{ from, to: 'b' }]);
const sample = (system: RunningSystem, from = 'a') => watchOf(system, from).stop();

/** `b` listens in every way. `a` knows its real port, as `port`. */
async function launchWith(script: string) {
  let port = 0;
  const listen = `const accept = (socket) => socket.on('error', () => {}).resume();
    net.createServer(accept).listen('b.sock', () => net.createServer(accept).listen(process.env.PORT, process.env.HOST));`;
  const { system } = await launchPrograms({
    b: {
      command: node(`if (${script.includes('dgram')}) dgram.createSocket('udp4').bind(process.env.PORT, '127.0.0.1'); ${listen}`),
      env: { HOST: script.includes('::1') ? '::' : '127.0.0.1' },
      prepare: (member) => void (port = member.port),
    },
    a: {
      command: ({ address }: ProcessMember) => node(`const port = ${port}, link = ${address('b').split(':')[1]}; ${script}`),
      ready: { output: 'done' },
    },
  });
  return system;
}

const dial = (where: string) => `net.connect(${where}, () => console.log('done'))`;
const inChild = `child_process.spawn(process.execPath, ['-e', \`${dial("${port}, '127.0.0.1'")}\`], { detached: true, stdio: 'inherit' })`;

test.for([
  ['TCP', dial("port, '127.0.0.1'"), /^a has a TCP connection to b at 127.0.0.1:\d+$/],
  ['IPv6', dial("port, '::1'"), /^a has a TCP connection to b at \[::1\]:\d+$/],
  ['a descendant', inChild, /^a has a TCP connection to b/],
  ['a Unix socket', dial("'b.sock'"), /^a has a connection to b at the Unix socket b.sock$/],
  ['connected UDP', `dgram.createSocket('udp4').connect(port, () => console.log('done'))`, /^a has a UDP connection to b/],
  [
    'unconnected UDP',
    `dgram.createSocket('udp4').send('x', port, () => console.log('done'))`,
    /^a has a UDP socket that can reach b/,
  ],
] as const)('a way by %s is found', async ([way, script, text], { skip }) => {
  skip(way === 'IPv6' && !needing('IPv6', existsSync('/proc/net/if_inet6'), 'watching sockets of IPv6'));
  const system = await launchWith(script);
  await vi.waitFor(async () => expect((await sample(system)).bypasses).toEqual([expect.stringMatching(text)]), PATIENCE);
});

test('a connection that comes and goes is found', async () => {
  const system = await launchWith(
    `const nap = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    const again = () => { const socket = net.connect(port, '127.0.0.1', () => (nap(20), socket.destroy(), nap(50), again())) };
    console.log('done');
    again();`,
  );
  await vi.waitFor(async () => {
    const watch = watchOf(system);
    await sleep(systemClock, 1_000);
    expect((await watch.stop()).bypasses).toHaveLength(1);
  }, PATIENCE);
});

test("links and the harness's own connections are no other way, but one of the load's threads is", async () => {
  const system = await launchWith(dial("link, '127.0.0.1'"));
  expect(await sample(system)).toEqual({ looks: 1, bypasses: [], unseen: [] });
  const port = Number(system.members[0]?.directEndpoint.split(':')[1]);
  const own = connect(port, '127.0.0.1').on('error', () => {});
  await once(own, 'connect');
  expect((await sample(system, 'client')).bypasses).toEqual([]);
  const script = `require('net').connect(${port}, '127.0.0.1', () => require('worker_threads').parentPort.postMessage(1))`;
  const load = new Worker(script, { eval: true });
  onTestFinished(async () => void (await load.terminate()));
  await once(load, 'message');
  expect((await sample(system, 'client')).bypasses).toEqual([`the load has a TCP connection to b at 127.0.0.1:${port}`]);
});
