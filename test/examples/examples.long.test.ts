// Runs the examples on real servers. Known errors must be found, and correct settings must pass.

import { existsSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { installed, start } from '../../src/cli/testing/windtunnel.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import type { ScenarioResult } from '../../src/harness/result/schema.ts';

const EXAMPLES = installed().examples;

interface Example {
  readonly title: string;
  readonly scenario: string;
  readonly server: 'postgres' | 'redis-server' | 'etcd';
  readonly environment?: Record<string, string>;
  /** Model of the check that must fail. Undefined if all must pass. */
  readonly violated?: string;
  readonly tags?: 'nightly';
}

const CASES: readonly Example[] = [
  {
    title: 'PostgreSQL with synchronous_commit=off loses acknowledged writes',
    scenario: 'postgres/durability',
    server: 'postgres',
    violated: 'acknowledged-writes',
  },
  {
    title: 'PostgreSQL with synchronous_commit=on keeps them',
    scenario: 'postgres/durability',
    server: 'postgres',
    environment: { SYNCHRONOUS_COMMIT: 'on' },
    tags: 'nightly',
  },
  {
    title: 'a promoted replica of Redis lacks acknowledged writes',
    scenario: 'redis/failover',
    server: 'redis-server',
    violated: 'acknowledged-writes',
    tags: 'nightly',
  },
  {
    title: 'an API that reads, adds and writes loses updates',
    scenario: 'fastify/lost-update',
    server: 'postgres',
    violated: 'linearizability',
    tags: 'nightly',
  },
  {
    title: 'its corrected twin does not',
    scenario: 'fastify/lost-update',
    server: 'postgres',
    environment: { UPDATE: 'atomic' },
    tags: 'nightly',
  },
  ...Object.entries({
    'charge-twice': 'nobody is charged twice',
    oversell: 'we never sell more than we have',
    'forget-shipment': 'every order is shipped',
    none: undefined,
  }).map(([bug, rule]): Example => ({
    title: rule === undefined ? 'the sound shop keeps its rules' : `the bug ${bug} breaks the rule '${rule}'`,
    scenario: 'shop-rules/rules',
    server: 'postgres',
    environment: { BUG: bug },
    ...(rule !== undefined && { violated: rule }),
    tags: 'nightly',
  })),
  { title: 'etcd is linearizable', scenario: 'etcd/linearizable', server: 'etcd', tags: 'nightly' },
];

const results = mkdtempSync(join(tmpdir(), 'windtunnel-examples-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

test('each has a test, and is short', () => {
  const read = (path: string) => readFileSync(path, 'utf8');
  // Those that need namespaces have their tests in other files.
  const others = globSync(join(import.meta.dirname, '*.test.ts'))
    .filter((file) => file !== import.meta.filename)
    .map(read)
    .join();
  for (const file of globSync('*/*.scenario.ts', { cwd: EXAMPLES })) {
    const isHere = CASES.some(({ scenario }) => `${scenario}.scenario.ts` === file);
    expect(isHere || others.includes(`'${dirname(file)}`), `${file} has a test`).toBe(true);
    expect(read(join(EXAMPLES, file)).split('\n').length, file).toBeLessThanOrEqual(isHere ? 61 : 81);
  }
});

for (const { title, scenario, server, environment = {}, violated, tags = [] } of CASES)
  test(`${scenario}: ${title}`, { tags }, async ({ skip }) => {
    const missing = missingFor(server);
    skip(missing !== undefined, missing);
    const folder = mkdtempSync(join(results, 'run-'));
    const command = start(['run', join(EXAMPLES, `${scenario}.scenario.ts`), '--results', folder], { env: environment });
    const { code } = await command.ended;
    expect(code, command.out() + command.err()).toBe(violated === undefined ? 0 : 95);
    const { scenarios } = await readRun(join(folder, readdirSync(folder)[0] ?? 'nothing was written'));
    const { verdicts, checks, faults } = scenarios[0] as ScenarioResult;
    expect(verdicts.correct).toBe(violated === undefined ? 'valid' : 'violated');
    if (violated !== undefined)
      expect(checks).toContainEqual(expect.objectContaining({ checker: violated, verdict: 'violated' }));
    expect(
      faults.filter(({ proof }) => !proof.proven),
      command.out(),
    ).toEqual([]);
  });

function missingFor(server: string): string | undefined {
  if (findProgram(server, widened(process.env['PATH']), EXAMPLES) === undefined) return `there is no ${server} on this machine`;
  return existsSync(join(EXAMPLES, 'node_modules')) ? undefined : 'its packages are missing: npm ci --prefix examples';
}
