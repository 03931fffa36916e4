// One of our nodes, in a process or a container.

import type { Injection, InjectionReport } from '../../../reference/rpc/injection.ts';
import type { NodeEvent } from '../../../reference/rpc/node-event.ts';
import { LaunchError } from '../running-system.ts';
import { type BodyEnd, endingOf, type ServerBody } from '../members/server-body.ts';
import { ServerProcess, type ServerProcessOptions } from '../members/server-process.ts';

export interface NodeProcessOptions extends ServerProcessOptions {
  /** Arguments after `windtunnel node`. */
  readonly arguments: readonly string[];
  readonly home: NodeHome;
}

/** Where a node runs. Its data persists there across restarts. */
export interface NodeHome {
  /** Starts `windtunnel` with these arguments and the data folder. @throws LaunchError */
  embody(words: readonly string[]): Promise<ServerBody>;
  /** Call it only while the node does not run. */
  deleteData(): Promise<void>;
}

const INJECT_TIMEOUT_MS = 5_000;

export class NodeProcess extends ServerProcess {
  readonly #options: NodeProcessOptions;
  #listening = Promise.withResolvers<void>();
  #recovering = false;
  /** The fatal error that the node reported, if any. */
  #fatal: string | undefined;
  #lastRequest = 0;
  readonly #requests = new Map<number, PromiseWithResolvers<InjectionReport>>();

  constructor(options: NodeProcessOptions) {
    super(options);
    this.#options = options;
  }

  /** The node notices the loss of its data at its next start. */
  async wipe(): Promise<string> {
    const how = await this.kill();
    await this.#options.home.deleteData();
    this.emit({ type: 'wiped' });
    this.#recovering = true;
    return how;
  }

  /** Whether the node votes: it never lost its data, or has caught up since. */
  get rejoined(): boolean {
    return !this.#recovering;
  }

  /** See Cluster.inject. @throws LaunchError */
  async inject(injection: Injection): Promise<InjectionReport> {
    const { input } = this;
    if (!input) throw new LaunchError(`node ${this.id} is not running, so nothing can be injected into it`);
    const request = ++this.#lastRequest;
    const answer = Promise.withResolvers<InjectionReport>();
    this.#requests.set(request, answer);
    const what = `${injection.inject}${injection.inject === 'none' ? ` of ${injection.of}` : ''}`;
    const cancel = this.clock.schedule(INJECT_TIMEOUT_MS, () =>
      answer.reject(new LaunchError(`node ${this.id} did not answer to '${what}' within ${INJECT_TIMEOUT_MS} ms`)),
    );
    const fills = injection.inject === 'full-disk';
    // Set first, because the node may end as soon as the fault is in force.
    if (fills) this.exitExpected = true;
    input.write(`${JSON.stringify({ request, ...injection })}\n`);
    try {
      const report = await answer.promise;
      if (injection.inject === 'none' && injection.of === 'full-disk') this.exitExpected = false;
      return report;
    } catch (error) {
      if (fills && this.input === input) this.exitExpected = false;
      throw error;
    } finally {
      cancel();
      this.#requests.delete(request);
    }
  }

  protected embody(): Promise<ServerBody> {
    const { arguments: words, home } = this.#options;
    this.#fatal = undefined;
    this.#listening = Promise.withResolvers();
    return home.embody(['node', ...words]);
  }

  /** A signal would first make the node hand over its leadership, to a node that is ending too. */
  protected override endWithAll({ stdin }: ServerBody): void {
    stdin.end();
  }

  protected async serves(): Promise<void> {
    await this.#listening.promise;
  }

  protected hear(line: string): void {
    const event = parseEvent(line);
    if (event !== undefined) this.#hearEvent(event);
  }

  protected ending(end: BodyEnd): string {
    return this.#fatal === undefined || end.signal !== null ? endingOf(end) : `${endingOf(end)}, ${this.#fatal}`;
  }

  protected override onExit(how: string): void {
    for (const { reject: refuse } of this.#requests.values()) refuse(new LaunchError(`node ${this.id} ended (${how})`));
  }

  #hearEvent(event: NodeEvent): void {
    const { onEvent } = this.#options;
    const { time: wallMs } = event;
    if (event.event === 'role') {
      const { role, term, leader } = event;
      onEvent({ type: 'role', node: this.id, wallMs, role, term, ...(leader !== undefined && { leader }) });
    } else if (event.event === 'applied') {
      const { index, term, checksum, digest } = event;
      onEvent({ type: 'applied', node: this.id, wallMs, index, term, checksum, ...(digest !== undefined && { digest }) });
    } else if (event.event === 'recovered' && event.recovers === true) {
      this.#recovering = true;
      onEvent({ type: 'recovering', node: this.id, wallMs });
    } else if (event.event === 'rejoined') {
      this.#recovering = false;
      onEvent({ type: 'rejoined', node: this.id, wallMs, index: event.index });
    } else if (event.event === 'snapshot-received') {
      const { peer: from, index, bytes, seconds } = event;
      onEvent({ type: 'got-snapshot', node: this.id, wallMs, from, index, bytes, seconds });
    } else if (event.event === 'traces') {
      const { exported, dropped, problem } = event;
      onEvent({ type: 'traces', node: this.id, wallMs, exported, dropped, ...(problem !== undefined && { problem }) });
    } else if (event.event === 'listening') {
      this.#listening.resolve();
    } else if (event.event === 'fatal') {
      this.#fatal = event.message;
    } else if (event.event === 'injected') {
      this.#requests.get(event.request)?.resolve({ before: event.before, after: event.after });
    } else if (event.event === 'injection-refused') {
      this.#requests.get(event.request)?.reject(new LaunchError(`node ${this.id} refused an injection: ${event.problem}`));
    }
  }
}

function parseEvent(line: string): NodeEvent | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    return JSON.parse(line) as NodeEvent;
  } catch {
    return undefined;
  }
}
