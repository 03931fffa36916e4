// The relay process. It stays in the machine's network when the run enters its namespaces, listens and connects there on the
// run's behalf, and exits with the run.

import { createSocket } from 'node:dgram';
import { connect, createServer, isIPv6, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { every, systemClock } from '../../../runtime/clock.ts';
import { listen } from '../../../runtime/listen.ts';
import { discardFolderSync } from '../../../runtime/clean-up.ts';
import { type Outside, readLine, RELAY_SOCKET, type RelayRequest, socketsIn, splice, writeLine } from './relay-wire.ts';

const POLL_INTERVAL_MS = 100;
/** Time for the last bytes of the run to reach a slow reader. */
const DRAIN_MS = 2_000;

const [folder = '', run] = process.argv.slice(2);
const pathOf = socketsIn(folder);

const server = createServer({ allowHalfOpen: true }, (socket) => void serve(socket).catch(() => socket.destroy()));
server.listen(pathOf(RELAY_SOCKET), () => process.stdout.write('ready\n'));

// Detect the end of the run by a change of the parent PID. A pipe cannot be used, because no pipe survives the run's execve.
const stopPolling = every(systemClock, POLL_INTERVAL_MS, () => {
  if (process.ppid === Number(run)) return;
  stopPolling();
  server.close();
  discardFolderSync(folder);
  systemClock.scheduleBackground(DRAIN_MS, () => process.exit());
});

async function serve(socket: Socket): Promise<void> {
  const request = await readLine<RelayRequest>(socket);
  const { host, port } = request;
  if (request.kind === 'tcp') splice(socket, connect({ host, port, allowHalfOpen: true, noDelay: true }));
  else if (request.kind === 'udp') await sendDatagrams(socket, request);
  else await listenFor(socket, request, pathOf(request.socket));
}

async function listenFor(asker: Socket, { host, port }: Outside, path: string): Promise<void> {
  const outside = createServer({ allowHalfOpen: true, noDelay: true }, (client) =>
    splice(client, connect({ path, allowHalfOpen: true })),
  );
  asker.once('end', () => asker.end()).once('close', () => outside.close());
  asker.resume();
  try {
    writeLine(asker, { port: await listen(outside, port, host) });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    writeLine(asker, { code, message });
  }
}

async function sendDatagrams(lines: Socket, { host, port }: Outside): Promise<void> {
  await using socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  for await (const line of createInterface({ input: lines }))
    await new Promise((sent) => socket.send(Buffer.from(line, 'base64'), port, host, sent));
  lines.end();
}
