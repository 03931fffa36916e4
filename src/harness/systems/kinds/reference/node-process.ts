// One Windtunnel node, in a process or a container.

import { jsonObjectIn } from '../../../../runtime/attempt.ts';
import { withTimeout } from '../../../../runtime/wait.ts';
import type { Injection, InjectionReport } from '../../../../reference/rpc/injection.ts';
import type { NodeEvent } from '../../../../reference/rpc/node-event.ts';
import type { EventLog } from '../../members/event-log.ts';
import { type Happening, LaunchError, type SystemEvent } from '../../running-system.ts';
import { type ProcessEnd, endingOf, type ProcessHandle } from '../../members/process-handle.ts';
import { ServerProcess, type ServerProcessOptions } from '../../members/server-process.ts';
import { RESCHEDULE_FAULT } from '../../remedies.ts';

/** The reports that only Windtunnel nodes send. */
type NodeReport =
  /**
   * The node has applied all log entries up to `index`, or none if that is 0. `term` is that entry's term, and `checksum` covers
   * all entries up to it. `digest`, a hash of the database, is sent only when the node stops.
   */
  | {
      readonly type: 'applied';
      readonly index: number;
      readonly term: number;
      readonly checksum: number;
      readonly digest?: string;
    }
  /** The node noticed that its data is gone. It does not vote until it reports `rejoined`. */
  | { readonly type: 'recovering' }
  /** The node has recovered everything up to `index` after losing its data, and votes again. */
  | { readonly type: 'rejoined'; readonly index: number }
  /** The node copied the database of the node `from`, because the log entries that it lacked were no longer available. */
  | {
      readonly type: 'got-snapshot';
      readonly from: string;
      readonly index: number;
      readonly bytes: number;
      readonly seconds: number;
    };

export type ClusterEvent = SystemEvent<Happening | NodeReport>;

export interface NodeProcessOptions extends ServerProcessOptions {
  /** Receives every event, and the reports that only Windtunnel nodes send. */
  readonly reports: EventLog<ClusterEvent>;
  /** Arguments after `windtunnel node`. */
  readonly arguments: readonly string[];
  readonly spawn: NodeHome['spawn'];
}

/** The place where a node runs. Its data persists there across restarts. */
export interface NodeHome {
  /** Starts `windtunnel` with these arguments and the data folder. @throws LaunchError */
  spawn(args: readonly string[]): Promise<ProcessHandle>;
  /** Deletes the node's data. Call this only while the node does not run. */
  deleteData(): Promise<void>;
}

/** A node needs about a second of CPU time to start, and a busy machine may give it a thirtieth of a core. */
const START_TIMEOUT_MS = 60_000;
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
    super({
      startTimeoutMs: START_TIMEOUT_MS,
      ...options,
      onEvent(event) {
        options.reports.add(event);
        options.onEvent(event);
      },
    });
    this.#options = options;
  }

  /** Kills the node and deletes its data. The node notices the loss at its next start. */
  async wipe(deleteData: () => Promise<void>): Promise<string> {
    const how = await this.kill();
    await deleteData();
    this.emit({ type: 'wiped' });
    this.#recovering = true;
    return how;
  }

  /** Whether the node votes: it never lost its data, or has caught up since. */
  get rejoined(): boolean {
    return !this.#recovering;
  }

  /** Sends a clock or disk fault to the node. See Injector. @throws LaunchError */
  async inject(injection: Injection): Promise<InjectionReport> {
    const { input } = this;
    if (!input) throw new LaunchError(`node ${this.id} is not running, so no fault can be injected into it. ${RESCHEDULE_FAULT}`);
    const request = ++this.#lastRequest;
    const answer = Promise.withResolvers<InjectionReport>();
    this.#requests.set(request, answer);
    const what = `${injection.inject}${injection.inject === 'none' ? ` of ${injection.of}` : ''}`;
    const fills = injection.inject === 'full-disk';
    // The exit is expected from now on, because the node may end as soon as its disk is full.
    if (fills) this.exitExpected = true;
    input.write(`${JSON.stringify({ request, ...injection })}\n`);
    try {
      const report = await withTimeout(this.clock, INJECT_TIMEOUT_MS, answer.promise, () => {
        throw new LaunchError(`node ${this.id} did not respond to '${what}' within ${INJECT_TIMEOUT_MS} ms. Its log may say why`);
      });
      if (injection.inject === 'none' && injection.of === 'full-disk') this.exitExpected = false;
      return report;
    } catch (error) {
      if (fills && this.input === input) this.exitExpected = false;
      throw error;
    } finally {
      this.#requests.delete(request);
    }
  }

  protected spawn(): Promise<ProcessHandle> {
    const { arguments: args, spawn } = this.#options;
    this.#fatal = undefined;
    this.#listening = Promise.withResolvers();
    return spawn(['node', ...args]);
  }

  /**
   * Stops the node by closing stdin. A signal would first make the node hand over its leadership, which is pointless because all
   * other nodes are stopping too.
   */
  protected override endWithAll({ stdin }: ProcessHandle): void {
    stdin.end();
  }

  protected async serves(): Promise<void> {
    await this.#listening.promise;
  }

  protected hear(line: string): void {
    const event = parseEvent(line);
    if (event !== undefined) this.#hearEvent(event);
  }

  protected ending(end: ProcessEnd): string {
    return this.#fatal === undefined || end.signal !== null ? endingOf(end) : `${endingOf(end)}, ${this.#fatal}`;
  }

  protected override onExit(how: string): void {
    for (const { reject: refuse } of this.#requests.values())
      refuse(new LaunchError(`node ${this.id} ended (${how}). Its log may say why`));
  }

  #hearEvent(event: NodeEvent): void {
    const { time: wallMs } = event;
    const report = (what: NodeReport) => this.#options.reports.add({ ...what, member: this.id, wallMs });
    if (event.event === 'role') {
      const { role, term, leader } = event;
      this.emit({ type: 'role', role, term, ...(leader !== undefined && { leader }) }, wallMs);
    } else if (event.event === 'applied') {
      const { index, term, checksum, digest } = event;
      report({ type: 'applied', index, term, checksum, ...(digest !== undefined && { digest }) });
    } else if (event.event === 'recovered' && event.recovers === true) {
      this.#recovering = true;
      report({ type: 'recovering' });
    } else if (event.event === 'rejoined') {
      this.#recovering = false;
      report({ type: 'rejoined', index: event.index });
    } else if (event.event === 'snapshot-received') {
      const { peer: from, index, bytes, seconds } = event;
      report({ type: 'got-snapshot', from, index, bytes, seconds });
    } else if (event.event === 'traces') {
      const { exported, dropped, problem } = event;
      this.emit({ type: 'traces', exported, dropped, ...(problem !== undefined && { problem }) }, wallMs);
    } else if (event.event === 'listening') {
      this.#listening.resolve();
    } else if (event.event === 'fatal') {
      this.#fatal = event.message;
    } else if (event.event === 'injected') {
      this.#requests.get(event.request)?.resolve({ before: event.before, after: event.after });
    } else if (event.event === 'injection-refused') {
      this.#requests.get(event.request)?.reject(new LaunchError(`node ${this.id} refused to inject a fault: ${event.problem}`));
    }
  }
}

function parseEvent(line: string): NodeEvent | undefined {
  return line.startsWith('{') ? (jsonObjectIn(line) as NodeEvent | undefined) : undefined;
}
