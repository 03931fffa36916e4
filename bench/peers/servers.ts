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

export interface Servers {
  readonly urls: { readonly node: string; readonly nginx?: string; readonly grpc?: string };
  readonly pids: readonly number[];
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
  const [http = 0, grpc = 0] = await freePorts(2, new Random(freshSeed()));
  writeFileSync(join(folder, 'nginx.conf'), configurationOf(http, grpc));
  const args = ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'];
  const nginx = spawn('nginx', args, { stdio: 'inherit', env: { PATH: widened(process.env['PATH']) } });
  cleanup.defer(() => void nginx.kill());
  while (!(await fetch(urlOf(http)).then(Boolean, () => false))) {
    if (nginx.exitCode !== null) throw new Error(`nginx ended with exit code ${nginx.exitCode}`);
    await sleep(systemClock, 50);
  }
  return { urls: { ...urls, nginx: urlOf(http), grpc: urlOf(grpc) }, pids: [node, nginx].map(pidOf) };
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
function configurationOf(http: number, grpc: number): string {
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path .;`);
  return `daemon off; master_process off; pid nginx.pid;
events {}
http {
  access_log off; keepalive_requests 1000000000; ${folders.join(' ')}
  server {
    listen 127.0.0.1:${http};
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
