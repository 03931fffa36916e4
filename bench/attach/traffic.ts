// The server and the client of the benchmark. They are source text, so that any container with Node can run them.

import { GenericContainer, type StartedNetwork, type StartedTestContainer, Wait } from 'testcontainers';
import { assert } from '../../src/runtime/assert.ts';
import { runProgram } from '../../src/runtime/program.ts';

export const IMAGE = 'node:26-bookworm-slim';
export const PORT = 7000;

/**
 * - `stream`: MiB/s of one download, for a second.
 * - `rate`: round trips per second of one connection, for a second.
 * - `trip`: the median time of a round trip, in ms.
 * - `download`: the time for 8 MiB on a new connection, in ms.
 */
type Mode = 'stream' | 'rate' | 'trip' | 'download';
export type Measure = (mode: Mode) => Promise<number>;

/** Responds to 's' with endless bytes, to 'd' with 8 MiB, and echoes all else. */
const SERVER = `
  const block = Buffer.alloc(1 << 20);
  net.createServer({ noDelay: true }, (socket) => {
    const pour = () => { while (socket.write(block)); };
    socket.on('error', () => {}).on('data', (data) => {
      if (String(data) === 's') socket.on('drain', pour).emit('drain');
      else socket.write(String(data) === 'd' ? Buffer.alloc(8 << 20) : data);
    });
  }).listen(${PORT}, () => console.log('ready'));`;

const CLIENT = `
  const [mode, host, port] = process.argv.slice(1);
  const now = () => Number(process.hrtime.bigint()) / 1e6;
  const finish = (figure) => process.stdout.write(String(figure), () => process.exit());
  const trips = [];
  let bytes = 0, startMs, sentMs;
  const send = () => { sentMs = now(); socket.write({ stream: 's', download: 'd' }[mode] ?? 'e'); };
  const callback = (length) => {
    const tookMs = now() - startMs;
    bytes += length;
    let figure;
    if (mode === 'stream') figure = tookMs >= 1000 && bytes / 2 ** 20 / (tookMs / 1000);
    else if (mode === 'download') figure = bytes >= 8 << 20 && tookMs;
    else if (mode === 'rate') figure = tookMs >= 1000 && bytes / (tookMs / 1000);
    else figure = trips.push(now() - sentMs) === 11 && trips.sort((a, b) => a - b)[5];
    if (figure !== false) { finish(figure); return false; }
    if (mode === 'rate' || mode === 'trip') send();
  };
  const socket = net.connect({ host, port, noDelay: true, onread: { buffer: Buffer.alloc(1 << 20), callback } }, () => {
    startMs = now();
    send();
  });`;

export function startServer(network: StartedNetwork, alias: string): Promise<StartedTestContainer> {
  return new GenericContainer(IMAGE)
    .withCommand(['node', '-e', SERVER])
    .withNetwork(network)
    .withNetworkAliases(alias)
    .withExposedPorts(PORT)
    .withWaitStrategy(Wait.forLogMessage('ready'))
    .start();
}

export function measureIn(container: StartedTestContainer, host: string, port: number): Measure {
  return async (mode) => {
    const { exitCode, output } = await container.exec(['node', '-e', CLIENT, mode, host, String(port)]);
    assert(exitCode === 0, output);
    return Number(output);
  };
}

export function measureHere(host: string, port: number): Measure {
  return async (mode) => Number(await runProgram([process.execPath, '-e', CLIENT, mode, host, String(port)]));
}
