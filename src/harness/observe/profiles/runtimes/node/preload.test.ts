import { expect, test } from 'vitest';
import { runCounted } from '../../../sqlite/testing/counted-program.ts';

/** Asks its own agent for a profile, like a run, and prints the coverage of a function that it has called before and after that. */
const PROGRAM = `
const fs = require('fs');
const folder = require('path').resolve(/--require "?([^"]+)/.exec(process.env.NODE_OPTIONS)[1], '../..');
const readState = () => fs.readFileSync(fs.globSync(folder + '/' + process.pid + '-*.state')[0], 'utf8');
const leave = async (state) => { while (readState() === state) await new Promise(setImmediate); };
const record = () => (fs.writeFileSync(folder + '/record', ''), leave('idle'));
(async () => {
  if (process.argv[1] === 'during') await record();
  const session = new (require('inspector/promises').Session)();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  const work = require('vm').runInThisContext('(function work(n) { if (n) { return 1; } })', { filename: 'work' });
  work();
  await record();
  fs.rmSync(folder + '/record');
  await leave('recording');
  work();
  const { result } = await session.post('Profiler.takePreciseCoverage');
  console.log(result.find(({ url }) => url === 'work').functions.at(-1).ranges.map(({ count }) => count), readState());
})();`;

test.for(['before', 'during'])('a process keeps the code coverage that it starts %s a profile', { tags: 'heavy' }, (when) => {
  const { output } = runCounted([process.execPath, '-e', PROGRAM, when], 'profile');
  expect(output).toBe('[ 2, 0 ] failed: the process collects code coverage, which a profile would erase\n');
});
