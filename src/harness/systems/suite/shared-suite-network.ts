// A test suite in this machine's network. Nothing can be redirected there, so the tests must use the address that they are given.

import type { Socket } from 'node:net';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { listen } from '../../../runtime/listen.ts';
import { repeatUntilAborted } from '../../../runtime/wait.ts';
import { type Family, membersOfFamily } from '../members/process-family.ts';
import { connectPaused } from '../namespaces/peer-connect.ts';
import { readTcpSockets } from '../outside/process-sockets.ts';
import type { Lineage } from './process-roles.ts';
import { createEntrance, type SuiteNetwork, type WatchedServers } from './suite-network.ts';
import type { SuiteProxy } from './suite-proxy.ts';

export interface SharedSuiteOptions {
  readonly application: string;
  readonly findFamily: (of: 'application' | 'tests') => Family | undefined;
  readonly proxy: SuiteProxy;
  readonly clock: Clock;
}

/** Outside Linux, each search starts ps and lsof. */
const BYPASS_POLL_MS = process.platform === 'linux' ? 200 : 1_000;
/** Stands for all processes but those of the application. */
const OTHERS: Lineage = [1];

export class SharedSuiteNetwork implements SuiteNetwork {
  readonly #options: SharedSuiteOptions;
  readonly #cleanup = new AsyncDisposableStack();

  constructor(options: SharedSuiteOptions) {
    this.#options = options;
  }

  listen(host: string, port: number, accept: (client: Socket) => void): Promise<number> {
    return listen(createEntrance(accept, this.#cleanup), port, host);
  }

  findCaller({ remotePort }: Socket, port: number): Lineage {
    const sockets = attempt(() => readTcpSockets(this.listServers()));
    if (sockets === undefined) return [];
    return sockets.some(({ local, remote }) => local.port === remotePort && remote?.port === port) ? this.#application : OTHERS;
  }

  listServers(): number[] {
    return this.#list('application');
  }

  async watch(port: number | undefined, signal: AbortSignal): Promise<WatchedServers> {
    const { application: member, proxy, clock } = this.#options;
    if (port === undefined) return { port, ended: Promise.resolve() };
    const target = {
      member,
      callee: member,
      port,
      owner: this.#application,
      connect: () => connectPaused({ host: '127.0.0.1', port }),
    };
    return {
      port: await this.listen('127.0.0.1', 0, (client) => proxy.accept(client, OTHERS, target)),
      ended: repeatUntilAborted(clock, BYPASS_POLL_MS, signal, () => {
        const sockets = attempt(() => readTcpSockets(this.#list('tests'))) ?? [];
        if (sockets.some(({ remote }) => remote?.port === port)) proxy.missed.set(port, 'direct');
      }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cleanup.disposeAsync();
  }

  get #application(): Lineage {
    const root = this.#options.findFamily('application')?.root;
    return root === undefined ? [] : [root];
  }

  #list(of: 'application' | 'tests'): number[] {
    const family = this.#options.findFamily(of);
    return family === undefined ? [] : membersOfFamily(family);
  }
}
