// A healthy project passes in the sandbox. If the sandbox is in a program's way, the message says so, and names the way out.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { findProgram } from '../../../src/harness/systems/members/find-program.ts';
import { isRoot, tool } from '../../../src/harness/systems/namespaces/namespaces.ts';
import { findMountProblem, findNetworkProblem } from '../../../src/harness/systems/sandbox/machine-support.ts';
import { makeUserFolder } from '../../../src/harness/systems/sandbox/testing/user-folder.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';
import { prepareUser } from './testing/accounts.ts';

const skip = !isRoot() || (findMountProblem() ?? findNetworkProblem()) !== undefined;
const options = { skip, timeout: 240_000 };
const chromium = ['chromium-headless-shell', 'chromium']
  .map((name) => findProgram(name, process.env['PATH'] ?? '', '/'))
  .find(Boolean);

/** A test that starts a server, sends it one request, and then runs `rest`. */
const suite = (rest: string) => `const fs = require('node:fs');
  const server = require('node:http').createServer((_, response) => {
    response.setHeader('content-type', 'text/html').end('<script>document.write("online: " + navigator.onLine)</script>');
  });
  server.listen(3000, async () => {
    await (await fetch('http://localhost:3000/')).text();
    ${rest};
    server.close().closeAllConnections();
  });`;

function makeShop(files: Record<string, string>) {
  const top = makeUserFolder(Object.fromEntries(Object.entries(files).map(([path, text]) => [`shop/${path}`, text])));
  const cwd = join(top, 'shop');
  for (const args of ['init -b main', 'add .', '-c user.name=a -c user.email=a@example.invalid commit -m base'])
    execFileSync('git', args.split(' '), { cwd });
  const run = async (args: readonly string[], how: Parameters<typeof start>[1] = {}) => {
    const running = start(args, { ...how, cwd });
    const { code } = await running.ended;
    return { code, output: (running.err() + running.out()).replaceAll(/\s+/g, ' ') };
  };
  return { top, run };
}

test('a browser is online, and a temporary file is an ordinary one', { ...options, skip: skip || !chromium }, async () => {
  const rest = `const assert = require('node:assert');
    const args = ['--headless', '--no-sandbox', '--disable-background-networking', '--dump-dom', 'http://localhost:3000/'];
    const { stdout } = await require('node:util').promisify(require('node:child_process').execFile)('${chromium}', args);
    assert.match(stdout, /online: true/);
    const file = fs.realpathSync(fs.mkdtempSync(require('node:os').tmpdir() + '/export-'));
    assert(!file.startsWith(__dirname) && !file.includes('/.'), file);
    fs.renameSync(file, 'export')`;
  const { code, output } = await makeShop({ 'suite.cjs': suite(rest) }).run(['run', '--tests', 'node suite.cjs']);
  expect(code, output).toBe(0);
});

const RENAME = "if (!fs.existsSync('old')) fs.renameSync('dist', 'old')";

test.for([
  ['run', '--tests', 'node suite.cjs'],
  ...nightly(
    ['gate', '--base', 'HEAD', '--tests', 'node suite.cjs'],
    ['gate', '--base', 'HEAD', '--tests', 'node suite.cjs', '--prepare', 'node build.cjs'],
    ['gate', '--base', 'HEAD', '--app', 'node app.cjs', '--url', '/', '--counts-only'],
    ['run', '--app', 'node app.cjs', '--url', '/', '--passes', 'survey'],
  ),
])('an ordinary user can rename a folder: %j', options, async (args) => {
  const { top, run } = makeShop({
    'dist/index.html': '',
    // Without a database server, a gate counts no queries.
    'results/accepted.json': JSON.stringify(
      ['shop queries', 'shop-tests queries'].map((benchmark) => ({ benchmark, unanswered: true, reason: 'no database' })),
    ),
    'assets/logo.svg': '',
    'suite.cjs': suite(RENAME),
    'build.cjs': "require('node:fs').renameSync('assets', 'built')",
    'app.cjs': `const fs = require('node:fs');
      require('node:http').createServer((_, response) => { ${RENAME}; response.end('[]'); }).listen(3000);`,
  });
  const { code, output } = await run(args, prepareUser(top, 'an ordinary user'));
  expect(code, output).toBe(0);
  expect(output).not.toContain('profilers');
});

