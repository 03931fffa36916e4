// Measures how much longer a test suite takes with --tests, and the memory of the run. Needs Linux, nftables and redis-server.
// Usage: npm run bench:suite -- [REQUESTS]

import { cpSync, globSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { readRun } from '../../src/harness/result/storage/files.ts';
import { assert, known } from '../../src/runtime/assert.ts';
import { attempt } from '../../src/runtime/attempt.ts';
import { discardFolder } from '../../src/runtime/clean-up.ts';
import { every, systemClock } from '../../src/runtime/clock.ts';
import { listen } from '../../src/runtime/listen.ts';
import { windtunnelProgram } from '../../src/runtime/package-files.ts';
import { runProgram, startProgram } from '../../src/runtime/program.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const REQUESTS = Number(process.argv[2] ?? 2_000);
const cwd = makeTemporaryFolder('suite');

async function findFreePort(): Promise<string> {
  await using server = createServer();
  return String(await listen(server));
}

async function describeSuite(requests: number, workMs: number, workers: number): Promise<NodeJS.ProcessEnv> {
  const ports = { API_PORT: await findFreePort(), STORE_PORT: await findFreePort() };
  return {
    ...process.env,
    ...ports,
    REQUESTS: String(requests),
    WORK_MS: String(workMs),
    WORKERS: String(workers),
    WINDTUNNEL_STACK: 'off',
  };
}

async function runWatched(requests: number, workMs: number, workers: number) {
  await discardFolder(join(cwd, 'results'));
  const env = await describeSuite(requests, workMs, workers);
  const startMs = systemClock.now();
  const run = startProgram([process.execPath, windtunnelProgram(), 'run', '--tests', `"${process.execPath}" tests.js`], {
    cwd,
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let peakKiB = 0;
  const stop = every(systemClock, 100, () => {
    peakKiB = Number(
      /VmHWM:\s*(\d+)/.exec(attempt(() => readFileSync(`/proc/${run.child.pid}/status`, 'utf8')) ?? '')?.[1] ?? peakKiB,
    );
  });
  assert((await run.ended.finally(stop)).code === 0, `the run passes: ${run.stderrTail()}`);
  const wholeSeconds = (systemClock.now() - startMs) / 1_000;
  const path = known(globSync(join(cwd, 'results/*/run.json'))[0], 'there is a result');
  const { statements, log } = known((await readRun(path)).scenarios[0]?.survey?.suite, 'the tests ran');
  return {
    seconds: Number(readFileSync(join(dirname(path), log), 'utf8')),
    wholeSeconds,
    peakMiB: Math.round(peakKiB / 1_024),
    statements,
  };
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

try {
  cpSync(join(import.meta.dirname, 'project'), cwd, { recursive: true });
  for (const workMs of [10, 0]) {
    const alone = Number(
      await runProgram([process.execPath, 'tests.js'], { cwd, env: await describeSuite(REQUESTS, workMs, 1) }),
    );
    const { seconds, wholeSeconds, peakMiB, statements } = await runWatched(REQUESTS, workMs, 4);
    print(
      `${REQUESTS} requests of ${workMs} ms: ${alone.toFixed(1)} s with one worker alone, and ${seconds.toFixed(1)} s with four under --tests (${(seconds / alone).toFixed(2)} times)`,
    );
    print(
      `  the whole command: ${wholeSeconds.toFixed(1)} s, ${peakMiB} MiB, ${statements} of ${3 * REQUESTS} statements in requests`,
    );
  }
  for (const requests of [10 * REQUESTS, 20 * REQUESTS]) {
    const { peakMiB, statements } = await runWatched(requests, 0, 4);
    print(`${requests} requests: ${peakMiB} MiB, ${statements} of ${3 * requests} statements in requests`);
  }
} finally {
  await discardFolder(cwd);
}
