// Compares the writes that links count as committed with the rows that a real PostgreSQL has afterwards. CALLS_SEED draws other
// scripts.

import { rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pg } from '../../src/harness/links/protocols/testing/messages.ts';
import { CallTally } from '../../src/harness/links/recorder/tap/call-tally.ts';
import { ConnectionCalls } from '../../src/harness/links/recorder/tap/connection-calls.ts';
import { unpackReport } from '../../src/harness/links/recorder/tap/packed-report.ts';
import { Ledger } from '../../src/harness/observe/ledger/ledger.ts';
import { ServiceRoles } from '../../src/harness/observe/ledger/service-roles.ts';
import { launchSystem } from '../../src/harness/systems/kinds/processes/launch.ts';
import { processes, processesSchema, type Service } from '../../src/harness/systems/kinds/processes/options.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import type { RunningSystem } from '../../src/harness/systems/running-system.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../src/runtime/random.ts';
import { sum } from '../../src/runtime/sum.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { needing } from '../../src/runtime/testing/loud-skips.ts';
import { SERVERS } from './testing/servers.ts';

const SEED = Number(process.env['CALLS_SEED'] ?? 1);
const ROUNDS = process.env['CALLS_SEED'] === undefined ? 200 : 3_000;
const canRun = needing(
  'PostgreSQL',
  findProgram('postgres', widened(process.env['PATH'] ?? ''), '.') !== undefined,
  'the count of committed writes',
);

const WORDS: Readonly<Record<string, string>> = {
  FAIL: 'SELECT 1 / 0',
  // A deferred foreign key fails only at the commit. The function hides this write from the link.
  DOOM: 'SELECT doom()',
  PREPARE: "PREPARE TRANSACTION 'secret'",
  'COMMIT PREPARED': "COMMIT PREPARED 'secret'",
  'ROLLBACK PREPARED': "ROLLBACK PREPARED 'secret'",
};
const SCHEMA = `
  CREATE TABLE t (n int);
  CREATE TABLE parts (id int PRIMARY KEY, parent int REFERENCES parts DEFERRABLE INITIALLY DEFERRED);
  CREATE SEQUENCE ids;
  CREATE FUNCTION doom() RETURNS void LANGUAGE sql AS $$ INSERT INTO parts VALUES (nextval('ids'), 0) $$`;

let folder: string;
let system: RunningSystem | undefined;
let port: number;

interface Session {
  /** Sends bytes, and resolves with the response once it ends with `last`. */
  send(bytes: string, last?: RegExp): Promise<string>;
  close(): Promise<void>;
}

async function openSession(tally: CallTally): Promise<Session> {
  const calls = new ConnectionCalls(tally, tally.open({ from: 'api', to: 'db' }, 0));
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  const chunks: AsyncIterator<Buffer> = socket[Symbol.asyncIterator]();
  const send: Session['send'] = async (bytes, last = /Z.{4}[ITE]$/s) => {
    calls.read('caller', Buffer.from(bytes, 'latin1'), 0);
    socket.write(bytes, 'latin1');
    let response = '';
    while (!last.test(response)) {
      const chunk = (await chunks.next()).value as Buffer;
      calls.read('member', chunk, 0);
      response += chunk.toString('latin1');
    }
    return response;
  };
  await send(pg.message('', '\0\x03\0\0user\0postgres\0\0'));
  const close = async (): Promise<void> => {
    calls.close(0);
    socket.end();
    while ((await chunks.next()).done !== true);
  };
  return { send, close };
}

/**
 * Plays round trips, which ' | ' separates. A simple query has ';' between its statements. A pipeline is in brackets, and has ','.
 * In braces, it has a Flush instead of its Sync. '2:' chooses a second connection. Write number N, from 0, inserts 2^N rows.
 */
async function play(script: string, observer: Session): Promise<{ stored: number; counted: number; unknown: number }> {
  const tally = new CallTally();
  const sessions = [await openSession(tally), await openSession(tally)] as const;
  let writes = 0;
  const toSql = (word: string): string =>
    word === 'W' ? `INSERT INTO t SELECT generate_series(1, ${2 ** writes++})` : (WORDS[word] ?? word);
  const toExecute = (word: string): string => pg.parse(toSql(word)) + pg.message('B', '\0'.repeat(8)) + pg.execute();
  for (const trip of script.split(' | ')) {
    const [, second, bracket, text = ''] = /^(2: )?([[{])?([^\]}]*)/.exec(trip) ?? [];
    const session = sessions[second === undefined ? 0 : 1];
    const words = text.split(/[,;] /).filter((word) => word !== '');
    if (bracket === undefined) await session.send(pg.query(words.map(toSql).join('; ')));
    else if (bracket === '[') await session.send(words.map(toExecute).join('') + pg.sync);
    else await session.send(words.map(toExecute).join('') + pg.message('H'), /INSERT 0 \d+/);
  }
  for (const session of sessions) await session.close();
  const stored = Number(/rows=(\d+)/.exec(await observer.send(pg.query("SELECT 'rows=' || count(*) FROM t")))?.[1]);
  await observer.send(pg.query(toSql('ROLLBACK PREPARED')));
  await observer.send(pg.query('DELETE FROM t'));
  const report = unpackReport({ ...tally.take(), nowMs: 0, busyShare: 0 }, 0);
  expect(JSON.stringify(report)).not.toContain('secret');
  const ledger = new Ledger(new ServiceRoles((member) => member), 0);
  ledger.addReport(report, 0);
  const accounts = ledger.accounts.filter(({ write }) => write !== undefined);
  return { stored, counted: sum(accounts, ({ rows }) => rows.total), unknown: sum(accounts, ({ unanswered }) => unanswered) };
}

