// Base class of locally launched clusters: events, leader, links, actions on servers.

import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import type { Injection, InjectionReport } from '../../../reference/rpc/injection.ts';
import type { ContainerControl, LinkControl } from '../../faults/system-control.ts';
import type { LinkPlan, SocksPlan } from '../../links/link-table.ts';
import { type Cluster, type ClusterEvent, type ClusterNode, LaunchError } from '../running-system.ts';
import { freePorts } from './free-ports.ts';
import { ClusterWatch } from '../watch.ts';
import { LinkProcess } from './link-process.ts';
import { type ServerBody, windtunnelBody } from './server-body.ts';
import type { ServerProcess } from './server-process.ts';

export interface LocalClusterOptions {
  readonly clusterId: string;
  /** 1 to 9. */
  readonly nodes: number;
  readonly logFolder: string;
  readonly clock: Clock;
  readonly random: Random;
  /** Sends all traffic through links. The seed is for their jitter and loss. */
  readonly links?: { readonly seed: number } | undefined;
}

/** Links take free ports, and hold them as long as they run. */
export const LINKS_LISTEN = '127.0.0.1:0';

/** Runs `start` and returns the cluster. If `start` rejects, stops the cluster and rethrows. */
export async function startedOrStopped<Started extends Cluster>(cluster: Started, start: () => Promise<void>): Promise<Started> {
  try {
    await start();
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

export abstract class LocalCluster<Process extends ServerProcess> implements Cluster {
  readonly events: ClusterEvent[] = [];
  nodes: readonly ClusterNode[] = [];
  protected processes: ReadonlyMap<string, Process> = new Map();
  protected readonly clock: Clock;
  #links: LinkProcess | undefined;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  #leader: { node: string; term: number } | undefined;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  abstract wipe(node: string): Promise<string>;
  abstract waitForRejoin(node: string, timeoutMs: number): Promise<void>;
  abstract inject(node: string, injection: Injection): Promise<InjectionReport>;

  get links(): LinkControl | undefined {
    return this.#links?.control;
  }

  get containers(): ContainerControl | undefined {
    return undefined;
  }

  /** Resolves with the addresses on which the links listen. */
  protected async openLinks(
    plans: readonly (LinkPlan | SocksPlan)[],
    seed: number,
    { clusterId, logFolder, clock }: Pick<LocalClusterOptions, 'clusterId' | 'logFolder' | 'clock'>,
  ): Promise<readonly string[]> {
    this.#links = new LinkProcess({
      // The cluster's name helps people who list processes.
      body: await this.linksBody(['links', `--cluster=${clusterId}`, `--seed=${seed}`]),
      logFile: join(logFolder, 'links.log'),
      clock,
      onDeath: (how) => this.handle({ type: 'exited', node: 'links', wallMs: clock.wallTime(), expected: false, how }),
    });
    return this.#links.control.open(plans);
  }

  protected linksBody(words: readonly string[]): Promise<ServerBody> {
    return Promise.resolve(windtunnelBody(words, this.clock));
  }

  /**
   * Starts all processes at once. When all have started or failed, rejects with the first failure.
   * While a majority runs, `onFailure` receives the failures instead, if there is one.
   */
  protected async startProcesses(onFailure?: (node: string, error: Error) => void): Promise<void> {
    const nodes = [...this.processes.values()];
    const started = await Promise.allSettled(nodes.map((node) => node.start()));
    const failures = started.flatMap((result, at) =>
      result.status === 'rejected' ? [{ node: nodes[at]?.id ?? '', error: result.reason as Error }] : [],
    );
    const [first] = failures;
    if (first === undefined) return;
    if (onFailure === undefined || 2 * failures.length >= nodes.length) throw first.error;
    for (const { node, error } of failures) onFailure(node, error);
  }

  leader(_service?: string): string | undefined {
    return this.#leader?.node;
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async waitForLeader(timeoutMs: number): Promise<string> {
    const problem = `no leader was elected within ${timeoutMs} ms`;
    await this.waitFor(() => this.#leader !== undefined, timeoutMs, problem).catch(() => {
      const reason = new ClusterWatch(this.events).surprises.join('; ') || "the nodes' logs say why";
      throw new LaunchError(`${problem}; ${reason}`);
    });
    return known(this.#leader, 'it was waited for').node;
  }

  crash(node: string): Promise<string> {
    return this.process(node).kill();
  }

  restart(node: string): Promise<void> {
    return this.process(node).start();
  }

  shutDown(node: string): Promise<string> {
    return this.process(node).stop();
  }

  ended(node: string): Promise<string> {
    return this.process(node).ended;
  }

  pause(node: string): Promise<void> {
    return this.process(node).pause();
  }

  resume(node: string): Promise<void> {
    return this.process(node).resume();
  }

  isPaused(node: string): Promise<boolean> {
    return this.process(node).isPaused();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.processes.values()].map((node) => node.stop(true)));
    await Promise.all([...this.processes.values()].map((node) => node.closeLog()));
    await this.#links?.stop();
  }

  protected process(node: string): Process {
    return known(this.processes.get(node), `no such node: ${node}`);
  }

  /** Checks `holds` now and after every event. Rejects with LaunchError after `timeoutMs`. */
  protected waitFor(holds: () => boolean, timeoutMs: number, problem: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const check = () => {
        if (!holds()) return;
        unsubscribe();
        cancel();
        resolve();
      };
      const unsubscribe = this.onEvent(check);
      const cancel = this.clock.schedule(timeoutMs, () => {
        unsubscribe();
        reject(new LaunchError(problem));
      });
      check();
    });
  }

  protected handle(event: ClusterEvent): void {
    this.events.push(event);
    if (event.type === 'role' && event.role === 'leader' && event.term >= (this.#leader?.term ?? 0)) {
      this.#leader = { node: event.node, term: event.term };
    } else if ((event.type === 'role' || event.type === 'exited') && this.#leader?.node === event.node) {
      this.#leader = undefined;
    }
    for (const listener of this.#listeners) listener(event);
  }
}

/** Another program may take a free port before our node does. */
const MOST_TRIES = 5;

/**
 * Retries on other ports if one was taken meanwhile.
 * @throws LaunchError; then nothing is left running
 */
export async function launchOnFreePorts(
  count: number,
  random: Random,
  start: (ports: readonly number[]) => Promise<Cluster>,
): Promise<Cluster> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await start(await freePorts(count, random));
    } catch (error) {
      const portTaken =
        error instanceof LaunchError &&
        /EADDRINUSE|cannot listen|address already in use|port is already allocated/.test(error.message);
      if (!portTaken || attempt === MOST_TRIES) throw error;
    }
  }
}
