// The reader leaves after the first lines. The run must still finish and leave nothing behind.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { LONG_TIMEOUT, scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';

const folder = scenarioFolder('closed');

test.each<[readonly ('stdout' | 'stderr')[]]>([
  [['stdout', 'stderr']],
  ...nightly<[('stdout' | 'stderr')[]]>([['stdout']], [['stderr']]),
])('a run outlives the readers of its %s', async (closed) => {
  const results = join(folder.path, 'results');
  const path = folder.write({ duration: '1s', nodes: 1, timeout: LONG_TIMEOUT });
  // With --verbose, the run writes to the closed streams at every step.
  const running = folder.start(['run', path, '--results', results, '--verbose']);
  await running.printed(/starting n1/);
  for (const name of closed) running.child[name]?.destroy();
  const { code, signal } = await running.ended;
  expect(processesNaming(`${folder.scenario}-`)).toEqual([]);
  const { id, status, exit, scenarios } = await folder.resultOf(results);
  expect([signal, code, exit.code, status, scenarios.length], exit.reasons.join()).toEqual([null, 0, 0, 'complete', 1]);
  expect(readFileSync(join(results, id, 'report.html'), 'utf8')).toContain('</html>');
  // The other stream still gets its output.
  if (!closed.some((name) => name === 'stdout')) expect(running.out()).toContain('exit code 0');
});
