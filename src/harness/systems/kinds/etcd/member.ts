// One etcd server as a child process. etcd prints no events, so roles.ts polls its role.

import { poll } from '../../../../runtime/wait.ts';
import type { EtcdEndpoint } from './api/etcd-api.ts';
import { LaunchError } from '../../running-system.ts';
import { findProgram } from '../../members/find-program.ts';
import { type ProcessEnd, ChildHandle, endingOf, type ProcessHandle } from '../../members/process-handle.ts';
import { ServerProcess, type ServerProcessOptions } from '../../members/server-process.ts';

export interface EtcdProcessOptions extends ServerProcessOptions {
  readonly binary: string;
  readonly arguments: readonly string[];
  /** host:port of the SOCKS 5 proxy for connections to peers. Undefined: no proxy. */
  readonly proxy: string | undefined;
  /** Direct endpoint of this server, which bypasses the links. */
  readonly endpoint: EtcdEndpoint;
}

/**
 * Shell script that runs etcd, and kills etcd when standard input closes. This also works while etcd is paused. etcd itself
 * ignores a closed input. The shell replaces itself with etcd and watches from a child, so process id, signals and exit code are
 * etcd's own.
 */
const WITH_GUARD = 'exec 3<&0; (exec >/dev/null 2>&1; cat <&3; kill -KILL $$) & exec "$0" "$@" 3<&- </dev/null';

/** Environment variables that control whether a Go program uses a proxy. */
const PROXY_VARIABLES = ['HTTP_PROXY', 'http_proxy', 'HTTPS_PROXY', 'https_proxy', 'NO_PROXY', 'no_proxy', 'REQUEST_METHOD'];

const STATUS_TIMEOUT_MS = 1_000;
const ASK_AGAIN_MS = 50;

export class EtcdProcess extends ServerProcess {
  readonly #options: EtcdProcessOptions;
  #closed = false;

  constructor(options: EtcdProcessOptions) {
    super(options);
    this.#options = options;
  }

  protected spawn(): Promise<ProcessHandle> {
    const { binary, arguments: args, proxy } = this.#options;
    this.#closed = false;
    const own = Object.keys(process.env).filter((name) => name.startsWith('ETCD_'));
    const without = Object.fromEntries([...PROXY_VARIABLES, ...own].map((name) => [name, undefined]));
    const environment = { ...process.env, ...without, ...(proxy !== undefined && { HTTP_PROXY: `socks5://${proxy}` }) };
    const command = { program: '/bin/sh', args: ['-c', WITH_GUARD, binary, ...args], environment };
    return Promise.resolve(new ChildHandle(command, this.clock));
  }

  /** Waits until etcd responds, which it does only as part of a cluster that has a leader. */
  protected async serves(signal: AbortSignal): Promise<void> {
    await poll(this.clock, { intervalMs: ASK_AGAIN_MS, signal }, () =>
      this.#options.endpoint.status({ timeoutMs: STATUS_TIMEOUT_MS, signal }).then(
        () => true,
        () => false,
      ),
    );
  }

  protected hear(line: string): void {
    if (line.includes('"closed etcd server"')) this.#closed = true;
  }

  /** Describes how etcd exited. After a clean shutdown, etcd raises SIGTERM on itself, so that signal is not a failure. */
  protected ending(end: ProcessEnd): string {
    return end.signal === 'SIGTERM' && this.#closed ? 'in good order, by SIGTERM' : endingOf(end);
  }
}

/** Finds a program as a shell does: a name with a '/' is a path. @throws LaunchError */
export function findEtcd(binary: string, path = process.env['PATH'] ?? ''): string {
  const found = findProgram(binary, path, '.');
  if (found !== undefined) return found;
  const where = binary.includes('/') ? `there is no program ${binary}` : `there is no program '${binary}' on PATH`;
  throw new LaunchError(
    `${where}: install etcd (Debian and Ubuntu: apt-get install etcd-server), or name the program with --target etcd=PATH`,
  );
}
