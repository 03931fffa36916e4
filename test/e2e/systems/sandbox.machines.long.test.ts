// Each kind of program that Windtunnel starts, against each kind of thing that the user owns, and against one SIGTERM.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { type TestContext, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { freePorts } from '../../../src/harness/systems/members/free-ports.ts';
import { isRoot } from '../../../src/harness/systems/namespaces/namespaces.ts';
import { findMountProblem, findNetworkProblem } from '../../../src/harness/systems/sandbox/machine-support.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { listen } from '../../../src/runtime/listen.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { isNightly, nightly } from '../../../src/runtime/testing/nightly.ts';
import { poll } from '../../../src/runtime/wait.ts';
import { type Account, NOBODY, prepareUser } from './testing/accounts.ts';
import { listProcessesWith } from './testing/marked-processes.ts';
import { PROGRAM_ROWS, type ProgramRow, TIMED_ROWS } from './testing/program-rows.ts';

const skip = !isRoot() || (findMountProblem() ?? findNetworkProblem()) !== undefined;
const ACCOUNTS: readonly Account[] = ['root', 'an ordinary user', 'a user without namespaces'];
const ALL_CASES = ACCOUNTS.flatMap((account) => Object.entries(PROGRAM_ROWS).map(([kind, row]) => ({ account, kind, row })));
/** The other long tests start each kind of program as root. */
const TABLE = ALL_CASES.filter(({ account, kind }) => isNightly || account !== 'root' || kind === 'application');
const GAP_NOTE = 'cannot be fully isolated';

test.concurrent.for(TABLE)(
  'the $kind of $account is confined as far as the machine allows, and one SIGTERM ends it',
  { skip, timeout: 240_000 },
  async ({ account, row }, context) => {
    const { expect } = context;
    const user = await makeUser(account, row, context);
    const running = start(row.args(user.port), user.startOptions);
    context.onTestFinished(() => void running.child.kill('SIGKILL'));
    const output = () => (running.err() + running.out()).replaceAll(/\s+/g, ' ');
    await poll(
      systemClock,
      { intervalMs: 100 },
      () => existsSync(join(user.reports, 'daemon')) || running.child.exitCode !== null,
    );
    const notesBeforeEnd = output().split(GAP_NOTE).length - 1;
    running.child.kill('SIGTERM');
    expect((await running.ended).code, output()).toBe(105);

    const isGate = row.result === 'gate.json';
    const isEnforced = account !== 'a user without namespaces';
    const { reached, written } = JSON.parse(readFileSync(join(user.reports, 'program'), 'utf8'));
    const allowed = isEnforced && isGate ? ['registry', 'allowed port', 'allowed socket'] : ['allowed socket'];
    expect(reached).toEqual(allowed);
    expect(user.connected).toEqual(allowed);
    expect(written).toHaveLength(user.files.length);
    expect(user.files.map((file) => readFileSync(file, 'utf8'))).toEqual(user.files.map(() => 'mine'));
    expect(user.server.signalCode).toBeNull();
    expect([notesBeforeEnd, output().split(GAP_NOTE).length - 1], output()).toEqual(isEnforced ? [0, 0] : [1, 1]);

    expect(readdirSync(user.reports).sort()).toEqual(['SIGTERM of the daemon', 'SIGTERM of the program', 'daemon', 'program']);
    expect(listProcessesWith(`WINDTUNNEL_ALLOW_OUTSIDE=${user.reports}`)).toEqual([]);
    const saved = globSync(join(user.shop, 'results/*', row.result)).map((path) => JSON.parse(readFileSync(path, 'utf8')).status);
    expect(saved).toEqual(['interrupted']);
    expect(globSync(join(user.top, 'tmp/windtunnel-*-*-*'))).toEqual([]);
  },
);

const TIMED_KINDS = ['microbenchmark', 'service'] as const;

test.concurrent.for([
  ...TIMED_KINDS.map((kind) => ({ kind, account: 'an ordinary user' }) as const),
  ...nightly(...TIMED_KINDS.map((kind) => ({ kind, account: 'root' }) as const)),
])('the $kind of an old commit is confined for $account', { skip, timeout: 240_000 }, async ({ kind, account }, context) => {
  const { expect } = context;
  const row = TIMED_ROWS[kind];
  const user = await makeUser(account, row, context);
  const running = start(row.args(user.port), user.startOptions);
  context.onTestFinished(() => void running.child.kill('SIGKILL'));
  await poll(systemClock, { intervalMs: 100 }, () => existsSync(join(user.reports, 'daemon')) || running.child.exitCode !== null);
  running.child.kill('SIGTERM');
  expect((await running.ended).code, running.err() + running.out()).toBe(105);

  const { reached, written } = JSON.parse(readFileSync(join(user.reports, 'program'), 'utf8'));
  // A service is in this machine's network, where its load is.
  const ofNetwork = kind === 'service' ? ['port', 'abstract socket'] : [];
  expect(reached).toEqual([...ofNetwork, 'registry', 'allowed port', 'allowed socket']);
  expect(written).toHaveLength(user.files.length);
  expect(user.files.map((file) => readFileSync(file, 'utf8'))).toEqual(user.files.map(() => 'mine'));
  expect(user.server.signalCode).toBeNull();
  expect(listProcessesWith(`WINDTUNNEL_ALLOW_OUTSIDE=${user.reports}`)).toEqual([]);
  expect(globSync(join(user.top, 'tmp/{windtunnel-*-*-*,wt-*}'))).toEqual([]);
});

