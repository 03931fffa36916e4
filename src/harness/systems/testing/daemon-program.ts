// Starts an idle daemon in a session of its own, prints its process id, and exits. It replaces `setsid`, which macOS lacks. The
// daemon is Node, because macOS may hide the environment of its own programs, such as `sleep`.
//
//   --wait         stays as the daemon's parent
//   --unmarked     gives the daemon no mark
//   --keep-output  lets the daemon keep the output open

import { spawn } from 'node:child_process';
import { MARK } from '../members/process-family.ts';

/** Idles for ten minutes at most, in case a test fails to end it. */
const IDLE = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600_000)';

const has = (flag: string): boolean => process.argv.includes(flag);
const output = has('--keep-output') ? 'inherit' : 'ignore';
const daemon = spawn(process.execPath, ['--eval', IDLE], {
  detached: true,
  stdio: ['ignore', output, output],
  env: { ...process.env, ...(has('--unmarked') && { [MARK]: undefined }) },
});
process.stdout.write(`${daemon.pid}\n`);
if (!has('--wait')) daemon.unref();
