// Tests nodes that speak Maelstrom's protocol, with a workload, a faulty network and a history.

import { ExpectedError } from '../runtime/exit-code.ts';
import { type Cancel, type Clock, every, sleep } from '../runtime/clock.ts';
import type { Random } from '../runtime/random.ts';
import { abortable } from '../runtime/wait.ts';
import { HistoryWriter } from '../harness/history/writer.ts';
import { SimulatedNetwork } from '../simulate/network.ts';
import { Clients } from './clients.ts';
import { drawPartition } from './partition.ts';
import type { Packet } from './protocol.ts';
import { Router } from './router.ts';

/** Receives the messages that a node sends. */
export type Hear = (packet: Packet) => void;

export interface TestedNode {
  receive(packet: Packet): void;
}

export interface TestOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Names of at least one node. */
  readonly nodes: readonly string[];
  readonly start: (node: string, hear: Hear) => Promise<TestedNode>;
  readonly clients: number;
  readonly keys: number;
  /** Operations per second, > 0. */
  readonly rate: number;
  readonly durationMs: number;
  /** Mean delay of a message between nodes. Delays are exponentially distributed, so messages may be reordered. */
  readonly latencyMs: number;
  /** Probability that a message between nodes is lost. */
  readonly loss: number;
  /** Interval between the starts of partitions. Each lasts half of it. 0: no partitions. */
  readonly partitionEveryMs: number;
  /** Path of the history. The file must not exist. */
  readonly history: string;
  /** Aborted if the test cannot continue. */
  readonly signal: AbortSignal;
}

export interface TestOutcome {
  /** Messages between nodes. */
  readonly messages: { readonly sent: number; readonly arrived: number };
  readonly partitions: readonly string[];
  /** Keys that could not be read from any node at the end of the test. */
  readonly unread: readonly string[];
}

/** A node violated the protocol. */
export class MaelstromError extends ExpectedError {
  override readonly name = 'MaelstromError';
}

const INIT_TIMEOUT_MS = 10_000;
/** Maelstrom's rule for request timeouts: ten times the latency, but at least a second. */
const timeoutFor = (latencyMs: number) => Math.max(1_000, 10 * latencyMs);

/** Rejects with MaelstromError, HistoryWriteError, or the reason of the signal. */
export async function testNodes(options: TestOptions): Promise<TestOutcome> {
  const { clock, random, nodes, latencyMs: delayMs, loss, signal, durationMs } = options;
  const weather = { delayMs, loss, straggling: 0, stragglerMs: 0, duplication: 0 };
  const network = new SimulatedNetwork(clock, random.fork('network'), weather);
  const tested = new Map<string, TestedNode>();
  const router = new Router({ clock, network, nodes, deliver: (node, packet) => tested.get(node)?.receive(packet) });
  for (const node of nodes) tested.set(node, await options.start(node, (packet) => router.route(node, packet)));
  await abortable(Promise.all(nodes.map((node) => begin(router, node, nodes))), signal);
  signal.throwIfAborted();

  const history = await HistoryWriter.open(options.history, { model: 'register-map', seed: random.seed }, { clock });
  try {
    const clients = new Clients({ ...options, random: random.fork('clients'), router, history, timeoutMs: timeoutFor(delayMs) });
    const partitions: string[] = [];
    const endPartitions = breakNow(options, network, (name) => partitions.push(name));
    const work = clients.run();
    try {
      await sleep(clock, durationMs, signal);
    } finally {
      endPartitions();
      clients.stop();
      await work;
    }
    network.calm();
    const unread = await clients.readAll();
    signal.throwIfAborted();
    return { messages: router.statistics, partitions, unread };
  } finally {
    await history.close();
  }
}

async function begin(router: Router, node: string, nodes: readonly string[]): Promise<void> {
  const answer = await router.ask('c0', node, { type: 'init', node_id: node, node_ids: nodes }, INIT_TIMEOUT_MS);
  if (answer?.type === 'init_ok') return;
  const instead = answer === undefined ? 'nothing in 10 s' : JSON.stringify(answer);
  throw new MaelstromError(`${node} must reply to init with init_ok, but sent ${instead}`);
}

/** Starts partitions regularly. @param onPartition receives the description of each partition */
function breakNow(
  { clock, random, nodes, partitionEveryMs }: TestOptions,
  network: SimulatedNetwork,
  onPartition: (name: string) => void,
): Cancel {
  if (partitionEveryMs === 0 || nodes.length < 2) return () => {};
  const draws = random.fork('partitions');
  return every(clock, partitionEveryMs, () => {
    const { name, cuts } = drawPartition(draws, nodes);
    for (const [from, to] of cuts) network.cut(from, to, partitionEveryMs / 2);
    onPartition(name);
  });
}