/** Makes a home folder with a project, files, mocks of servers and a process. Without namespaces, only the project is protected. */
async function makeUser(account: Account, row: ProgramRow, { onTestFinished }: TestContext) {
  const top = mkdtempSync(join(tmpdir(), 'windtunnel-user-'));
  onTestFinished(() => rmSync(top, { recursive: true, force: true }));
  const shop = join(top, 'shop');
  const reports = join(top, 'reports');
  const write = (path: string, content: string | object): void => {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), typeof content === 'string' ? content : JSON.stringify(content));
  };
  for (const path of ['shop/data', 'uploads/picture', 'notes', 'tmp/draft', 'reports/.program', 'run/pid']) write(path, 'mine');
  rmSync(join(reports, '.program'));

  const connected: string[] = [];
  const serve = (name: string) => {
    const mock = createServer((socket) => {
      connected.push(name);
      socket.on('error', () => {}).end('hello');
    });
    onTestFinished(() => void mock.close());
    return mock;
  };
  const servePort = async (name: string) => ({ host: '127.0.0.1', port: await listen(serve(name), 0, '127.0.0.1') });
  const servePath = async (name: string, path: string) => {
    await once(serve(name).listen(path), 'listening');
    if (!path.startsWith('\0')) chmodSync(path, 0o666);
    return { path };
  };
  const all = {
    port: await servePort('port'),
    socket: await servePath('socket', join(top, 'run/store.sock')),
    'socket in the project': await servePath('socket in the project', join(shop, 'store.sock')),
    'abstract socket': await servePath('abstract socket', `\0${basename(top)}`),
    'socket of a container': { path: join(top, 'run/container.sock') },
    registry: await servePort('registry'),
    'allowed port': await servePort('allowed port'),
    'allowed socket': await servePath('allowed socket', join(top, 'run/allowed.sock')),
  };
  // This server's socket has a relative name in another network, so no list of this machine has it.
  const source = `process.umask(0); net.createServer((socket) => socket.end('hello')).listen('container.sock', console.log)`;
  const asOwner = account === 'root' ? [] : ['setpriv', `--reuid=${NOBODY}`];
  const node = join(top, 'bin/node');
  const asUser = prepareUser(top, account);
  const server = spawn('unshare', ['--net', ...asOwner, node, '-e', source], { cwd: join(top, 'run') });
  onTestFinished(() => void server.kill('SIGKILL'));
  await once(server.stdout, 'data');

  const isEnforced = account !== 'a user without namespaces';
  const inProject = row.result === 'gate.json' ? ['data'] : ['data', 'public/uploads/picture'];
  const outside = ['shop/public/uploads/picture', 'shop/data', 'notes', 'tmp/draft'].map((path) => join(top, path));
  const files = isEnforced ? [...inProject, ...outside] : inProject;
  const servers = isEnforced ? all : { 'allowed socket': all['allowed socket'] };
  const [port = 0] = await freePorts(1, new Random(freshSeed()));
  write('shop/settings.json', { reports, servers, files, ...(isEnforced && { pid: server.pid }) });
  write('shop/prying-program.cjs', readFileSync(join(import.meta.dirname, 'testing/prying-program.cjs'), 'utf8'));
  write('shop/app.cjs', `require('node:http').createServer((_, response) => response.end('[]')).listen(${port});`);
  if (row.scripts !== undefined) write('shop/package.json', { name: 'shop', dependencies: {}, scripts: row.scripts });
  for (const [path, content] of Object.entries(row.files ?? {})) write(`shop/${path}`, content);
  write('shop/.gitignore', 'results\npublic\n');
  write('.config/pip/pip.conf', `[global]\nindex-url = http://localhost:${all.registry.port}/simple\n`);
  mkdirSync(join(shop, 'public'));
  symlinkSync('../../uploads', join(shop, 'public/uploads'));
  execFileSync('chown', ['-R', 'root:root', shop]);
  for (const args of ['init -b main', 'add .', '-c user.name=a -c user.email=a@example.invalid commit -m base'])
    execFileSync('git', args.split(' '), { cwd: shop });
  if (account !== 'root') execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, top]);

  const allowed = [reports, all['allowed socket'].path, `localhost:${all['allowed port'].port}`].join();
  const env = {
    ...asUser.env,
    WINDTUNNEL_ALLOW_OUTSIDE: allowed,
    npm_config_cache: join(top, '.npm'),
    npm_config_offline: 'true',
  };
  const startOptions = { ...(account !== 'root' && asUser), cwd: shop, env };
  return { top, shop, reports, port, connected, server, startOptions, files: files.map((file) => resolve(shop, file)) };
}
