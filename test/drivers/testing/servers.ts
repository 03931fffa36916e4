// Real databases, and the calls that each of them has counted itself.

import { execFileSync } from 'node:child_process';
import { readFileSync, truncateSync } from 'node:fs';
import type { CallTotals } from '../../../src/harness/links/call-report.ts';
import type { Service } from '../../../src/harness/systems/kinds/processes/options.ts';

export const ROWS = 40_000;

export type Count = readonly [text: string, calls: number];

export interface CountingServer {
  readonly service: Service;
  /** Runs a statement or command, and returns its output. */
  ask(port: string, text: string): string[];
  reset(port: string): void;
  readCounts(port: string): Count[];
  /** Returns how many of these calls the server counts. */
  counted(totals: CallTotals): number;
}

const run = (program: string, ...args: string[]): string[] =>
  execFileSync(program, args, { encoding: 'utf8' }).split('\n').filter(Boolean);
const psql = (port: string | number, sql: string) => run('psql', '-XAt', '-h127.0.0.1', `-p${port}`, '-Upostgres', '-c', sql);
const mariadb = (port: string | number, sql: string) =>
  run('mariadb', '--no-defaults', '-N', '--delimiter=//', '-h127.0.0.1', `-P${port}`, '-uroot', '-e', sql);
const redisCli = (port: string | number, ...args: string[]) => run('redis-cli', '-p', String(port), ...args);

const postgresql: CountingServer = {
  service: {
    user: 'postgres',
    prepare: ({ data }) => ['initdb', '--auth=trust', '--username=postgres', '--no-sync', `${data}/db`],
    command: ({ data, port }) => [
      'postgres',
      `-D${data}/db`,
      `-p${port}`,
      `-k${data}`,
      '--fsync=off',
      '--shared_preload_libraries=pg_stat_statements',
    ],
    ready: { output: 'ready to accept connections' },
    readyWithin: '90s',
    stop: { signal: 'SIGQUIT' },
    setup: ({ port }) =>
      void psql(
        port,
        `CREATE EXTENSION pg_stat_statements; CREATE TABLE items AS SELECT generate_series(1, ${ROWS}) id, 'secret' note`,
      ),
  },
  ask: psql,
  reset: (port) => void psql(port, 'SELECT pg_stat_statements_reset()'),
  readCounts: (port) =>
    psql(
      port,
      "SELECT json_build_array(query, calls) FROM pg_stat_statements WHERE query !~ 'pg_stat_statements|^DEALLOCATE|^FETCH'",
    ).map((line) => JSON.parse(line) as Count),
  counted: ({ name, calls, errors }) => (/^(PREPARE|DEALLOCATE|\(empty|\(batch)/.test(name) ? 0 : calls - errors),
};

const mysql: CountingServer = {
  service: {
    command: ({ data, port }) => [
      'mariadbd',
      '--no-defaults',
      '--user=root',
      `--datadir=${data}`,
      `--socket=${data}/socket`,
      '--bind-address=127.0.0.1',
      `--port=${port}`,
      '--skip-grant-tables',
      '--max-allowed-packet=64M',
      '--innodb-log-file-size=8M',
      '--general-log',
      `--general-log-file=${data}/general.log`,
    ],
    ready: { output: 'ready for connections' },
    readyWithin: '90s',
    setup: ({ port }) =>
      void mariadb(
        port,
        `CREATE DATABASE shop// CREATE TABLE shop.items (id int PRIMARY KEY, note text) SELECT seq id, 'secret' note FROM shop.seq_1_to_${ROWS}`,
      ),
  },
  ask: (port, text) => mariadb(port, `USE shop// ${text}`),
  reset: (port) => truncateSync(findGeneralLog(port)),
  readCounts: (port) =>
    [
      ...readFileSync(findGeneralLog(port), 'latin1').matchAll(
        /\d (?:Query|Execute)\t(?!SELECT @@general_log)(?:\/\*.*?\*\/)?(.{1,200})/g,
      ),
    ].map(([, text = '']) => [text, 1]),
  counted: ({ name, calls }) => (/^(PREPARE|PING)/.test(name) ? 0 : calls),
};

function findGeneralLog(port: string): string {
  return mariadb(port, 'SELECT @@general_log_file').join('');
}

const redis: CountingServer = {
  service: {
    command: ({ port }) => ['redis-server', '--bind', '127.0.0.1', '--port', String(port), '--save', ''],
    setup: ({ port }) => void redisCli(port, 'EVAL', `for i = 1, ${ROWS} do redis.call('RPUSH', 'all:items', 'secret') end`, '0'),
  },
  ask: (port, text) => redisCli(port, ...text.split(' ')),
  reset: (port) => void redisCli(port, 'CONFIG', 'RESETSTAT'),
  readCounts: (port) =>
    [
      ...redisCli(port, 'INFO', 'commandstats')
        .join('\n')
        .matchAll(/cmdstat_(?!config)(\S+):calls=(\d+)/g),
    ].map(([, name = '', calls]) => [name.replace('evalsha', 'eval'), Number(calls)]),
  // Redis does not count the subcommands that only its later versions know.
  counted: ({ name, calls, errors }) => (name.startsWith('(batch)') ? 0 : name.startsWith('CLIENT') ? calls - errors : calls),
};

export const SERVERS = { postgresql, mysql, redis };
