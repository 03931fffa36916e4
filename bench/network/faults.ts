// Faults on packets, as asked for and as ping and a TCP stream measure them, and what the rules
// cost without a fault. Needs ping, redis-server and redis-benchmark.
//
//   node bench/network/faults.ts

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { restartAs } from '../../src/runtime/restart.ts';
import { CLIENT, type LinkRule } from '../../src/harness/links/rule.ts';
import { inNamespaces, isInside, tool } from '../../src/harness/systems/namespaces/namespaces.ts';
import { runTool } from '../../src/harness/systems/namespaces/run-tool.ts';
import { packetControl } from '../../src/harness/systems/network/packet-control.ts';
import { PrivateNetwork } from '../../src/harness/systems/network/private-network.ts';
import { known } from '../../src/runtime/assert.ts';
import { sleep, systemClock as clock } from '../../src/runtime/clock.ts';
import { medianOf } from '../../src/runtime/median.ts';

if (!isInside('network')) restartAs(inNamespaces(['network'], process.argv), {});

const STREAM = `net.createServer((socket) => fs.createReadStream('/dev/zero').pipe(socket.on('error', () => {})))
  .listen(7000, () => console.log('Ready'))`;

await using cleanup = new AsyncDisposableStack();
const network = await PrivateNetwork.open(['a', 'b', 'c', 'd', 'e']);
cleanup.defer(() => network.close());
const { address } = known(network.members[0], 'there are five');
const openControl = () => packetControl({ members: network.members, load: network.load, clock, seed: 1 });
const print = (name: string, figure: string) => process.stdout.write(`${name.padEnd(48)}${figure}\n`);

async function serve(...args: string[]): Promise<void> {
  const child = spawn(tool('setpriv'), ['--pdeathsig=KILL', ...network.enter('a'), ...args]);
  cleanup.defer(() => void child.kill());
  await new Promise<void>((resolve) => child.stdout.on('data', (text: Buffer) => text.includes('Ready') && resolve()));
}

async function gets(): Promise<number> {
  const table = await runTool([tool('redis-benchmark'), '-h', address, '-t', 'get', '-n', '50000', '--csv']);
  return Number(/"GET","([\d.]+)"/.exec(table)?.[1]);
}

/** Resolves with ping's own summary. */
async function ping(count: number, everyMs: number): Promise<string> {
  const output = await runTool([tool('ping'), '-q', '-W1', `-c${count}`, `-i${everyMs / 1_000}`, address]);
  return `${/[\d.]+% packet loss/.exec(output)?.[0]}, ${/min\/avg\/max.* ms/.exec(output)?.[0]}`;
}

/** Takes ten seconds, because TCP's start overflows a slow queue, and the stream then stalls. */
async function stream(): Promise<string> {
  const socket = connect(7_000, address).resume();
  await once(socket, 'connect');
  const startMs = clock.now();
  await sleep(clock, 10_000);
  const rate = (socket.bytesRead * 1_000) / (clock.now() - startMs);
  socket.destroy();
  return `${Math.round(rate).toLocaleString('en')} bytes/s`;
}

await serve('redis-server', '--protected-mode', 'no', '--save', '');
await serve(process.execPath, '-e', STREAM);

const ratios: number[] = [];
for (let round = 0; round < 5; round++) {
  const before = await gets();
  const rules = await openControl();
  const ruled = await gets();
  await rules.close();
  ratios.push((2 * ruled) / (before + (await gets())));
}
print("Redis's GETs with the rules and no fault", `${medianOf(ratios).toFixed(2)} x without the rules`);

const control = await openControl();
cleanup.defer(() => control.close());

/** The rule acts on the answers only. */
async function under(name: string, rule: LinkRule, measure: (applyMs: number) => Promise<string>): Promise<void> {
  const startMs = clock.now();
  const applied = await control.apply([{ from: 'a', to: CLIENT, rule }]);
  print(name, await measure(clock.now() - startMs));
  await applied.lift();
}

await under('time until a partition is in force', { block: 'hold' }, async (ms) => `${ms.toFixed(0)} ms`);
await under('ping without a fault', {}, () => ping(200, 5));
await under('ping, loss of 20 %', { lossProbability: 0.2 }, () => ping(2_000, 2));
await under('ping, delay of 20 ms', { delayMs: 20 }, () => ping(100, 25));
await under('ping, delay of 20 ms and jitter of 10 ms', { delayMs: 20, jitterMs: 10 }, () => ping(100, 35));
await under('TCP, delay of 20 ms', { delayMs: 20 }, stream);
for (const bytesPerSecond of [100_000, 1_000_000, 100_000_000])
  await under(`TCP, bandwidth of ${bytesPerSecond.toLocaleString('en')} bytes/s`, { bytesPerSecond }, stream);
print('packets that the relay lost', String((await control.counters())[0]?.packets?.overflowedRelay));
