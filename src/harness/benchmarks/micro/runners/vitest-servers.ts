// Keeps vitest servers running, so that successive processes can reuse them. Starting one takes about a second, and a gate starts
// hundreds of processes. A server has one client at a time.
//
// A client gets the socket path of its server, and connects to it. The client's socket cannot be passed to the server instead:
// Node keeps reading a socket that it has sent to a child until the child confirms, and discards the data.

import { mkdtempSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { sourcePath } from '../../../../runtime/package-files.ts';
import type { Program } from '../../../../runtime/program.ts';
import { pathForTree } from '../../../../runtime/tree-path.ts';
import { findSocketFolder, startInTree } from '../../../../runtime/tree-programs.ts';
import { discardFolderSync } from '../../../../runtime/clean-up.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { LONG_STEP_MS, onGraceOver, RAISE_STEP_TIMEOUT, STOP_GRACE_MS, stepTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { describeUntested } from './vitest-project.ts';
import { type FromServer, type Granted, receive, send, type ToServer, type Wanted } from './vitest-protocol.ts';

/** Environment variable that tells descendant processes where to ask for a server. */
const ADDRESS = 'WINDTUNNEL_VITEST_SOCKET';

const PROGRAM = sourcePath('harness/benchmarks/micro/runners/vitest-server.ts');

/** Warnings that this process has printed. A gate starts many servers. */
const warned = new Set<string>();

interface Server {
  readonly key: string;
  readonly path: string;
  readonly child: Program['child'];
  readonly ended: Promise<unknown>;
  readonly stop: Program['stop'];
  isIdle: boolean;
}

/**
 * Starts the pool of servers. Each starts on first request, and all stop on disposal or when this process exits.
 * @param signal the command's interruption, which leaves the project's global teardown only a grace period
 */
export function serveVitest(signal: AbortSignal = new AbortController().signal): AsyncDisposable {
  // A socket's path is limited to about 100 bytes, which `makeTemporaryFolder` may exceed.
  const folder = mkdtempSync(join(findSocketFolder(), 'wt-vitest-'));
  const servers = new Set<Server>();
  let started = 0;
  const listener = createServer((socket) => {
    socket.on('error', () => {});
    receive(socket, (wanted: Wanted) => {
      warnOnce(describeUntested(wanted.vitest));
      const key = JSON.stringify(wanted);
      const idle = [...servers].find((each) => each.key === key && each.isIdle);
      if (idle === undefined) startServer(key, join(folder, String(started++)), wanted, socket, servers);
      else grant(socket, idle);
    });
  });
  const before = process.env[ADDRESS];
  process.env[ADDRESS] = join(folder, 's');
  // A failure to listen is ignored here, because only projects with vitest need the listener. In those projects, the client
  // reports the failure.
  listener
    .on('error', () => {})
    .listen(process.env[ADDRESS])
    .unref();
  const remove = () => discardFolderSync(folder);
  process.once('exit', remove);
  return {
    async [Symbol.asyncDispose]() {
      if (before === undefined) delete process.env[ADDRESS];
      else process.env[ADDRESS] = before;
      listener.close();
      for (const { child } of servers) if (child.connected) child.disconnect();
      const stopAll = (): void => servers.forEach(({ stop }) => void stop());
      const timeoutMs = stepTimeoutMs(LONG_STEP_MS);
      const cancelGrace = onGraceOver(systemClock, signal, STOP_GRACE_MS, stopAll);
      const cancelDeadline = systemClock.schedule(timeoutMs, () => {
        warnOnce(`vitest's global teardown has not ended after ${formatDuration(timeoutMs)}. ${RAISE_STEP_TIMEOUT}`);
        stopAll();
      });
      await Promise.all([...servers].map(({ ended }) => ended));
      cancelGrace();
      cancelDeadline();
      process.off('exit', remove);
      remove();
    },
  };
}

function warnOnce(warning: string | undefined): void {
  if (warning === undefined || warned.has(warning)) return;
  warned.add(warning);
  process.stderr.write(`windtunnel: ${warning}\n`);
}

function grant(client: Socket, server: Server): void {
  server.isIdle = false;
  send(client, { path: server.path });
}

function startServer(key: string, path: string, { root, project, forbidden }: Wanted, first: Socket, servers: Set<Server>): void {
  // Detach the server, so that Ctrl-C does not kill it before the project's global teardown has run.
  const program = startInTree([process.execPath, PROGRAM, key, path], {
    cwd: root,
    // vitest passes its environment on to the benchmark's process.
    env: { ...process.env, PATH: pathForTree(project, forbidden) },
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    detached: true,
  });
  const { child } = program;
  const ended = program.ended.then(() => {
    servers.delete(server);
    first.destroy();
  });
  const server: Server = { key, path, child, ended, stop: program.stop, isIdle: false };
  // The project's configuration and global set-up may send messages too.
  child.on('message', (message) => {
    if (message === 'idle') server.isIdle = true;
    else if (message === 'listening') grant(first, server);
  });
  servers.add(server);
}

/**
 * Sends `request` to a server, and passes on its messages until the last one.
 * @throws Error if vitest cannot start or ends early
 */
export async function askVitest(
  wanted: Wanted,
  request: ToServer,
  onMessage?: (message: FromServer, socket: Socket) => Promise<void> | void,
): Promise<Extract<FromServer, { is: 'files' | 'ended' }>> {
  await using cleanup = new AsyncDisposableStack();
  if (process.env[ADDRESS] === undefined) cleanup.use(serveVitest());
  const { path } = await converse<Granted>(process.env[ADDRESS] ?? '', wanted, (granted: Granted, { resolve }) =>
    resolve(granted),
  );
  return await converse(path, request, (message: FromServer, { socket, resolve, reject }) => {
    if (message.is === 'failed') reject(new Error(message.error));
    else if (message.is === 'files' || message.is === 'ended') resolve(message);
    else onMessage?.(message, socket)?.catch(reject);
  });
}

/** Connects, sends `first`, and passes replies to `onMessage` until that callback settles the result. */
async function converse<Result>(
  path: string,
  first: Wanted | ToServer,
  onMessage: (message: never, talk: PromiseWithResolvers<Result> & { readonly socket: Socket }) => void,
): Promise<Result> {
  const socket = connect(path);
  const talk = { ...Promise.withResolvers<Result>(), socket };
  socket.on('error', (error) =>
    talk.reject(
      new Error(`vitest cannot be reached: ${error.message}. Run 'vitest bench' to see whether vitest works in this project`),
    ),
  );
  socket.on('close', () => talk.reject(new Error("vitest ended early; run 'vitest bench' to see its error")));
  receive(socket, (message) => onMessage(message, talk));
  send(socket, first);
  try {
    return await talk.promise;
  } finally {
    socket.destroy();
  }
}