test('tests that fail at a hidden socket get the flag that opens it, and the profilers no blame', options, async () => {
  const rest = "await require('node:events').once(require('node:net').connect('{top}/store.sock').end(), 'connect')";
  const { top, run } = makeShop({ 'suite.cjs': suite(rest) });
  const path = join(top, 'store.sock');
  const store = createServer((socket) => socket.end()).listen(path);
  onTestFinished(() => void store.close());
  const env = { DATABASE_URL: `postgres:///shop?host=${top}` };
  const hidden = await run(['run', '--tests', 'node suite.cjs'], { env });
  expect(hidden.code, hidden.output).toBe(99);
  expect(hidden.output).toContain(`add --allow-outside ${path}`);
  expect(hidden.output).not.toContain('profilers');
  const allowed = await run(['run', '--tests', 'node suite.cjs', '--allow-outside', path]);
  expect(allowed.code, allowed.output).toBe(0);
});

/** Starts servers on these ports of a new network. Resolves with its process id. */
async function startMachine(...ports: number[]): Promise<string> {
  const source = `for (const port of [${ports.join()}]) net.createServer((socket) => socket.end('hello')).listen(port); console.log()`;
  const child = spawn('unshare', ['--net', process.execPath, '-e', source]);
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return String(child.pid);
}

test('a build reaches other machines, and the servers of this one only with --allow-outside', options, async () => {
  const own = await startMachine(5432, 6379);
  const other = await startMachine(443, 8080);
  const configure = (pid: string, ...commands: string[]) =>
    execFileSync('nsenter', [`--target=${pid}`, '--net', tool('ip'), '-batch', '-'], { input: commands.join('\n') });
  configure(own, 'link set lo up', `link add wire type veth peer name wire netns ${other}`);
  configure(own, 'address add 192.0.2.7/24 dev wire', 'link set wire up');
  configure(other, 'address add 192.0.2.8/24 dev wire', 'link set wire up');
  const { run } = makeShop({
    'build.cjs': `const reaches = (address) => new Promise((resolve) => {
        const [host, port] = address.split(':');
        require('node:net').connect(port, host).on('data', () => resolve(address)).on('error', () => {}).on('close', () => resolve(''));
      });
      Promise.all(['192.0.2.8:443', '192.0.2.8:8080', 'localhost:5432', '192.0.2.7:6379'].map(reaches)).then((reached) => {
        console.error('reached [' + reached.filter(Boolean) + ']');
        process.exit(1);
      });`,
  });
  const gate = ['gate', '--base', 'HEAD', '--command', 'true', '--prepare', 'node build.cjs'];
  const before = ['nsenter', `--target=${own}`, '--net'];
  const blocked = await run(gate, { before });
  expect(blocked.code, blocked.output).toBe(1);
  expect(blocked.output).toContain('reached [192.0.2.8:443,192.0.2.8:8080]');
  expect(blocked.output).toContain('add --allow-outside localhost:5432');
  expect(blocked.output).toContain('add --allow-outside 192.0.2.7:6379');
  const allowed = await run([...gate, '--allow-outside', 'localhost:5432'], { before });
  expect(allowed.output).toContain('reached [192.0.2.8:443,192.0.2.8:8080,localhost:5432');
});

test('a build that does not end is stopped at --step-timeout', options, async () => {
  const { run } = makeShop({ 'main.js': '' });
  const { code, output } = await run([
    'gate',
    '--base',
    'HEAD',
    '--command',
    'true',
    '--prepare',
    'sleep 600',
    '--step-timeout',
    '1s',
  ]);
  expect(code, output).toBe(1);
  expect(output).toMatch(/--prepare failed in base .* has not ended after .* raise the limit with --step-timeout/);
});
