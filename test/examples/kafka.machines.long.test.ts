// Runs the Kafka example at night, and compares both of its outcomes with the brokers' own logs.
// @module-tag nightly

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test, type TestContext } from 'vitest';
import { installed, start } from '../../src/cli/testing/windtunnel.ts';
import { readOperations } from '../../src/harness/check/own-checks.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import type { ScenarioResult } from '../../src/harness/result/schema.ts';
import { BRIDGE_AND_VETH } from '../../src/harness/systems/network/private-network.ts';

const EXAMPLE = join(installed().examples, 'kafka');

async function missing(): Promise<string | undefined> {
  if (!existsSync(join(EXAMPLE, 'target'))) return 'its jars are missing: mvn -f examples/kafka dependency:copy-dependencies';
  if (!existsSync(join(EXAMPLE, '../node_modules'))) return 'its packages are missing: npm ci --prefix examples';
  return BRIDGE_AND_VETH.probe();
}

async function run(acks: string, { skip, onTestFinished }: TestContext) {
  const why = await missing();
  if (why !== undefined) process.stderr.write(`\n!!! SKIPPED: examples/kafka was NOT run: ${why}\n\n`);
  skip(why !== undefined);
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-kafka-'));
  const command = start(['run', join(EXAMPLE, 'acks.scenario.ts'), '--results', folder], { env: { ACKS: acks } });
  onTestFinished(async () => {
    command.child.kill();
    await command.ended;
    rmSync(folder, { recursive: true, force: true });
  });
  const { code } = await command.ended;
  const output = command.out() + command.err();
  const written = join(folder, readdirSync(folder)[0] ?? output);
  const result = (await readRun(written)).scenarios[0] as ScenarioResult;
  expect(
    result.faults.map(({ proof }) => proof.proven),
    output,
  ).toEqual([true]);
  const logOf = (member = '') => readFileSync(join(written, result.name, `${member}.log`), 'utf8');
  const logs = result.nodes.map(logOf).join('');
  expect(logs).toContain('Stabilized group');
  // The first leader after the cut says at which offset it began.
  const takeover = /Leader events-0 .* starts at leader epoch 1 from offset (\d+)/.exec(logs)?.[1];
  expect(takeover, output).toBeDefined();
  const operations = await readOperations(join(written, result.name, 'history-log.jsonl'), 'log');
  const final = operations.findLast(({ isFinal }) => isFinal)?.output as [offset: number, value: number][];
  const acknowledged = operations.filter(({ f, outcome }) => f === 'append' && outcome === 'ok');
  const gone = acknowledged.filter(({ input }) => !final.some(([, value]) => value === input));
  const [check] = result.checks;
  return { code, output, check, takeover: Number(takeover), oldLog: logOf(result.faults[0]?.nodes[0]), acknowledged, gone };
}

describe('a Kafka leader that is cut off', { timeout: 600_000 }, () => {
  test('loses with acks=1 exactly the records that it truncates', async (context) => {
    const { code, output, check, takeover, oldLog, gone } = await run('1', context);
    expect(code, output).toBe(95);
    expect(check).toMatchObject({ symptoms: ['lost'], counts: { lost: gone.length } });
    expect(oldLog).toMatch(new RegExp(`partition=events-0.* Truncating to offset ${takeover}$`, 'm'));
    expect(Math.min(...gone.map(({ output: offset }) => offset as number))).toBe(takeover);
  });

  test('loses nothing with acks=all, because it acknowledges nothing that the others lack', async (context) => {
    const { output, check, takeover, acknowledged, gone } = await run('all', context);
    expect(check, output).toMatchObject({ verdict: 'valid', counts: { lost: 0, acknowledged: acknowledged.length } });
    expect(gone).toEqual([]);
    const offsets = acknowledged.map(({ output: offset }) => offset as number);
    expect([Math.min(...offsets) < takeover, Math.max(...offsets) >= takeover]).toEqual([true, true]);
  });
});
