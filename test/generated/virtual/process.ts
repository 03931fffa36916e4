// One life of a virtual service, with its pools and its single core. After `end`, none of its work goes on.

import { type Clock, sleep } from '../../../src/runtime/clock.ts';
import type { Random } from '../../../src/runtime/random.ts';
import type { Machine, Send, Task, Usage } from '../model/interpreter.ts';
import type { VirtualDatabase } from './database.ts';
import { toBytes } from './dialects.ts';
import type { Connection, VirtualNetwork } from './network.ts';

export interface Surroundings {
  readonly clock: Clock;
  readonly random: Random;
  readonly network: VirtualNetwork;
  readonly database: VirtualDatabase;
  readonly databaseName: string;
  readonly serveCall: (service: string, path: string, task: Task) => Promise<Usage>;
}

export const HTTP_RESPONSE = toBytes('HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}');
/** The CPU time that a driver needs for a call. */
const CALL_CPU_MS = 0.05;

export class VirtualProcess implements Machine {
  readonly cache = new Map<string, number>();
  readonly #name: string;
  readonly #surroundings: Surroundings;
  readonly #connections: Connection[] = [];
  readonly #idle = new Map<string, Connection[]>();
  readonly #sessions = new Map<Connection, Send>();
  #cpuMs = 0;
  #busyUntilMs = 0;
  #hasEnded = false;

  constructor(name: string, surroundings: Surroundings) {
    this.#name = name;
    this.#surroundings = surroundings;
  }

  get cpuMs(): number {
    return this.#cpuMs - Math.max(0, this.#busyUntilMs - this.now());
  }

  now(): number {
    return this.#surroundings.clock.now();
  }

  async borrow<T>(service: string, use: (connection: Connection) => Promise<T>): Promise<T> {
    const idle = this.#idle.get(service) ?? [];
    this.#idle.set(service, idle);
    const connection = idle.pop() ?? this.connect(service);
    const result = await use(connection);
    idle.push(connection);
    return result;
  }

  connect(service: string): Connection {
    const connection = this.#surroundings.network.connect(this.#name, service);
    this.#connections.push(connection);
    return connection;
  }

  withConnection(use: (send: Send) => Promise<void>): Promise<void> {
    const { database, databaseName } = this.#surroundings;
    return this.borrow(databaseName, (connection) => {
      const send = this.#sessions.get(connection) ?? database.logIn(connection);
      this.#sessions.set(connection, send);
      return use((text, statement) => {
        this.#cpuMs += CALL_CPU_MS;
        return send(text, statement);
      });
    });
  }

  compute(ms: number): Promise<void> {
    const tookMs = ms * (1 + 0.05 * this.#surroundings.random.float());
    this.#cpuMs += tookMs;
    this.#busyUntilMs = Math.max(this.#busyUntilMs, this.now()) + tookMs;
    return this.#sleep(this.#busyUntilMs - this.now());
  }

  wait(ms: number): Promise<void> {
    return this.#sleep(ms + this.#surroundings.random.float());
  }

  call(service: string, path: string, task: Task): Promise<Usage> {
    return this.borrow(service, async (connection) => {
      const served = Promise.withResolvers<Usage>();
      await connection.exchange(toBytes(`GET ${path} HTTP/1.1\r\nhost: ${service}\r\n\r\n`), async () => {
        served.resolve(await this.#surroundings.serveCall(service, path, task));
        return HTTP_RESPONSE;
      });
      return served.promise;
    });
  }

  end(): void {
    this.#hasEnded = true;
    for (const connection of this.#connections.splice(0)) connection.close();
  }

  async #sleep(ms: number): Promise<void> {
    await sleep(this.#surroundings.clock, ms);
    if (this.#hasEnded) await new Promise(() => {});
  }
}
