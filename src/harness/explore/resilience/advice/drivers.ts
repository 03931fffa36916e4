// The settings with which drivers follow a remedy. test/outages/remedies.long.test.ts proves each of them.

import { REMEDIES } from './remedies.ts';

export interface Driver {
  /** Links report the same name. */
  readonly name: string;
  readonly protocol: string;
  /** Matches the driver's errors and stack traces in a log. */
  readonly logged: RegExp;
  /** By the text of the remedy. */
  readonly settings: Readonly<Record<string, string>>;
}

export const DRIVERS: readonly Driver[] = [
  {
    name: 'pg',
    protocol: 'postgresql',
    logged: /node_modules\/pg(?:-pool|-protocol)?\/|Connection terminated unexpectedly/,
    settings: {
      [REMEDIES.timeouts]:
        'give the pool `connectionTimeoutMillis: 2000` and `query_timeout: 2000`, and release a failed client with `client.release(error)`',
      [REMEDIES.idleErrors]: "add `pool.on('error', ...)`, and `client.on('error', ...)` in `pool.on('connect', ...)`",
      [REMEDIES.readOnly]: 'release a failed client with `client.release(error)`, as `pool.query` does',
      [REMEDIES.lockTimeout]: 'give the pool `lock_timeout: 500`',
    },
  },
  {
    name: 'SQLAlchemy',
    protocol: 'postgresql',
    logged: /\bsqlalchemy[./]|sqlalche\.me/,
    settings: {
      [REMEDIES.timeouts]: 'give the engine `pool_timeout=2`',
      [REMEDIES.poolTest]: 'give the engine `pool_pre_ping=True`',
      [REMEDIES.readOnly]:
        "in the engine's event `handle_error`, set `context.is_disconnect = True` if the error says 'read-only'",
    },
  },
  {
    name: 'psycopg',
    protocol: 'postgresql',
    logged: /\bpsycopg2?[./]/,
    settings: {
      [REMEDIES.timeouts]:
        'connect with `connect_timeout=2, tcp_user_timeout=2000, keepalives_idle=1, keepalives_interval=1`, and test with --drop-packets, because psycopg has no setting against a frozen server',
      [REMEDIES.lockTimeout]: "connect with `options='-c lock_timeout=500'`",
    },
  },
  {
    name: 'go-sql-driver/mysql',
    protocol: 'mysql',
    logged: /\[mysql\] .*\.go:\d|\binvalid connection\b|\bError \d{4}(?: \(\w{5}\))?: /,
    settings: {
      [REMEDIES.timeouts]: 'add `timeout=2s&readTimeout=2s&writeTimeout=2s` to the DSN',
      [REMEDIES.readOnly]: 'add `rejectReadOnly=true` to the DSN',
      [REMEDIES.lockTimeout]: 'add `lock_wait_timeout=1` to the DSN',
    },
  },
  {
    name: 'ioredis',
    protocol: 'redis',
    logged: /\bioredis\b|\bmaxRetriesPerRequest\b/,
    settings: {
      [REMEDIES.timeouts]: 'set `commandTimeout: 2000` and `socketTimeout: 2000`',
      [REMEDIES.singleWrite]:
        'set `autoResendUnfulfilledCommands: false`, and `commandTimeout: 2000` so that such a command ends',
      [REMEDIES.readOnly]: "set `reconnectOnError: (error) => error.message.includes('READONLY')`",
    },
  },
];
