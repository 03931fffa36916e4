// Runs the examples of transactions, locks, logs and queues, and compares the checkers' counts with
// the servers' own logs and files.

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, type TestContext } from 'vitest';
import { installed, start } from '../../src/cli/testing/windtunnel.ts';
import { checkFile } from '../../src/harness/check/check-file.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import type { CheckResult, ScenarioResult } from '../../src/harness/result/schema.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';

const EXAMPLES = installed().examples;
const results = mkdtempSync(join(tmpdir(), 'windtunnel-promises-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

function missingFor(program: string): string | undefined {
  if (findProgram(program, widened(process.env['PATH']), EXAMPLES) === undefined) return `there is no ${program} on this machine`;
  return existsSync(join(EXAMPLES, 'node_modules')) ? undefined : 'its packages are missing: npm ci --prefix examples';
}

async function run(file: string, program: string, env: Record<string, string>, { skip, onTestFinished }: TestContext) {
  const missing = missingFor(program);
  skip(missing !== undefined, missing);
  const folder = mkdtempSync(join(results, 'run-'));
  const command = start(['run', join(EXAMPLES, file), '--results', folder, '--seed', '1', '--traces', 'off'], { env });
  onTestFinished(() => void command.child.kill());
  const { code } = await command.ended;
  const output = command.out() + command.err();
  const written = join(folder, readdirSync(folder)[0] ?? output);
  const result = (await readRun(written)).scenarios[0] as ScenarioResult;
  expect(result.traces).toBeUndefined();
  const path = (name: string) => join(written, result.name, name);
  const check = (checker: string) => result.checks.find((each) => each.checker === checker) as CheckResult;
  const logged = (log: string, pattern: RegExp) => readFileSync(path(log), 'utf8').match(pattern) ?? [];
  return { outcome: [code, result.verdicts.correct], output, path, check, logged };
}

const LEVELS = [
  { level: 'read committed', keeps: 'read-committed', breaks: 'snapshot-isolation', anomaly: 'G-single', tags: ['nightly'] },
  { level: 'repeatable read', keeps: 'snapshot-isolation', breaks: 'serializable', anomaly: 'G2', tags: [] },
  { level: 'serializable', keeps: 'serializable', breaks: undefined, tags: ['nightly'] },
] as const;

for (const row of LEVELS)
  test(
    `PostgreSQL at ${row.level} keeps ${row.keeps}, and no more than it promises`,
    { tags: [...row.tags] },
    async (context) => {
      const { outcome, output, path, check, logged } = await run(
        'postgres-isolation/isolation.scenario.ts',
        'postgres',
        { ISOLATION: row.level },
        context,
      );
      expect(outcome, output).toEqual([0, 'valid']);
      expect(check('list-append').promised).toBe(row.keeps);
      const { committed = 0, aborted = 0 } = check('acknowledged-writes').counts;
      expect(committed + aborted).toBe(2_000);
      expect(logged('postgres.log', /ERROR: +(could not serialize|deadlock detected)/g)).toHaveLength(aborted);
      if (row.breaks === undefined) return;
      expect(check('list-append').strongest).toBe(row.keeps);
      const stricter = await checkFile(path('history-transactions.jsonl'), { consistency: row.breaks });
      expect(stricter.results[0]).toMatchObject({ verdict: 'violated', reason: expect.stringContaining(row.anomaly) });
    },
  );

test('a lock in Redis has two holders when one stalls, and that one still writes', { tags: 'nightly' }, async (context) => {
  const { outcome, output, check } = await run('redis-lock/lease.scenario.ts', 'redis-server', {}, context);
  expect(outcome, output).toEqual([95, 'violated']);
  expect(check('lock')).toMatchObject({
    reason: expect.stringMatching(/^two holders at once: .*; a stale write/),
    strongest: 'leased',
  });
});

test('with fencing it has two holders too, but no stale write', async (context) => {
  const { outcome, output, check, logged } = await run(
    'redis-lock/lease.scenario.ts',
    'redis-server',
    { FENCING: 'on' },
    context,
  );
  expect(outcome, output).toEqual([0, 'valid']);
  const { counts, strongest } = check('lock');
  expect([strongest, counts['stale']]).toEqual(['fenced', 0]);
  expect(counts['overlaps']).toBeGreaterThan(0);
  expect(counts['fenced']).toBeGreaterThan(0);
  expect(logged('redis.log', /refused the token/g)).toHaveLength(counts['fenced'] ?? 0);
});

test(
  'JetStream keeps its log and its queue across a crash, and delivers some jobs again',
  { tags: 'nightly' },
  async (context) => {
    const { outcome, output, path, check, logged } = await run('nats-delivery/crash.scenario.ts', 'nats-server', {}, context);
    expect(outcome, output).toEqual([0, 'valid']);
    expect(check('log')).toMatchObject({ strongest: 'exactly-once', counts: { lost: 0, unread: 0 } });
    expect(check('queue')).toMatchObject({ strongest: 'at-least-once', counts: { missing: 0 } });
    expect(check('queue').counts['duplicated']).toBeGreaterThan(0);
    expect(await checkFile(path('history-queue.jsonl'), { consistency: 'exactly-once' })).toMatchObject({ verdict: 'violated' });
    // The server says how many records it found after the crash. The next append gets the next offset.
    const [, restored] = logged('nats.log', /Restored (\d+) messages for stream '\$G > events'/);
    const events = logged('history-log.jsonl', /"type":"(ok|fail|info)","f":"append","key":"0","value":\d+/g);
    const afterCrash = events.slice(events.findLastIndex((event) => !event.includes('"ok"')) + 1);
    expect(events).toContainEqual(expect.stringMatching(`"ok".*:${Number(restored) + 1}$`));
    expect(Math.min(...afterCrash.map((event) => Number(event.split(':').at(-1))))).toBeGreaterThan(Number(restored));
  },
);
