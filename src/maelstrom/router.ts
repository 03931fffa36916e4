// Carries messages between nodes, and between nodes and clients. As in Maelstrom, messages between a client and its node are
// never delayed or lost, because that would hide stale reads.

import type { Clock } from '../runtime/clock.ts';
import type { SimulatedNetwork } from '../simulate/network.ts';
import { type Body, errorBody, type Packet } from './protocol.ts';

export interface RouterOptions {
  readonly clock: Clock;
  /** The network between the nodes. */
  readonly network: SimulatedNetwork;
  readonly deliver: (node: string, packet: Packet) => void;
  readonly nodes: readonly string[];
}

export class Router {
  readonly #options: RouterOptions;
  /** Callbacks of the client requests that wait for a reply, by client and message id. */
  readonly #asked = new Map<string, (answer: Body) => void>();
  #nextMessageId = 1;
  #sent = 0;
  #arrived = 0;

  constructor(options: RouterOptions) {
    this.#options = options;
  }

  /** Counts messages between nodes. Some may still be on their way. */
  get statistics(): { readonly sent: number; readonly arrived: number } {
    return { sent: this.#sent, arrived: this.#arrived };
  }

  /** @param node the sender; `src` may differ, as some nodes forward requests in a client's name */
  route(node: string, packet: Packet): void {
    const { network, deliver, nodes } = this.#options;
    const { dest, body } = packet;
    if (nodes.includes(dest)) {
      this.#sent++;
      network.carry(node, dest, false, () => {
        this.#arrived++;
        deliver(dest, packet);
      });
    } else if (/^c\d+$/.test(dest)) this.#asked.get(`${dest}/${body.in_reply_to}`)?.(body);
    else if (body.msg_id !== undefined) {
      const text = `the destination ${dest} does not exist: this test has only nodes and their clients`;
      deliver(node, { src: dest, dest: node, body: errorBody('node-not-found', text, body.msg_id) });
    }
  }

  /** Sends a client's request to a node. Resolves with undefined if no answer comes in time. */
  ask(client: string, node: string, body: Body, timeoutMs: number): Promise<Body | undefined> {
    const id = this.#nextMessageId++;
    const key = `${client}/${id}`;
    return new Promise((resolve) => {
      const settle = (answer?: Body) => {
        cancel();
        this.#asked.delete(key);
        resolve(answer);
      };
      const cancel = this.#options.clock.schedule(timeoutMs, settle);
      this.#asked.set(key, settle);
      this.#options.deliver(node, { src: client, dest: node, body: { ...body, msg_id: id } });
    });
  }
}
