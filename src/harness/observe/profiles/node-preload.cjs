// NODE_OPTIONS loads a copy of this script into every Node process of a member. The script samples
// the main thread until a file `stop` appears in its folder, or the process exits. Node's own
// --cpu-prof writes a profile only at a clean exit, and not after SIGTERM.

'use strict';

const { existsSync, renameSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');

const SAMPLE_EVERY_US = 2_000;
const POLL_MS = 100;

function profile() {
  const path = (ending) => join(__dirname, `${process.pid}.${ending}`);
  const isOver = () => existsSync(join(__dirname, 'stop'));
  if (isOver()) return;
  const session = new (require('node:inspector').Session)();
  session.connect();
  writeFileSync(path('began'), '');
  session.post('Profiler.enable');
  session.post('Profiler.setSamplingInterval', { interval: SAMPLE_EVERY_US });
  session.post('Profiler.start');
  const timer = setInterval(() => isOver() && finish(), POLL_MS).unref();
  process.once('exit', finish);

  function finish() {
    clearInterval(timer);
    process.off('exit', finish);
    const endedWallMs = Date.now();
    // A session in the same thread responds before `post` returns.
    session.post('Profiler.stop', (error, answer) => {
      try {
        writeFileSync(path('part'), JSON.stringify({ ...answer.profile, endedWallMs, folder: process.cwd() }));
        renameSync(path('part'), path('cpuprofile'));
      } catch {
        // The run reports the missing profile. The member must go on.
      }
    });
    session.disconnect();
  }
}

try {
  if (require('node:worker_threads').isMainThread) profile();
} catch {
  // This Node has no inspector, or may not write here.
}
