#!/usr/bin/env node
// Starts the command line. Plain JavaScript, because it must run on any old Node that a machine may
// have first on its PATH, and tell the user what to do.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import * as modules from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const source = join(root, 'src', 'cli', 'main.ts');
/**
 * A checkout runs its sources, on the Node that it pins. The published package has only dist/,
 * because Node strips no types below node_modules.
 */
const isCheckout = existsSync(source);
const program = isCheckout ? source : join(root, 'dist', 'src', 'cli', 'main.js');

if (process.platform === 'win32')
  refuse('windtunnel does not run on Windows: it starts, pauses and stops programs with POSIX signals. Run it in WSL 2');
else if (Number.parseInt(process.versions.node) >= 26) await run();
else if (isCheckout && pinnedNode() !== undefined) handOver(pinnedNode());
else {
  const advice = isCheckout
    ? 'run npm ci, which brings Node 26 for Linux and macOS, or install Node 26'
    : 'install Node 26, then run the same command again';
  refuse(`windtunnel needs Node 26 or newer, and this is Node ${process.versions.node}: ${advice}`);
}

function refuse(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}

async function run() {
  if (!existsSync(program)) {
    refuse(
      'windtunnel was installed without its code: from a git URL a script must build it, and scripts were turned off. ' +
        'Remove the package and install it without --ignore-scripts, or install the file that `npm ci && npm pack` makes in a checkout',
    );
  }
  // Stripping types and compiling takes half the startup time, and a run starts many processes.
  // Nodes and their readers find the cache through the environment. It is Node's built-in cache,
  // and NODE_DISABLE_COMPILE_CACHE turns it off.
  process.env.NODE_COMPILE_CACHE ||= join(tmpdir(), 'node-compile-cache');
  modules.enableCompileCache(process.env.NODE_COMPILE_CACHE);
  const { main } = await import(pathToFileURL(program).href);
  await main(process.argv.slice(2));
}

function handOver(node) {
  const child = spawn(node, [fileURLToPath(import.meta.url), ...process.argv.slice(2)], { stdio: 'inherit' });
  // A terminal sends Ctrl-C to the whole process group, so the child already has it; a signal sent to this process alone
  // (kill, a supervisor) must be passed on.
  process.on('SIGINT', () => process.stdin.isTTY || child.kill('SIGINT'));
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('exit', (code, signal) => {
    if (signal === null) process.exit(code ?? 1);
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

function pinnedNode() {
  const machine = `${process.platform}-${process.arch}`;
  const path = join(root, 'node_modules', machine === 'darwin-arm64' ? `node-bin-${machine}` : `node-${machine}`, 'bin', 'node');
  return existsSync(path) ? path : undefined;
}
