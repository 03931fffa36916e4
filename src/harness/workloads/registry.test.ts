import { expect, test } from 'vitest';
import { integer } from '../options/options.ts';
import { validateScenario } from '../scenario/validate.ts';
import { defineWorkload } from './checked/checked-workload.ts';
import { workloadKinds } from './registry.ts';

const lock = (kind: string) =>
  defineWorkload({
    kind,
    summary: 'takes a lock',
    options: { holders: integer(1, 9).default(2) },
    operations: { acquire: { usage: 'acquire()', call: (client: { acquire(): Promise<unknown> }) => client.acquire() } },
    plan: () => ({ next: () => ({ operation: 'acquire' }) }),
  });

const workloadOf = (workload: object) => {
  const load = { executor: 'constant-vus', vus: 1, duration: '10s', workload };
  return validateScenario({ name: 'locks', description: 'Locks.', loads: { load } }, 'locks').loads['load']?.workload;
};

test('every kind says what it does in one line', () => {
  const kinds = workloadKinds.all().map(({ kind }) => kind);
  expect(new Set(kinds).size).toBe(kinds.length);
  for (const { kind, summary } of workloadKinds.all()) expect(summary, kind).toMatch(/^[A-Za-z][^\n]{20,160}[^.\n]$/);
});

test('one that a module exports works like one of ours', () => {
  const own = lock('door-lock');
  const client = () => ({ acquire: async () => {} });
  expect(() => workloadOf({ kind: 'door-lock', client })).toThrow(/kind must be .*'counter'.*, not 'door-lock'/);
  workloadKinds.register({ own, somethingElse: { kind: 5 }, text: 'a' }, 'locks.ts');
  workloadKinds.register({ own }, 'locks.ts');
  expect(workloadOf({ kind: 'door-lock', client })).toEqual({ kind: 'door-lock', holders: 2, hasClient: true });
  expect(() => workloadOf({ kind: 'door-lock', client, holders: 10 })).toThrow(
    /holders must be a whole number from 1 to 9, not 10/,
  );
  expect(() => workloadOf({ kind: 'door-lock', client, holder: 1 })).toThrow(/has no option 'holder'; did you mean 'holders'/);
  expect(() => workloadOf({ kind: 'door-lock' })).toThrow(/client is missing: .* with acquire\(\); there is none for this kind/);
});
