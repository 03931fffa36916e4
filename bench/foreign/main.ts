// `node bench/foreign/main.ts [go] [python]`: gates a Go and a pytest benchmark, unchanged and with a
// fifth more work. Needs go, and pytest with pytest-benchmark, on the PATH.

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { EXIT } from '../../src/runtime/exit-code.ts';
import { makeProject, PROJECTS } from './projects.ts';

const PROGRAM = join(import.meta.dirname, '../../bin/windtunnel.js');
const CASES = [
  { factor: 1, expected: EXIT.passed },
  { factor: 1.2, expected: EXIT.regression },
];

const asked = process.argv.slice(2);
for (const name of ['go', 'python'] as const) {
  if (asked.length > 0 && !asked.includes(name)) continue;
  for (const { factor, expected } of CASES) {
    using project = makeProject(name, factor);
    const args = [PROGRAM, 'gate', '--base', 'HEAD', '--command', PROJECTS[name].command];
    const { status } = spawnSync(process.execPath, args, { cwd: project.folder, stdio: 'inherit' });
    process.stdout.write(`\n=== ${name}, work x${factor}: exit code ${status}, expected ${expected}\n\n`);
    if (status !== expected) process.exitCode = 1;
  }
}
