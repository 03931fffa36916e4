// What the two scenarios of the shop share: the database, the load, and the choice of a cause.

import type { Scenario, Service } from '@windtunnel/harness/scenario';

export function chosenCause(causes: readonly string[]): string {
  const cause = process.env.CAUSE ?? 'healthy';
  if (!causes.includes(cause)) throw new Error(`CAUSE must be one of ${causes.join(', ')}, got '${cause}'`);
  return cause;
}

export const postgres: Service = {
  user: 'postgres',
  prepare: ({ data }) => ['initdb', '--auth=trust', '--username=postgres', '--no-sync', `${data}/db`],
  command: ({ data, port }) => ['postgres', `-D${data}/db`, `-p${port}`, `-k${data}`, '--fsync=off'],
  ready: { output: 'ready to accept connections' },
  stop: { signal: 'SIGINT' },
};

export function customers(cause: string): Scenario['loads'][string] {
  let order = 0;
  const workload = { kind: 'http', url: '/orders/1', request: () => ({ path: `/orders/${1 + (order++ % 100)}` }) } as const;
  // Customers who wait for their answers cannot bury a service that has no CPU time left.
  if (cause === 'cpu') return { executor: 'constant-vus', vus: 3, duration: '6s', gracefulStop: '20s', workload };
  const rate = cause === 'n-plus-one' ? 5 : 20;
  return { executor: 'constant-arrival-rate', rate, duration: '6s', gracefulStop: '20s', preAllocatedVUs: 120, workload };
}
