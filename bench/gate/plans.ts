// Measures the time that plans add to a gate: 200 different joins pass a link to PostgreSQL, with and without their plans.

import { writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { LinkTable } from '../../src/harness/links/link-table.ts';
import type { PlanOrder } from '../../src/harness/result/plans/statement-plan.ts';
import { discardFolder } from '../../src/runtime/clean-up.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { runProgram } from '../../src/runtime/program.ts';
import { Random } from '../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { poll } from '../../src/runtime/wait.ts';

const STATEMENTS = 200;
const GOAL_MS = 10_000;
const NUMBERS = Array.from({ length: STATEMENTS }, (_, at) => at);
const COLUMNS = 'id int PRIMARY KEY, owner int UNIQUE, name text UNIQUE, placed date UNIQUE';
const SCHEMA = NUMBERS.map((at) => `CREATE TABLE t${at} (${COLUMNS});`).join('\n');
const QUERIES = NUMBERS.map((at) => {
  const joins = [1, 2, 3].map((step) => `JOIN t${(at + step) % STATEMENTS} j${step} ON j${step}.owner = t.id`);
  return `SELECT * FROM t${at} t ${joins.join(' ')} WHERE t.name = 'Ada' ORDER BY t.placed LIMIT 20;`;
}).join('\n');

/** Returns a line with the figures. It needs `psql`, and the image postgres:15. */
export async function measurePlans(): Promise<string> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(makeTemporaryFolder('plans'), discardFolder);
  const flags = ['--detach', '--publish=127.0.0.1::5432', '--env=POSTGRES_PASSWORD=example'];
  const container = (await runProgram(['docker', 'run', ...flags, 'postgres:15'])).trim();
  cleanup.defer(async () => void (await runProgram(['docker', 'rm', '--force', '--volumes', container])));
  const upstream = (await runProgram(['docker', 'port', container, '5432'])).trim();
  const table = cleanup.adopt(new LinkTable(systemClock, new Random(1)), (each) => each.close());
  table.observeCalls({ services: { api: 'api', db: 'db' } });
  const [link = ''] = await table.open([{ from: 'api', to: 'db', listen: '127.0.0.1:0', upstream }]);
  const send = (address: string, sql: string): Promise<string> => {
    const file = join(folder, 'statements.sql');
    writeFileSync(file, sql);
    return runProgram([
      'psql',
      `postgres://postgres:example@${address}?sslmode=disable`,
      '-Xq',
      '--set=ON_ERROR_STOP=1',
      '--file',
      file,
    ]);
  };
  await poll(systemClock, { intervalMs: 500, timeoutMs: 60_000 }, () => send(upstream, 'SELECT 1').catch(() => undefined));
  await send(upstream, SCHEMA);
  const time = async (plans: PlanOrder | undefined): Promise<number> => {
    table.takeReport({ plans });
    const startMs = systemClock.now();
    await send(link, QUERIES);
    // psql does not wait for the end of its connection, on which the plans are read.
    await poll(systemClock, { intervalMs: 5, timeoutMs: GOAL_MS }, () => table.counters()[0]?.connectionsOpen === 0);
    return systemClock.now() - startMs;
  };
  const plainMs = await time(undefined);
  const plannedMs = await time('all');
  const read = table.takeReport().plans?.filter(({ reading }) => reading.kind === 'read').length;
  // A gate reads the plans of both commits.
  const addedMs = 2 * (plannedMs - plainMs);
  if (read !== STATEMENTS || addedMs > GOAL_MS) process.exitCode = 1;
  return `plans: read ${read} of ${STATEMENTS}, which adds ${formatDuration(addedMs)} to a gate (goal: ${formatDuration(GOAL_MS)}), load average ${loadavg()[0]?.toFixed(1)}`;
}
