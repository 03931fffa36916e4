// Compares what links read with the counts of the databases themselves. `install` beside this file installs the drivers.
// Every client reads one row 20 times, makes one mistake, writes in a transaction, and reads all rows. Its values are 'secret'.

import { execFile } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import { launchSystem } from '../../src/harness/systems/processes/launch.ts';
import { processes, processesSchema, type Service } from '../../src/harness/systems/processes/options.ts';
import type { RunningSystem } from '../../src/harness/systems/running-system.ts';
import { known } from '../../src/runtime/assert.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { needing } from '../../src/runtime/testing/loud-skips.ts';
import { nightly } from '../../src/runtime/testing/nightly.ts';
import { type Count, ROWS, SERVERS } from './testing/servers.ts';

const CLIENTS = {
  node: [process.execPath, 'client.mjs'],
  python: ['.build/python/bin/python', 'client.py'],
  go: ['.build/client'],
  java: ['java', '-cp', '.build/classes:.build/jars/*', 'Client'],
} as const;
const ERRORS = { postgresql: '42703', mysql: '1054', redis: 'ERR' };

const canRun = needing(
  'PostgreSQL, MariaDB, Redis and test/drivers/install',
  existsSync(join(import.meta.dirname, 'node_modules')) &&
    ['postgres', 'mariadbd', 'redis-server'].every((program) => findProgram(program, widened(process.env['PATH'] ?? ''), '.')),
  'the count of calls from real drivers',
);

let folder: string;
let system: RunningSystem;
let linkTo: (server: string) => string;

beforeAll(async () => {
  folder = makeTemporaryFolder('drivers');
  // The clients use the links of this member.
  const api: Service = { command: ['sleep', '3600'], ready: 'started', setup: ({ address }) => void (linkTo = address) };
  const servers = Object.fromEntries(Object.entries(SERVERS).map(([name, { service }]) => [name, service]));
  system = await launchSystem({
    system: processesSchema.parse(processes({ ...servers, api })),
    systemId: 'drivers',
    folder,
    dataFolder: folder,
    logFolder: join(folder, 'logs'),
    clock: systemClock,
    random: new Random(freshSeed()),
    links: { seed: 1 },
    observesCalls: true,
  });
});

afterAll(async () => {
  await system?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Adds the counts up by a statement's word `case_*`, or else by its first word, because each side has its own normal form. */
function addUp(counts: readonly Count[]): Record<string, number> {
  const sums: Record<string, number> = {};
  for (const [text, calls] of counts) {
    const key = (/\bcase_\w+/.exec(text) ?? /\w+/.exec(text))?.[0].toLowerCase() ?? '';
    if (calls > 0) sums[key] = (sums[key] ?? 0) + calls;
  }
  return sums;
}

test
  .runIf(canRun)
  .each([
    ['pg', 'node', 'postgresql'],
    ['mysql2', 'node', 'mysql'],
    ['ioredis-resp2', 'node', 'redis'],
    ['ioredis-resp3', 'node', 'redis'],
    ...nightly<readonly [string, keyof typeof CLIENTS, keyof typeof SERVERS]>(
      ['psycopg', 'python', 'postgresql'],
      ['asyncpg', 'python', 'postgresql'],
      ['pymysql', 'python', 'mysql'],
      ['redis-py', 'python', 'redis'],
      ['pgx', 'go', 'postgresql'],
      ['go-mysql', 'go', 'mysql'],
      ['go-redis', 'go', 'redis'],
      ['pgjdbc', 'java', 'postgresql'],
      ['connector-j', 'java', 'mysql'],
      ['mariadb-java', 'java', 'mysql'],
      ['jedis', 'java', 'redis'],
    ),
  ] as const)('a link counts the calls of %s (%s) as %s does', async (driver, language, protocol) => {
  const server = SERVERS[protocol];
  const direct = system.members.find(({ id }) => id === protocol)?.directEndpoint;
  const [port = '', linkPort = ''] = [direct, linkTo(protocol)].map((address) => address?.split(':')[1]);
  const [program, ...args] = CLIENTS[language];
  const source = known(system.calls, 'the links read calls');
  await source.take();
  server.reset(port);
  await promisify(execFile)(program, [...args, driver, linkPort], { cwd: import.meta.dirname });
  const report = await source.take();

  expect(report.edges.flatMap(({ unread }) => unread)).toEqual([]);
  expect(addUp(report.totals.map((each) => [each.name, server.counted(each)]))).toEqual(addUp(server.readCounts(port)));
  const work = report.calls.filter(({ role }) => role === undefined);
  const named = (pattern: RegExp) => work.filter(({ name }) => pattern.test(name));
  expect(named(/^(SELECT id AS case_one FROM items WHERE id = \?|GET one:\?)$/)).toHaveLength(20);
  expect(named(/case_all|^LRANGE/)).toMatchObject([{ from: 'api', to: protocol, protocol, rows: ROWS }]);
  expect(named(/case_write|^SET/)[0]?.transaction).toBeGreaterThan(0);
  expect(work.flatMap(({ error }) => error ?? [])).toEqual([ERRORS[protocol]]);
  expect(JSON.stringify(report)).not.toContain('secret');
});
