// A git repository with writing-app.cjs, and mocks of the user's servers that count what reaches them.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, globSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { start } from '../../../../src/cli/testing/windtunnel.ts';
import type { Run } from '../../../../src/harness/result/schema.ts';
import { freePorts } from '../../../../src/harness/systems/members/free-ports.ts';
import { systemClock } from '../../../../src/runtime/clock.ts';
import { listen } from '../../../../src/runtime/listen.ts';
import { freshSeed, Random } from '../../../../src/runtime/random.ts';
import { type Account, prepareUser } from './accounts.ts';

export interface ProjectOptions {
  readonly image: string;
  readonly runsIn: 'a container' | 'the host';
  readonly account?: Account;
  /** Further entries of settings.json. */
  readonly settings?: object;
  readonly service?: object;
  readonly hasSocket?: boolean;
}

export const ITERATIONS = 3;

export async function makeWritingProject(options: ProjectOptions) {
  const { image, runsIn, account = 'root', hasSocket = false } = options;
  const top = mkdtempSync(join(tmpdir(), 'windtunnel-writes-'));
  onTestFinished(() => rmSync(top, { recursive: true, force: true }));
  const cwd = join(top, 'shop');
  const write = (name: string, content: string | object): void => {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), typeof content === 'string' ? content : JSON.stringify(content));
  };
  const [tcp, unix] = [makeMock(), makeMock()];
  const isOnHost = runsIn === 'the host';
  const server = { host: isOnHost ? '127.0.0.1' : 'host.docker.internal', port: await listen(tcp.server, 0, '0.0.0.0') };
  const socketPath = join(top, 'store.sock');
  await once(unix.server.listen(socketPath), 'listening');
  chmodSync(socketPath, 0o666);
  const [port, storePort] = await freePorts(2, new Random(freshSeed()));

  write('settings.json', {
    port,
    server,
    store: isOnHost ? { host: '127.0.0.1', port: storePort } : { host: 'store', port: 7000 },
    ...(hasSocket && { socketPath }),
    ...(isOnHost && { checkout: cwd }),
    ...options.settings,
  });
  write('app.cjs', readFileSync(join(import.meta.dirname, 'writing-app.cjs'), 'utf8'));
  for (const name of ['data.txt', 'old-upload.txt', 'node_modules/client/index.js']) write(name, '// mine\n');
  const packages = { 'node_modules/client': { version: '1.0.0' } };
  const manifest = { name: 'shop', dependencies: { client: '1.0.0' } };
  write('package.json', manifest);
  write('package-lock.json', { lockfileVersion: 3, packages: { '': manifest, ...packages } });
  write('node_modules/client/package.json', { name: 'client', version: '1.0.0' });
  write('node_modules/.package-lock.json', { lockfileVersion: 3, packages });
  const api = {
    image,
    command: ['node', 'app.cjs'],
    depends_on: ['store'],
    working_dir: '/app',
    environment: { APP_URL: 'https://shop.example.com' },
    extra_hosts: ['host.docker.internal:host-gateway'],
    volumes: ['.:/app', ...(hasSocket ? [`${socketPath}:${socketPath}`] : [])],
    ports: [`127.0.0.1:${port}:${port}`],
    ...options.service,
  };
  const store = {
    image,
    command: ['node', '-e', 'http.createServer((_, response) => response.end()).listen(7000)'],
    ports: [`127.0.0.1:${storePort}:7000`],
    stop_signal: 'SIGKILL',
  };
  write('compose.yaml', { services: isOnHost ? { store } : { api, store } });
  const script = `import http from 'k6/http';
    export const options = { iterations: ${ITERATIONS} };
    export default function () {
      http.get('http://localhost:${port}/items');
      http.post('http://localhost:${port}/orders');
    }`;
  write('load.js', script);
  const operation = { responses: { 200: { description: 'ok' } } };
  const schema = { type: 'object', required: ['name'], properties: { name: { type: 'string' } } };
  const paths = {
    '/items': { get: operation },
    '/orders': { post: { ...operation, requestBody: { content: { 'application/json': { schema } } } } },
  };
  write('openapi.json', { openapi: '3.0.0', info: { title: 'shop', version: '1' }, paths });
  write('.gitignore', 'node_modules\nresults\n');
  const commit = '-c user.name=a -c user.email=a@example.invalid commit -m base';
  // The two commits differ in a file that the container mounts, so a comparison of them must start both.
  for (const args of ['init -b main', 'add . :!old-upload.txt', commit, 'add .', commit])
    execFileSync('git', args.split(' '), { cwd });

  const asUser = account === 'root' ? { env: {} } : prepareUser(top, account);
  const service = isOnHost ? 'app' : 'api';
  return {
    top,
    write,
    script,
    service,
    mockPort: server.port,
    socketPath,
    received: { tcp: tcp.counts, unix: unix.counts },
    system: ['compose.yaml', ...(isOnHost ? ['--app', 'node app.cjs', '--port', String(port)] : [])],
    hashFiles: () => hashFiles(cwd),
    run: async (args: readonly string[], env: Record<string, string> = {}) => {
      const running = start(args, { ...asUser, cwd, env: { ...asUser.env, ...env } });
      const { code } = await running.ended;
      const path = globSync(join(cwd, 'results/*/run.json')).toSorted().at(-1);
      const result = path === undefined ? undefined : (JSON.parse(readFileSync(path, 'utf8')) as Run).scenarios[0];
      return { code, result, output: (running.err() + running.out()).replaceAll(/\s+/g, ' ') };
    },
  };
}

/** Counts requests by their paths. It responds as late as a server in another building. */
function makeMock() {
  const counts: Record<string, number> = {};
  const server = createServer({ headersTimeout: 0, requestTimeout: 0 }, ({ url = '' }, response) => {
    counts[url] = (counts[url] ?? 0) + 1;
    systemClock.schedule(10, () => response.end('{}'));
  });
  onTestFinished(() => server.close().closeAllConnections());
  return { server, counts };
}

/** Returns the hash of each file, also of those in .git, but not of the results. */
function hashFiles(folder: string): Record<string, string> {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const files = paths.filter((path) => !path.startsWith('results') && statSync(join(folder, path)).isFile());
  const hash = (path: string): string =>
    createHash('sha256')
      .update(readFileSync(join(folder, path)))
      .digest('hex');
  return Object.fromEntries(files.map((path) => [path, hash(path)]));
}
