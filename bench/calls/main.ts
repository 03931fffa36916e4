// Compares a link that reads calls with one that only forwards, and with no link. The server responds at once with prepared
// bytes, so that only the link is measured. Needs Linux. Usage: node bench/calls/main.ts [ROUNDS] [CONNECTIONS] [NAME]

import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { RemoteLinks } from '../../src/harness/links/remote-links.ts';
import { spawnWindtunnel } from '../../src/harness/systems/members/process-handle.ts';
import { assert } from '../../src/runtime/assert.ts';
import { systemClock as clock } from '../../src/runtime/clock.ts';
import { listen } from '../../src/runtime/listen.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { sum } from '../../src/runtime/sum.ts';
import { type Exchange, EXCHANGES } from './exchanges.ts';

const [ROUNDS, CONNECTIONS, NAME] = [Number(process.argv[2] ?? 9), Number(process.argv[3] ?? 1), process.argv[4] ?? ''];
const WARM_UP_ROUNDS = 4;

const server = createServer({ noDelay: true });
const directPort = await listen(server);
let lastId = 0;

/** Returns a function that sends text, and resolves when all of it has arrived. */
function createSender(from: Socket, to: Socket): (text: string) => Promise<void> {
  let [missing, done] = [0, (): void => {}];
  to.on('error', () => {}).on('data', ({ length }) => (missing -= length) === 0 && done());
  return (text) =>
    new Promise((resolve) => {
      [missing, done] = [text.length, resolve];
      if (missing === 0) resolve();
      else from.write(text, 'latin1');
    });
}

/** Opens connections, and returns a function that makes the calls of one round. It resolves with their median time in µs. */
async function connectTo(port: number, exchange: Exchange, cleanup: DisposableStack): Promise<() => Promise<number>> {
  const callers: (() => Promise<number>)[] = [];
  while (callers.length < CONNECTIONS) {
    const client = cleanup.adopt(connect({ host: '127.0.0.1', port, noDelay: true }), (socket) => void socket.destroy());
    const [accepted] = (await once(server, 'connection')) as [Socket];
    const [ask, respond, write] = [createSender(client, accepted), createSender(accepted, client), exchange.createWriter()];
    for (const [request, response] of exchange.login) await ask(request).then(() => respond(response));
    let at = 0;
    callers.push(async () => {
      const [[request, response], startMs] = [write(at++, ++lastId), clock.now()];
      await ask(request).then(() => respond(response));
      return 1_000 * (clock.now() - startMs);
    });
  }
  return async () => {
    const timesUs: number[] = [];
    let left = exchange.calls;
    await Promise.all(
      callers.map(async (call) => {
        while (left-- > 0) timesUs.push(await call());
      }),
    );
    return medianOf(timesUs);
  };
}

async function startLink(reads: boolean, exchange: Exchange, cleanup: DisposableStack) {
  const handle = cleanup.adopt(spawnWindtunnel(['links', '--cluster=bench', '--seed=1'], clock), ({ stdin }) => void stdin.end());
  const links = new RemoteLinks(handle.stdout, handle.stdin);
  const source = reads ? await links.observeCalls({ services: { api: 'api', db: 'db' } }, clock) : undefined;
  const [address = ''] = await links.open([
    { from: 'api', to: 'db', listen: '127.0.0.1:0', upstream: `127.0.0.1:${directPort}` },
  ]);
  const playRound = await connectTo(Number(address.split(':')[1]), exchange, cleanup);
  const threads = `/proc/${handle.pid}/task`;
  // `stat` counts in steps of 10 ms, which is too coarse for a round.
  const readCpuUs = () =>
    sum(readdirSync(threads), (id) => Number.parseInt(readFileSync(`${threads}/${id}/schedstat`, 'utf8'), 10)) / 1_000;
  return async () => {
    const beforeUs = readCpuUs();
    const tripUs = await playRound();
    assert(source === undefined || (await source.take()).calls.length === exchange.calls, 'the link has read every call');
    return { tripUs, cpuUs: (readCpuUs() - beforeUs) / exchange.calls };
  };
}

async function measure(exchange: Exchange): Promise<string> {
  using cleanup = new DisposableStack();
  const direct = await connectTo(directPort, exchange, cleanup);
  const [forward, read] = [await startLink(false, exchange, cleanup), await startLink(true, exchange, cleanup)];
  const rounds: number[][] = [];
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
    const [directUs, plain, reading] = [await direct(), await forward(), await read()];
    if (round >= 0) rounds.push([plain.cpuUs, reading.cpuUs, reading.cpuUs / plain.cpuUs, reading.tripUs - directUs]);
  }
  const cells = [1, 1, 2, 0].map((digits, at) => medianOf(rounds.map((round) => round[at] as number)).toFixed(digits));
  return `| ${exchange.name} | ${cells.join(' | ')} |\n`;
}

process.stdout.write(
  '| call | CPU, forwarding (µs) | CPU, reading (µs) | ratio | added round trip (µs) |\n|---|---|---|---|---|\n',
);
for (const exchange of EXCHANGES.filter(({ name }) => name.includes(NAME))) process.stdout.write(await measure(exchange));
server.close();
