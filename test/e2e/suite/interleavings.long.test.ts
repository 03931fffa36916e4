// Watching changes nothing: two connections with fixed interleavings get the same responses, errors and rows by hand and under
// Windtunnel, with real drivers on PostgreSQL, MariaDB and SQLite.

import { cpSync, existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findProgram, widened } from '../../../src/harness/systems/members/find-program.ts';
import { runProgram } from '../../../src/runtime/program.ts';
import { needing } from '../../../src/runtime/testing/loud-skips.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';
import { makeProject } from './testing/project.ts';

const DRIVERS = join(import.meta.dirname, '../../drivers');
const PATH = widened(process.env['PATH']);
const canRun = needing(
  'root, PostgreSQL, MariaDB and test/drivers/install',
  process.getuid?.() === 0 &&
    existsSync(join(DRIVERS, 'node_modules')) &&
    ['postgres', 'mariadbd'].every((program) => findProgram(program, PATH, '.') !== undefined),
  'the interleavings of transactions',
);

/** The errors by which the databases end a conflict. */
const CONFLICTS = {
  'postgresql lost-update-repeatable-read': '"40001"',
  'postgresql deadlock': '"40P01"',
  'postgresql lock-timeout': '"55P03"',
  'postgresql cancellation': '"57014"',
  'mysql snapshot-conflict': '1020',
  'mysql deadlock': '1213',
  'mysql lock-timeout': '1205',
  'mysql cancellation': '1317',
  'sqlite lost-update-wal': '517',
};

const listResponses = (text) => text.match(/(?<=response of ).*/g) ?? [];

test.skipIf(!canRun).for([
  // The gate runs HEAD's tests a second time, with the agents for SQLite.
  { command: ['gate', '--base=HEAD', '--counts-only'], rounds: 1, sides: 3, ofPlans: /\b(1\d\d) of \1 query plans/ },
  // The plans of a run are those of statements that were slow, so only a second round can have them.
  ...nightly({ command: ['run'], rounds: 2, sides: 1, ofPlans: /Its plan can use the index/ }),
])('the plays end as they do by hand: $command.0', { timeout: 300_000 }, async ({ command, rounds, sides, ofPlans }) => {
  const { cwd, run, commit } = makeProject('');
  cpSync(join(import.meta.dirname, 'testing/interleavings'), cwd, { recursive: true });
  commit();
  const tests = `PATH='${PATH}' node api.test.mjs '${DRIVERS}' ${rounds}`;
  const byHand = listResponses(await runProgram(['sh', '-c', tests], { cwd }));
  for (const [play, error] of Object.entries(CONFLICTS))
    expect(byHand.find((each) => each.startsWith(`${play}:`))).toContain(`,${error},`);

  const { code, output, folder } = await run(...command, '--tests', tests, '--tests-wait=1m');
  const logs = globSync(join(folder, '**/tests.log')).map((path) => listResponses(readFileSync(path, 'utf8')));
  for (const watched of logs) expect(watched).toEqual(byHand);
  expect(logs, output).toHaveLength(sides);
  expect(code, output).toBe(0);
  expect(output).toMatch(ofPlans);
});
