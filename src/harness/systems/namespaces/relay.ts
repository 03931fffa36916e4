// The relay forwards traffic between a run's private network and the machine's network. It is the only route for the live page,
// the metrics port and the export of traces and metrics. Members cannot use it.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, isIP, isIPv6, type Server, type Socket } from 'node:net';
import { assert } from '../../../runtime/assert.ts';
import { type Listen, listen } from '../../../runtime/listen.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { describeEnd, startProgram } from '../../../runtime/program.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { LaunchError } from '../running-system.ts';
import { addHosts } from './hosts.ts';
import { isInside, tool } from './namespaces.ts';
import {
  type ListenAnswer,
  type Outside,
  readLine,
  RELAY_SOCKET,
  type RelayRequest,
  socketsIn,
  splice,
  writeLine,
} from './relay-wire.ts';
import { runTool } from './run-tool.ts';

/** Environment variable that holds the folder of the relay's sockets. */
const RELAY = 'WINDTUNNEL_RELAY';
/** The address to which the name of an outside host resolves inside the namespaces. */
const STAND_IN = '127.77.0.1';

/**
 * Starts the relay. Call this before this process enters the namespaces. Resolves with the environment variables
 * that `Relay.find` needs there.
 * @throws LaunchError
 */
export async function startRelay(): Promise<Record<string, string>> {
  const folder = makeTemporaryFolder('relay');
  const program = sourcePath('harness/systems/namespaces/relay-program.ts');
  // The relay is detached, because it must still forward the run's last live page after Ctrl-C.
  const { child, ended } = startProgram([process.execPath, program, folder, String(process.pid)], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
  });
  await new Promise((resolve, reject) => {
    child.stdout?.once('data', resolve);
    void ended.then((end) =>
      reject(
        new LaunchError(
          `the relay of the private network did not start: ${describeEnd(end)}. To see what this machine lacks, run npx --no-install windtunnel doctor`,
        ),
      ),
    );
  });
  return { [RELAY]: folder };
}

/** The client of the relay, inside the namespaces. Its sockets do not keep the process alive. */
export class Relay {
  readonly #pathOf: (name: string) => string;
  #servers = 0;
  /** The address inside the namespaces for each outside host. `#reached` has the addresses and ports that are forwarded. */
  readonly #standIns = new Map<string, string>();
  readonly #reached = new Set<string>();

  private constructor(folder: string) {
    this.#pathOf = socketsIn(folder);
  }

  /** Returns the relay's client. Undefined if no relay was started for this process, and on every call after the first. */
  static find(): Relay | undefined {
    const folder = process.env[RELAY];
    delete process.env[RELAY];
    return folder === undefined || !isInside('network') ? undefined : new Relay(folder);
  }

  /** Like `listen`, but in the machine's network. */
  readonly listen: Listen = async (server: Server, port: number, host: string) => {
    const name = `server-${++this.#servers}`;
    const asker = this.#ask({ kind: 'listen', socket: name, host, port });
    try {
      const answer = await readLine<ListenAnswer>(asker);
      if ('message' in answer) throw Object.assign(new Error(answer.message), { code: answer.code });
      await once(server.listen(this.#pathOf(name)), 'listening');
      server.once('close', () => asker.destroy());
      asker.unref();
      return answer.port;
    } catch (error) {
      asker.destroy();
      throw error;
    }
  };

  /**
   * Makes ports of one outside host reachable under its own name or address. So URLs and the names
   * in certificates stay as they are. @throws LaunchError
   */
  async reach(host: string, ports: { readonly tcp: readonly number[]; readonly udp: readonly number[] }): Promise<void> {
    const address = this.#standIns.get(host) ?? (await standInFor(host));
    this.#standIns.set(host, address);
    for (const port of ports.tcp) {
      if (this.#reached.has(`${address} ${port}`)) continue;
      this.#reached.add(`${address} ${port}`);
      const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) =>
        splice(client.unref(), this.#ask({ kind: 'tcp', host, port }).unref()),
      );
      await listen(server.unref(), port, address);
    }
    for (const port of ports.udp) await this.#passDatagrams(address, { host, port });
  }

  async #passDatagrams(address: string, to: Outside): Promise<void> {
    const lines = this.#ask({ kind: 'udp', ...to }).unref();
    const socket = createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4', recvBufferSize: 2 ** 22 });
    socket.on('message', (datagram) => lines.write(`${datagram.toString('base64')}\n`));
    await once(socket.unref().bind(to.port, address), 'listening');
  }

  #ask(request: RelayRequest): Socket {
    const socket = connect({ path: this.#pathOf(RELAY_SOCKET), allowHalfOpen: true }).on('error', () => {});
    writeLine(socket, request);
    return socket;
  }
}

/** Resolves with an address of this namespace at which connections to `host` arrive. */
async function standInFor(host: string): Promise<string> {
  assert(isInside('network'), "the machine's own network is never changed");
  if (host === 'localhost' || host === '0.0.0.0') return '127.0.0.1';
  if (isIP(host) === 0) {
    await addHosts([{ name: host, address: STAND_IN }]);
    return STAND_IN;
  }
  if (host !== '::1' && !host.startsWith('127.'))
    await runTool([tool('ip'), 'address', 'add', host, 'dev', 'lo', ...(isIPv6(host) ? ['nodad'] : [])]);
  return host;
}
