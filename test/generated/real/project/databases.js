// Starts each database with a log of all statements, and reads that log and the stored ids.

import { mkdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const END_OF_LOG = "SELECT 'end of the log'";

export const DATABASES = {
  postgresql: {
    describe: ({ postgresTemplate, postgresFlags }) => ({
      user: 'postgres',
      prepare: ({ data }) => ['sh', '-c', 'cp -r "$0" "$1" && chmod 700 "$1"', postgresTemplate, `${data}/db`],
      command: ({ data, port }) => ['postgres', `-D${data}/db`, `-p${port}`, '--unix_socket_directories=', ...postgresFlags],
      stop: { signal: 'SIGQUIT' },
    }),
    async readLog(send) {
      // Another process writes the log, a little later.
      await send(END_OF_LOG);
      for (;;) {
        const log = await readServerFile(send, 'log/statements');
        if (log.includes(END_OF_LOG)) return findAll(log, /LOG: {2}(?:statement|execute \S+): (.*)/g);
        await sleep(20);
      }
    },
    readIds: (send, table) => readColumn(send, `SELECT * FROM "${table}"`),
  },

  mysql: {
    describe: () => ({
      prepare: ({ data }) => mkdirSync(`${data}/shop`),
      command: ({ data, port }) => [
        'mariadbd',
        '--no-defaults',
        '--user=root',
        `--datadir=${data}`,
        '--socket=socket',
        '--bind-address=127.0.0.1',
        `--port=${port}`,
        '--skip-grant-tables',
        '--skip-name-resolve',
        '--innodb-log-file-size=8M',
        '--innodb-flush-log-at-trx-commit=0',
        '--innodb-stats-persistent=0',
        '--debug-no-sync',
        '--general-log',
        `--general-log-file=${data}/statements`,
      ],
    }),
    async readLog(send) {
      const [file] = await readColumn(send, 'SELECT @@general_log_file');
      return findAll(readFileSync(file, 'utf8'), /\d Query\t(.*)/g);
    },
    readIds: (send, table) => readColumn(send, `SELECT * FROM \`${table}\``),
  },

  redis: {
    describe: () => describeRedis('--slowlog-log-slower-than', '0', '--slowlog-max-len', '1000000'),
    readLog: async (send) => (await send('SLOWLOG GET 1000000')).map((entry) => entry[3].join(' ')),
    readIds: async (send, key) => send((await send(`TYPE ${key}`)) === 'set' ? `SMEMBERS ${key}` : `LRANGE ${key} 0 -1`),
  },
};

export function describeRedis(...flags) {
  return { command: ({ port }) => ['redis-server', '--bind', '127.0.0.1', '--port', String(port), '--save', '', ...flags] };
}

/** Reads a file of PostgreSQL, which may run in a container. */
export async function readServerFile(send, path) {
  return (await readColumn(send, `SELECT pg_read_file('${path}')`))[0];
}

async function readColumn(send, query) {
  return (await send(query)).map((row) => Object.values(row)[0]);
}

function findAll(text, pattern) {
  return [...text.matchAll(pattern)].map((match) => match[1]);
}
