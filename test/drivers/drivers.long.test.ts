// Compares what links read with the counts of the databases themselves. `install` beside this file installs the drivers.
// Every client reads one row 20 times, makes one mistake, writes in a transaction, and reads all rows. Its values are 'secret'.
// As a shell, it runs each line of its input with 1 for `?`, and prints 'ok' or the error. That tests the faults on statements.

import { execFile, spawn } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openLab, until } from '../../src/harness/links/testing/lab.ts';
import type { LinkRule } from '../../src/harness/links/rule.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import { launchSystem } from '../../src/harness/systems/kinds/processes/launch.ts';
import { processes, processesSchema, type Service } from '../../src/harness/systems/kinds/processes/options.ts';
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
    callReading: { includesLoad: false, keepsCalls: true },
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

const DRIVERS = [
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
] as const;

/** Returns the server's own port, and that of the link to it. */
function findPorts(protocol: string): string[] {
  const direct = system.members.find(({ id }) => id === protocol)?.directEndpoint;
  return [direct, linkTo(protocol)].map((address) => address?.split(':')[1] ?? '');
}

test.runIf(canRun).each(DRIVERS)('a link counts the calls of %s (%s) as %s does', async (driver, language, protocol) => {
  const server = SERVERS[protocol];
  const [port = '', linkPort = ''] = findPorts(protocol);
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
  if (protocol !== 'redis') expect(named(/case_write/)[0]?.affectedRows).toBeOneOf(protocol === 'mysql' ? [0, 1] : [1]);
  for (const { rows } of named(/case_cursor|^XREAD/)) expect(rows).toBeOneOf([100, 120]);
  expect(new Set(named(/^EVAL/).map(({ name }) => name)).size).toBeLessThan(2);
  expect(work.flatMap(({ error }) => error ?? [])).toEqual([ERRORS[protocol]]);
  expect(JSON.stringify(report)).not.toContain('secret');
});

test.runIf(canRun).each(DRIVERS.filter(([, , protocol]) => protocol !== 'redis'))(
  'a link reads the plans of %s (%s), which notices nothing',
  async (driver, language, protocol) => {
    const [program, ...args] = CLIENTS[language];
    const port = Number(findPorts(protocol)[0]);
    const observe = async (plans?: 'all') => {
      const { table, address } = await openLab(port);
      table.takeReport({ plans });
      await promisify(execFile)(program, [...args, driver, address.split(':')[1]], { cwd: import.meta.dirname });
      await until(() => expect(table.counters()[0]?.connectionsOpen).toBe(0));
      const report = table.takeReport();
      return { ...report, counts: report.totals.map(({ name, calls, errors, rows }) => ({ name, calls, errors, rows })) };
    };
    const { plans, counts } = await observe('all');
    expect(counts.filter(({ name }) => /case_/.test(name))).toEqual(
      (await observe()).counts.filter(({ name }) => /case_/.test(name)),
    );
    const findReads = (word: string) => plans.findLast(({ name }) => name.includes(word))?.reading.plan?.reads;
    expect(findReads('case_one')).toMatchObject([{ table: 'items', isWhole: protocol === 'postgresql' }]);
    expect(findReads('case_all')).toMatchObject([{ table: 'items', isWhole: true }]);
    expect(JSON.stringify(plans)).not.toContain('secret');
  },
);

const READ_ONLY: LinkRule = { statements: [{ action: 'read-only' }] };
const LOSE: LinkRule = { requests: [{ effects: [{ action: 'lose', mode: 'reset' }], share: 1, turnMs: 1 }] };
const lock = (durationMs: number): LinkRule => ({ statements: [{ action: 'lock', table: 'payments', durationMs }] });
const TIMEOUTS = {
  postgresql: ['SET lock_timeout = 50', 'SET statement_timeout = 300'],
  mysql: ['SET lock_wait_timeout = 1', 'SET max_statement_time = 0.3'],
};
const CANCELLATIONS = {
  postgresql: "SELECT 'SELECT pg_cancel_backend(' || pid || ')' FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
  mysql: "SELECT concat('KILL QUERY ', id) FROM information_schema.processlist WHERE state = 'User sleep'",
};

