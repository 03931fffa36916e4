import { inspect } from 'node:util';
import { deferred } from '../../../runtime/deferred.ts';
import { WHOLE_SNAPSHOTS } from '../../history/promises.ts';
import { integer, notNegative, oneOf, options } from '../../options/options.ts';
import { defineWorkload, numberFrom } from './checked-workload.ts';
import { ordered } from './databases.ts';
import { finalReadOptions, promised } from './promise-options.ts';

export interface BankClient {
  /** Moves the amount in one transaction. Resolves with false if `from` has less than the amount. */
  transfer(from: string, to: string, amount: number): Promise<unknown>;
  /** Resolves with all balances at one moment, as { a: 100, b: 95 } or a Map. */
  readAll(): Promise<Readonly<Record<string, unknown>> | ReadonlyMap<string, unknown>>;
  /** Creates an account unless it exists. Called for each account before the load. Default: all accounts exist already. */
  open?(account: string, balance: number): Promise<unknown>;
}

export const bank = defineWorkload({
  kind: 'bank',
  summary: 'transfers money between accounts in transactions, reads all balances, and checks that their total never changes',
  options: deferred(() => ({
    /** Number of accounts, 2 to 1,000. Default 10. */
    accounts: integer(2, 1_000).default(10),
    /** Starting balance of each account, an integer >= 0. Default 100. */
    initialBalance: integer(0, 1_000_000_000).default(100),
    /** Largest amount of one transfer, an integer >= 1. Default 5. */
    maxTransfer: integer(1, 1_000_000_000).default(5),
    /**
     * Relative weights. Default { transfer: 4, read: 1 }.
     * @remarks Each is >= 0, and not all are 0.
     */
    mix: options({ transfer: notNegative().default(0), read: notNegative().default(0) }).default({ transfer: 4, read: 1 }),
    /**
     * Consistency model that the system promises. Default 'strict-serializable'.
     * @remarks Weaker models do not preserve the total; check those models with the `transactions` workload.
     */
    consistency: oneOf('strict-serializable', 'linearizable', ...WHOLE_SNAPSHOTS).optional(),
    ...finalReadOptions,
  })),
  operations: {
    transfer: {
      usage: 'transfer(from, to, amount)',
      call: (client: BankClient, { nameOf, value: { from, to, amount } }) => client.transfer(nameOf(from), nameOf(to), amount),
      refusal: 'insufficient-funds',
    },
    'read-all': { usage: 'readAll()', isRead: true, call: (client) => client.readAll(), found: balancesFrom },
  },
  preparations: {
    open: async (client, { accounts, initialBalance }, nameOf) => {
      for (let account = 0; account < accounts; account++) await client.open?.(nameOf(account), initialBalance);
    },
  },
  sharedOptions: ['accounts', 'initialBalance', 'consistency'],
  operationNames: ({ mix }) => [...(mix.transfer > 0 ? ['transfer'] : []), ...(mix.read > 0 ? ['read-all'] : [])],
  sql: {
    tables(table, { accounts, initialBalance }) {
      const rows = Array.from({ length: accounts }, (_, id) => `(${id}, ${initialBalance})`).join(', ');
      return [
        `create table if not exists ${table('accounts')} (id integer primary key, balance integer not null check (balance >= 0))`,
        `insert into ${table('accounts')} (id, balance) values ${rows} on conflict (id) do nothing`,
      ];
    },
    client: ({ table, execute }) => ({
      transfer: (from, to, amount) =>
        execute(
          `update ${table('accounts')} set balance = balance - ${amount} where id = ${from}; update ${table('accounts')} set balance = balance + ${amount} where id = ${to}`,
        ).catch((error: unknown) => {
          // A violated table constraint rolls back the whole transfer, so report it as refused.
          if ((error as { readonly code?: unknown }).code === 'constraint') return false;
          throw error;
        }),
      readAll: async () =>
        Object.fromEntries((await execute(`select id, balance from ${table('accounts')}`)).rows) as Record<string, unknown>,
    }),
  },
  etcd: ({ list, change }) => ({
    open: (account, balance) =>
      change([`accounts/${ordered(account)}`], ([there]) => (there === undefined ? [String(balance)] : undefined)),
    transfer: (from, to, amount) =>
      change([`accounts/${ordered(from)}`, `accounts/${ordered(to)}`], ([source, destination]) =>
        Number(source) < amount ? undefined : [String(Number(source) - amount), String(Number(destination) + amount)],
      ),
    readAll: async () => Object.fromEntries((await list('accounts/')).entries()),
  }),
  history: (workload) => ({
    model: 'bank',
    initial: { accounts: workload.accounts, balance: workload.initialBalance },
    ...promised(workload),
  }),
  plan: ({ accounts, maxTransfer, mix }, { random }) => ({
    next() {
      if (random.float() * (mix.transfer + mix.read) >= mix.transfer) return { operation: 'read-all' };
      const from = random.integer(0, accounts - 1);
      const to = (from + random.integer(1, accounts - 1)) % accounts;
      return { operation: 'transfer', value: { from, to, amount: random.integer(1, maxTransfer) } };
    },
    finalReads: () => [{ operation: 'read-all' }],
  }),
});

/** Returns the balances in the order of the accounts' numbers. */
function balancesFrom(answer: unknown, nameOf: (account: number) => string): unknown[] {
  const balances: unknown = answer instanceof Map ? Object.fromEntries(answer) : answer;
  if (typeof balances !== 'object' || balances === null || Array.isArray(balances))
    throw new TypeError(`readAll must resolve with the balances by account, such as { a: 100, b: 95 }, not ${inspect(answer)}`);
  const byName = new Map<string, unknown>(Object.entries(balances));
  return Array.from({ length: byName.size }, (_, account) => {
    const name = nameOf(account);
    if (byName.has(name)) return numberFrom(byName.get(name));
    throw new TypeError(`readAll must resolve with the balance of every account, but '${name}' is not in ${inspect(answer)}`);
  });
}
