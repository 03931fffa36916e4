// The servers of the comparison. Node's is the limit for most generators. nginx is so fast that the
// generator is, for HTTP and for gRPC calls with an empty reply.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { widened } from '../../src/harness/systems/members/find-program.ts';
import { freePorts } from '../../src/harness/systems/members/free-ports.ts';
import { known } from '../../src/runtime/assert.ts';
import { sleep, systemClock } from '../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../src/runtime/random.ts';
import { isInstalled, printed } from './peers.ts';
import type { Measurement } from './result.ts';

export interface Servers {
  readonly urls: { readonly node: string; readonly nginx?: string; readonly grpc?: string };
  readonly pids: readonly number[];
  readonly nginx?: Nginx;
}

export interface Nginx {
  /** Responds with 200. Below it, `failing` responds with 500, and `hanging` never responds. */
  readonly url: string;
  readonly http2Url: string;
  /** A port on which nothing listens. */
  readonly refusingUrl: string;
  /** Starts to count. The returned function adds nginx's own counts since then to a measurement. */
  watch(): Promise<(measured: Measurement) => Promise<Measurement & { readonly served: number }>>;
}

export async function startServers(folder: string, cleanup: AsyncDisposableStack): Promise<Servers> {
  const node = spawn(process.execPath, [join(import.meta.dirname, 'ok-server.ts')], { stdio: ['pipe', 'pipe', 'inherit'] });
  cleanup.defer(() => void node.stdin.end());
  const [port] = (await once(node.stdout, 'data')) as [Buffer];
  const urls = { node: urlOf(Number(String(port))) };
  if (!isInstalled({ name: 'nginx' })) {
    process.stderr.write('nginx is not installed, so flows and gRPC are NOT measured\n');
    return { urls, pids: [pidOf(node)] };
  }
  const [http = 0, grpc = 0, http2 = 0, refusing = 0] = await freePorts(4, new Random(freshSeed()));
  writeFileSync(join(folder, 'nginx.conf'), configurationOf(http, grpc, http2));
  const args = ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'];
  const nginx = spawn('nginx', args, { stdio: 'inherit', env: { PATH: widened(process.env['PATH']) } });
  cleanup.defer(() => void nginx.kill());
  // Only the first request to this path gets a response.
  while (!(await fetch(`${urlOf(http)}hanging`).then(Boolean, () => false))) {
    if (nginx.exitCode !== null) throw new Error(`nginx ended with exit code ${nginx.exitCode}`);
    await sleep(systemClock, 50);
  }
  return {
    urls: { ...urls, nginx: urlOf(http), grpc: urlOf(grpc) },
    pids: [node, nginx].map(pidOf),
    nginx: { url: urlOf(http), http2Url: urlOf(http2), refusingUrl: urlOf(refusing), watch: () => watchNginx(urlOf(http)) },
  };
}

/** Uses nginx's counters, because a log of the requests would make nginx the limit. */
async function watchNginx(url: string): ReturnType<Nginx['watch']> {
  const read = async () => {
    const status = await (await fetch(`${url}status`)).text();
    const [, accepted, requests] = /^ (\d+) \d+ (\d+)/m.exec(status) ?? [];
    return { accepted: Number(accepted), requests: Number(requests) };
  };
  const before = await read();
  return async (measured) => {
    const after = await read();
    // The second reading is itself a request, on a new connection.
    return { ...measured, served: after.requests - before.requests - 1, connections: after.accepted - before.accepted - 1 };
  };
}

/** Builds and starts grpc-go's health service. Returns undefined without Go. */
export async function startGoServer(
  folder: string,
  cleanup: AsyncDisposableStack,
): Promise<{ readonly url: string; readonly pid: number } | undefined> {
  if (!isInstalled({ name: 'go' })) {
    process.stderr.write('Go is not installed, so gRPC is NOT measured on a server in Go\n');
    return undefined;
  }
  const program = join(folder, 'go-server');
  await printed('go', ['-C', join(import.meta.dirname, 'go'), 'build', '-o', program, '.'], 600);
  const server = spawn(program, { stdio: ['pipe', 'pipe', 'inherit'] });
  cleanup.defer(() => void server.stdin.end());
  const [port] = (await once(server.stdout, 'data')) as [Buffer];
  return { url: urlOf(Number(String(port))), pid: pidOf(server) };
}

function urlOf(port: number): string {
  return `http://127.0.0.1:${port}/`;
}

function pidOf({ pid }: ChildProcess): number {
  return known(pid, 'it has started');
}

/** Five zero bytes are a gRPC message without fields. */
function configurationOf(http: number, grpc: number, http2: number): string {
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path .;`);
  return `daemon off; master_process off; pid nginx.pid;
events { worker_connections 8192; }
http {
  access_log off; keepalive_requests 1000000000; ${folders.join(' ')}
  limit_req_zone $server_port zone=hanging:1m rate=1r/m;
  server {
    listen 127.0.0.1:${http2} http2;
    return 200 ok;
  }
  server {
    listen 127.0.0.1:${http} backlog=4096;
    location = /status { stub_status; keepalive_timeout 0; }
    location = /failing { return 500 '{"error":"could not save the order"}'; }
    location = /hanging { limit_req zone=hanging burst=100000000; empty_gif; }
    location / { return 200 ok; }
    location = /request-id { add_header x-request-id $connection-$connection_requests; return 200 ok; }
  }
  server {
    listen 127.0.0.1:${grpc} http2;
    default_type application/grpc;
    add_trailer grpc-status 0;
    return 200 "\0\0\0\0\0";
  }
}`;
}