function openShell(driver: string, language: keyof typeof CLIENTS, protocol: keyof typeof SERVERS) {
  const [port = '', linkPort = ''] = findPorts(protocol);
  const [program, ...args] = CLIENTS[language];
  const child = spawn(program, [...args, driver, linkPort, 'shell'], { cwd: import.meta.dirname });
  onTestFinished(() => void child.kill());
  const output = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    ask: (text: string) => SERVERS[protocol].ask(port, text).join(),
    run: async (...lines: string[]): Promise<string> => {
      const results: unknown[] = [];
      child.stdin.write(`${lines.join('\n')}\n`);
      while (results.length < lines.length) results.push((await output.next()).value);
      return results.join();
    },
    during: async <Result>(rule: LinkRule, work: () => Promise<Result>): Promise<Result> => {
      const applied = await known(system.network, 'it has links').apply([{ from: 'api', to: protocol, rule }]);
      try {
        return await work();
      } finally {
        await applied.lift();
      }
    },
  };
}

test.runIf(canRun).each(DRIVERS.filter((each) => each[2] !== 'redis'))(
  'faults act on the statements of %s (%s) to %s',
  async (driver, language, protocol) => {
    const { ask, run, during } = openShell(driver, language, protocol);
    const [read, write] = ['SELECT id FROM payments WHERE id = ?', 'INSERT INTO payments VALUES (?)'];
    const countRows = () => Number(ask('SELECT count(*) FROM payments'));
    ask('DROP TABLE IF EXISTS payments');
    ask('CREATE TABLE payments (id int)');
    expect(await run(write)).toBe('ok');

    expect(await during(lock(300), () => run(write, read))).toBe('ok,ok');
    expect(await during(lock(300), () => run('INSERT INTO payments VALUES (2)'))).toBe('ok');
    expect(countRows()).toBe(3);
    await during(lock(600_000), async () => {
      const server = protocol as keyof typeof TIMEOUTS;
      expect(await run('SELECT id FROM items WHERE id = ?')).toBe('ok');
      const cancelled = run(write);
      await until(() => expect(ask(CANCELLATIONS[server])).not.toBe(''));
      ask(ask(CANCELLATIONS[server]));
      expect(await cancelled).toMatch(/user request|interrupted|Lock wait timeout/);
      for (const setting of TIMEOUTS[server])
        expect(await run(setting, write, setting.replace(/= .*/, '= DEFAULT'))).toMatch(/^ok,.*(timeout|time exceeded).*,ok$/);
    });
    expect(await during(READ_ONLY, () => run(read, write, 'BEGIN', 'DELETE FROM payments', 'ROLLBACK', read))).toMatch(
      /^ok,.*read-only.*,ok,.*read-only.*,ok,ok$/,
    );
    expect(countRows()).toBe(3);

    expect(await during(LOSE, () => run(read, 'BEGIN', write, 'ROLLBACK', 'BEGIN', write, 'COMMIT'))).toMatch(/^(ok,){6}(?!ok)/);
    expect(countRows()).toBe(4);
    const { statements = [] } = await known(system.requests, 'the links read calls').calls();
    expect(
      statements
        .filter(({ digest }) => digest !== undefined)
        .slice(-2)
        .map(({ fault, isCumulative }) => [fault, isCumulative]),
    ).toEqual([
      [undefined, undefined],
      ['lost', true],
    ]);
    expect(JSON.stringify(statements)).not.toContain('secret');
  },
);

test.runIf(canRun).each(DRIVERS.filter((each) => each[2] === 'redis'))(
  'faults act on the commands of %s (%s) to %s',
  async (driver, language, protocol) => {
    const { ask, run, during } = openShell(driver, language, protocol);
    const countApplied = async () =>
      (await system.requests?.calls())?.statements?.filter(({ isCumulative }) => isCumulative).length ?? 0;
    const earlier = await countApplied();
    ask('DEL paid');
    expect(await run('INCR paid')).toBe('ok');
    // go-redis reconnects after this error, and repeats the command.
    const reconnects = driver === 'go-redis';
    expect(await during(READ_ONLY, () => run('INCR paid', 'GET paid'))).toMatch(
      reconnects ? /^ok,ok$/ : /read only replica.*,ok$/,
    );
    const before = Number(ask('GET paid'));
    expect(before).toBe(reconnects ? 2 : 1);

    const { result } = await during(LOSE, async () => {
      const pending = run('INCR paid');
      await until(async () => expect(await countApplied()).toBeGreaterThan(earlier + before));
      return { result: pending };
    });
    // A driver that reports a success has repeated the command.
    const least = before + ((await result) === 'ok' ? 2 : 1);
    expect(Number(ask('GET paid'))).toBeGreaterThanOrEqual(least);
    expect((await countApplied()) - earlier).toBe(Number(ask('GET paid')));
  },
);