describe.runIf(canRun)('the rows that are counted as committed', () => {
  let observer: Session;

  beforeAll(async () => {
    folder = makeTemporaryFolder('transactions');
    const db: Service = {
      ...SERVERS.postgresql.service,
      command: (own) => ['postgres', `-D${own.data}/db`, `-p${own.port}`, `-k${own.data}`, '-F', '--max_prepared_transactions=2'],
      setup: (own) => void (port = own.port),
    };
    system = await launchSystem({
      system: processesSchema.parse(processes({ db })),
      systemId: 'transactions',
      folder,
      dataFolder: folder,
      logFolder: join(folder, 'logs'),
      clock: systemClock,
      random: new Random(freshSeed()),
    });
    observer = await openSession(new CallTally());
    await observer.send(pg.query(SCHEMA));
  });

  afterAll(async () => {
    await observer?.close();
    await system?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  test.for<[script: string, rows: number]>([
    ['[W, W]', 3],
    ['[W, W, FAIL]', 0],
    ['[W, no sql]', 0],
    ['[W, DOOM, W]', 0],
    ['[W, W] | [W, FAIL] | [W]', 11],
    ['[W, COMMIT, W, FAIL]', 1],
    ['[W, ROLLBACK, W]', 2],
    ['[W, BEGIN, W] | ROLLBACK', 0],
    ['[W, BEGIN, W] | COMMIT', 3],
    ['[BEGIN, W, COMMIT, W, FAIL]', 1],
    ['{W} | []', 1],
    ['{W} | [FAIL]', 0],
    ['{W} | FAIL', 0],
    ['{DOOM, W} | []', 0],
    ['{W}', 0],
    ['W; W', 3],
    ['W; FAIL', 0],
    ['W; ROLLBACK', 0],
    ['W; COMMIT; FAIL', 1],
    ['BEGIN; W; ROLLBACK', 0],
    ['BEGIN; W; COMMIT', 1],
    ['BEGIN; W; DOOM; COMMIT', 0],
    ['BEGIN | W | ROLLBACK; W', 2],
    ['BEGIN | W | COMMIT; FAIL', 1],
    ['BEGIN | W | COMMIT; BEGIN; W | ROLLBACK', 1],
    ['BEGIN | W | FAIL | COMMIT; W', 2],
    ['BEGIN | W | PREPARE', 0],
    ['BEGIN | W | PREPARE | COMMIT PREPARED', 1],
    ['BEGIN | W | PREPARE | ROLLBACK PREPARED', 0],
    ['BEGIN | W | PREPARE | W | 2: COMMIT PREPARED', 3],
    ['BEGIN | W | PREPARE | W | 2: ROLLBACK PREPARED', 2],
    ["BEGIN | W | PREPARE | COMMIT PREPARED 'other'", 0],
    ['BEGIN | W | FAIL | PREPARE | COMMIT PREPARED', 0],
    ['BEGIN | W | PREPARE | BEGIN | W | PREPARE | COMMIT PREPARED', 1],
    ['BEGIN; W; PREPARE | COMMIT PREPARED', 1],
    ['[BEGIN, W, PREPARE] | [ROLLBACK PREPARED]', 0],
  ])('%s', async ([script, rows]) => {
    expect(await play(script, observer)).toEqual({ stored: rows, counted: rows, unknown: 0 });
  });

  test('one query whose writes have different fates is counted as unknown', async () => {
    expect(await play('W; COMMIT; W; FAIL', observer)).toEqual({ stored: 1, counted: 0, unknown: 1 });
  });

  test('random scripts count no row that is not stored, and miss one only if they say so', async () => {
    const random = new Random(SEED);
    const words = ['W', 'W', 'W', 'W', 'BEGIN', 'BEGIN', 'COMMIT', 'ROLLBACK', 'FAIL', 'DOOM', 'PREPARE'];
    const drawTrip = (): string => {
      const drawn = Array.from({ length: random.pick([1, 2, 3]) }, () => random.pick(words));
      return random.chance(0.5) ? drawn.join('; ') : `[${drawn.join(', ')}]`;
    };
    const wrong: string[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const trips = Array.from({ length: random.pick([1, 2, 3]) }, drawTrip);
      const script = [...trips, random.pick(['COMMIT', 'ROLLBACK']), `2: ${random.pick(['COMMIT', 'ROLLBACK'])} PREPARED`].join(
        ' | ',
      );
      const { stored, counted, unknown } = await play(script, observer);
      const isRight = unknown === 0 ? counted === stored : (counted & stored) === counted;
      if (!isRight) wrong.push(`${script}: ${stored} stored, ${counted} counted`);
    }
    expect(wrong).toEqual([]);
  });
});
