// Restarts a node of `cluster up` that has exited.

import { type Clock, sleep } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';

const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 5_000;

export interface RestartOptions {
  readonly restart: (node: string) => Promise<unknown>;
  readonly print: (line: string) => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Restarts the node, and retries until it runs or `signal` is aborted, because an obstacle such as a full disk may go away.
 * Prints the reason for a failure only when it has changed. Never rejects.
 */
export async function bringBack(node: string, { restart, print, clock, signal }: RestartOptions): Promise<void> {
  let lastReason: string | undefined;
  for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
    try {
      await restart(node);
      print(`${node} is back`);
      return;
    } catch (error) {
      const reason = errorMessage(error);
      if (reason !== lastReason) print(`${node} does not start: ${reason}\nretrying ${node} every few seconds`);
      lastReason = reason;
    }
    await sleep(clock, pauseMs, signal).catch(() => {});
  }
}
