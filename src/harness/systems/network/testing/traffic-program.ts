// Real traffic for tests of packets. Prints what it saw as JSON.

import { createHash, randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { sleep, systemClock } from '../../../../runtime/clock.ts';

const [ECHO, SINK, UDP] = [7_000, 7_001, 7_002];
const [mode = '', host = '', amount = '0'] = process.argv.slice(2);
const print = (value: unknown) => process.stdout.write(`${JSON.stringify(value)}\n`);

const MODES: Record<string, () => Promise<void>> = {
  /** Prints the number of each datagram, and how each connection to the echo ends. */
  async serve() {
    const echo = createServer((socket) => socket.on('error', ({ code }: NodeJS.ErrnoException) => print({ code })).pipe(socket));
    const sink = createServer({ allowHalfOpen: true }, (socket) => {
      const hash = createHash('sha256');
      socket.on('error', () => {}).on('data', (bytes) => hash.update(bytes));
      socket.on('end', () => socket.end(hash.digest('hex')));
    });
    const udp = createSocket({ type: 'udp4', recvBufferSize: 2 ** 22 }).on('message', (text) => print(parseInt(String(text))));
    await Promise.all([echo.listen(ECHO), sink.listen(SINK), udp.bind(UDP)].map((each) => once(each, 'listening')));
    print('ready');
  },
  /** Sends numbered datagrams. Every tenth needs three packets if `amount` is negative. */
  async udp() {
    const socket = createSocket('udp4').bind();
    await once(socket, 'listening');
    socket.setBroadcast(true);
    for (let number = 0; number < Math.abs(Number(amount)); number++) {
      const text = String(number).padEnd(Number(amount) < 0 && number % 10 === 0 ? 4_001 : 33);
      await new Promise((resolve) => socket.send(text, UDP, host, resolve));
      if (number % 20 === 0) await sleep(systemClock, 1);
    }
    socket.close();
  },
  async bulk() {
    const bytes = randomBytes(Number(amount));
    const socket = connect(SINK, host);
    await once(socket, 'connect');
    const startMs = systemClock.now();
    const [digest] = (await once(socket.end(bytes), 'data')) as [Buffer];
    print({ isWhole: String(digest) === createHash('sha256').update(bytes).digest('hex'), ms: systemClock.now() - startMs });
  },
  /** Keeps one connection. Sends each line of its input, and prints each echo. */
  async talk() {
    const socket = connect(ECHO, host, () => print('connected'));
    process.stdin.pipe(socket).on('data', (text) => process.stdout.write(text));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => print({ code }));
  },
};

await MODES[mode]?.();
