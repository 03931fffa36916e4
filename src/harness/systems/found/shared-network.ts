// Lets a run in a child process use the switch of the test that started it. A container has room for one switch, and the test's
// own faults must stay in force during the run.

import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { known, unreachable } from '../../../runtime/assert.ts';
import type { NetworkCommands, RequestOf } from '../../links/protocol.ts';
import { RemoteNetwork } from '../../links/remote-links.ts';
import { type AppliedRules, CLIENT, type Direction, directionKey } from '../../links/rule.ts';
import { serveRequests } from '../../links/serve-links.ts';
import type { NetworkControl, SocketFindings, SocketWatch } from '../parts.ts';
import type { BorrowedNetwork } from './borrowed-network.ts';

interface SharedCommands extends NetworkCommands {
  /** Responds with the keys of the directions in which traffic can flow. */
  readonly wire: { readonly ask: object; readonly answer: readonly string[] };
  readonly require: { readonly ask: { readonly names: readonly string[] }; readonly answer: null };
  readonly watch: { readonly ask: { readonly name: number; readonly blocked: readonly Direction[] }; readonly answer: null };
  readonly findings: { readonly ask: { readonly name: number }; readonly answer: SocketFindings };
}

/** Serves the network at a Unix socket. Disposing resolves when the faults of all its clients have been lifted. */
export async function shareNetwork(network: BorrowedNetwork, members: readonly string[], path: string): Promise<AsyncDisposable> {
  const sessions = new Map<Socket, Promise<void>>();
  const server = createServer((socket) => sessions.set(socket, serveClient(network, members, socket)));
  await once(server.listen(path), 'listening');
  return {
    async [Symbol.asyncDispose]() {
      server.close();
      for (const socket of sessions.keys()) socket.end();
      await Promise.all(sessions.values());
    },
  };
}

/** Resolves when the client is gone, and has left nothing. */
async function serveClient(network: BorrowedNetwork, members: readonly string[], socket: Socket): Promise<void> {
  const { control } = network;
  const applied = new Map<string, Promise<AppliedRules>>();
  const watches = new Map<number, SocketWatch>();
  const carryOut = async (request: RequestOf<SharedCommands>): Promise<unknown> => {
    switch (request.command) {
      case 'apply':
        applied.set(request.name, control.apply(request.rules));
        await applied.get(request.name);
        return null;
      case 'lift':
        await (await applied.get(request.name))?.lift();
        applied.delete(request.name);
        return null;
      case 'reset':
        return control.reset(request.directions);
      case 'counters':
        return control.counters();
      case 'probe':
        return control.probe(request.direction, request.messages, request.timeoutMs);
      case 'wire':
        await network.wire();
        return listJoined(control, members);
      case 'require':
        return network.requireMechanisms(request.names).then(() => null);
      case 'watch':
        watches.set(request.name, network.sockets.watch(request.blocked));
        return null;
      case 'findings':
        return known(watches.get(request.name), 'the watch has begun').stop();
      default:
        return unreachable(request);
    }
  };
  // A killed client resets the connection.
  await serveRequests<SharedCommands>(carryOut, socket, socket).catch(() => {});
  await Promise.allSettled([
    ...[...applied.values()].map(async (rules) => (await rules).lift()),
    ...[...watches.values()].map((watch) => watch.stop()),
  ]);
}

function listJoined(control: NetworkControl, members: readonly string[]): string[] {
  const ends = [...members, CLIENT];
  const directions = ends.flatMap((from) => ends.map((to) => ({ from, to })));
  return directions.filter((direction) => control.joins?.(direction) ?? true).map(directionKey);
}

/** Connects to the network that a test shares. */
export async function joinSharedNetwork(path: string): Promise<BorrowedNetwork> {
  const socket = connect(path);
  await once(socket, 'connect');
  const network = new SharedNetwork(socket);
  await network.wire();
  return network;
}

class SharedNetwork extends RemoteNetwork<SharedCommands> implements BorrowedNetwork {
  readonly control: NetworkControl = this;
  readonly sockets = { watch: (blocked: readonly Direction[]): SocketWatch => this.#watch(blocked) };
  readonly #socket: Socket;
  #joined: readonly string[] = [];
  #watches = 0;

  constructor(socket: Socket) {
    super(socket, socket, 'the test that started this run');
    this.#socket = socket;
  }

  joins(direction: Direction): boolean {
    return this.#joined.includes(directionKey(direction));
  }

  async wire(): Promise<void> {
    this.#joined = await this.ask('wire', {});
  }

  async requireMechanisms(names: readonly string[]): Promise<void> {
    await this.ask('require', { names });
  }

  async stop(): Promise<void> {
    this.#socket.end();
  }

  #watch(blocked: readonly Direction[]): SocketWatch {
    const name = ++this.#watches;
    const begun = this.ask('watch', { name, blocked });
    begun.catch(() => {});
    const unseen = { looks: 0, bypasses: [], unseen: ['the sockets, because the test has ended'] };
    return { stop: () => begun.then(() => this.ask('findings', { name })).catch(() => unseen) };
  }
}
