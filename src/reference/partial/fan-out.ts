import { onAbort } from '../../runtime/abort.ts';
import { assert } from '../../runtime/assert.ts';
import { type Cancel, type Clock, LONGEST_TIMER_MS, systemClock } from '../../runtime/clock.ts';
import { NodeCancelledError, NodeTimeoutError } from './errors.ts';
import type { CancelReason } from './errors.ts';
import { partialResultOf } from './partial-result.ts';
import type { NodeEnd, PartialResult } from './partial-result.ts';

export * from './errors.ts';
export type { NodeEnd, PartialResult } from './partial-result.ts';

export interface FanOutOptions {
  /** How many nodes must answer, 1 to the number of nodes. See `quorumOf`. */
  readonly quorum: number;
  /** Time limit in milliseconds (> 0, at most 2^31 - 1). */
  readonly timeoutMs: number;
  /** Ends as soon as a quorum is reached or impossible. Default: waits for all nodes. */
  readonly returnEarly?: boolean;
  /** Ends the wait when aborted. Nodes without an answer count as cancelled. */
  readonly signal?: AbortSignal;
  readonly clock?: Clock;
}

/** A call to one node. Its signal aborts when the fan-out stops waiting for the node. */
export type NodeCall<T, Node extends string> = (node: Node, signal: AbortSignal) => Promise<T>;

/**
 * Calls all nodes at once. A node fails with what its call throws, with NodeTimeoutError (maybe
 * applied) or with NodeCancelledError, all of which are in the result. Rejects only with
 * AssertionError, before any call, for wrong options and missing or repeated nodes.
 * @example
 * ```ts
 * import { fanOut } from '@windtunnel/harness/partial';
 * const urls = ['http://localhost:3001', 'http://localhost:3002', 'http://localhost:3003'];
 * const { kind } = await fanOut(urls, (url, signal) => fetch(url, { signal }), { quorum: 2, timeoutMs: 200 });
 * ```
 */
export async function fanOut<T, Node extends string>(
  nodes: readonly Node[],
  call: NodeCall<T, Node>,
  options: FanOutOptions,
): Promise<PartialResult<T, Node>> {
  check(nodes, options);
  return new Gathering<T, Node>(nodes, options).gather(call);
}

function check(nodes: readonly string[], { quorum, timeoutMs }: FanOutOptions): void {
  assert(nodes.length > 0, 'there is no node to call');
  const twice = nodes.find((node, at) => nodes.indexOf(node) !== at);
  assert(twice === undefined, `node ${twice} is given twice`);
  assert(
    Number.isInteger(quorum) && quorum >= 1 && quorum <= nodes.length,
    `quorum is 1 to the number of nodes (${nodes.length}), not ${quorum}`,
  );
  assert(
    timeoutMs > 0 && timeoutMs <= LONGEST_TIMER_MS,
    `timeoutMs is above 0 and at most ${LONGEST_TIMER_MS}, not ${timeoutMs}`,
  );
}

/** One fan-out. When it ends, it removes its timer and listener and aborts unanswered calls. */
class Gathering<T, Node extends string> {
  readonly #nodes: readonly Node[];
  readonly #options: FanOutOptions;
  readonly #ends = new Map<Node, NodeEnd<T>>();
  readonly #controllers = new Map<Node, AbortController>();
  readonly #done = Promise.withResolvers<PartialResult<T, Node>>();
  readonly #onAbort = () => this.#cancelRest('aborted', this.#options.signal?.reason);
  #cancelTimer: Cancel | undefined;
  #unlisten: Cancel | undefined;
  #answered = 0;
  #over = false;

  constructor(nodes: readonly Node[], options: FanOutOptions) {
    // Copied, because the caller may change its list meanwhile.
    this.#nodes = [...nodes];
    this.#options = options;
  }

  gather(call: NodeCall<T, Node>): Promise<PartialResult<T, Node>> {
    const { signal, timeoutMs, clock = systemClock } = this.#options;
    if (signal?.aborted === true) this.#onAbort();
    else {
      this.#unlisten = signal && onAbort(signal, this.#onAbort);
      this.#cancelTimer = clock.schedule(timeoutMs, () => this.#giveUpRest((node) => new NodeTimeoutError(node, timeoutMs)));
      for (const node of this.#nodes) this.#begin(node, call);
    }
    return this.#done.promise;
  }

  #begin(node: Node, call: NodeCall<T, Node>): void {
    // An earlier call may end everything, by aborting the caller's signal or by throwing.
    if (this.#over) return;
    const controller = new AbortController();
    this.#controllers.set(node, controller);
    try {
      call(node, controller.signal).then(
        (value) => this.#record(node, { answered: true, value }),
        (error: unknown) => this.#record(node, { answered: false, error }),
      );
    } catch (error) {
      this.#record(node, { answered: false, error });
    }
  }

  #record(node: Node, end: NodeEnd<T>): void {
    if (this.#over) return;
    this.#ends.set(node, end);
    if (end.answered) this.#answered++;
    if (this.#ends.size === this.#nodes.length) this.#finish();
    else if (this.#options.returnEarly === true) this.#maybeReturnEarly();
  }

  #maybeReturnEarly(): void {
    const { quorum } = this.#options;
    const failed = this.#ends.size - this.#answered;
    if (this.#answered >= quorum) this.#cancelRest('quorum-reached');
    else if (this.#nodes.length - failed < quorum) this.#cancelRest('quorum-impossible');
  }

  #cancelRest(reason: CancelReason, cause?: unknown): void {
    this.#giveUpRest((node) => new NodeCancelledError(node, reason, this.#controllers.has(node), cause));
  }

  #giveUpRest(errorOf: (node: Node) => Error): void {
    const rest = this.#nodes.filter((node) => !this.#ends.has(node));
    const errors = rest.map(errorOf);
    for (const [at, node] of rest.entries()) this.#ends.set(node, { answered: false, error: errors[at] });
    this.#finish();
    // Done last, because listeners of these signals may do anything.
    for (const [at, node] of rest.entries()) this.#controllers.get(node)?.abort(errors[at]);
  }

  #finish(): void {
    this.#over = true;
    this.#cancelTimer?.();
    this.#unlisten?.();
    this.#done.resolve(partialResultOf(this.#nodes, this.#ends, this.#options.quorum));
  }
}
