// Waits for a server that opens its port before it has loaded the application, as gunicorn, uWSGI and Puma's clusters do. The
// kernel completes connections to such a port, so a port check passes. But the check's connection stays in the port's accept queue
// until a worker takes it, and Linux shows the length of that queue. So no request is needed.

import type { Clock } from '../../../runtime/clock.ts';
import { poll } from '../../../runtime/wait.ts';
import { readTcpTables } from '../docker/links/listeners.ts';
import { hasQueuedConnections } from '../sockets/socket-tables.ts';

const POLL_MS = 100;

export interface CheckedPort {
  readonly port: number;
  /** The folder in /proc of a process in the server's network. Undefined if the server runs on another machine. */
  readonly procFolder: string | undefined;
}

/** Resolves when the accept queue is empty or cannot be read, after the timeout, or when `signal` is aborted. */
export async function waitUntilAccepted(
  { port, procFolder }: CheckedPort,
  clock: Clock,
  limits: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<void> {
  if (procFolder === undefined) return;
  const isEmpty = async (): Promise<boolean> =>
    !(await readTcpTables(procFolder)).some((table) => hasQueuedConnections(table, port));
  // `poll` rejects only when the signal is aborted.
  await poll(clock, { intervalMs: POLL_MS, ...limits }, isEmpty).catch(() => {});
}
