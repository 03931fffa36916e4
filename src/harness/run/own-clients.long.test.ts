// Runs scenarios against an unknown server, with clients as a user would write them. The right
// workloads must find each bug, and a correct server must pass.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { runScenario } from './run.ts';
import type { RunScenarioOptions } from './run-options.ts';
import type { RunStage } from './stage.ts';
import { loadScenarios } from '../scenario/discover.ts';
import { external } from '../scenario/scenario.ts';
import { withOverrides } from '../scenario/validate.ts';
import { type Bug, smallStore } from '../testing/small-store.ts';

const SCENARIO = join(import.meta.dirname, '../testing/small-store.scenario.ts');
const KINDS = ['registers', 'set', 'append', 'bank', 'queue', 'counter', 'unique-ids', 'ticket-office'];
const WITHOUT_READS = ['queue', 'unique-ids', 'ticket-office'];

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-run-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function run(bug?: Bug, more: Partial<RunScenarioOptions> = {}): Promise<ScenarioResult> {
  await using cleanup = new AsyncDisposableStack();
  const server = await smallStore(bug);
  cleanup.defer(() => server.close());
  const system = external({ httpEndpoints: [server.address] });
  const [scenario] = (await loadScenarios([SCENARIO], '.')).map((each) => withOverrides(each, { system }));
  return await runScenario(scenario as NonNullable<typeof scenario>, {
    folder: join(folder, bug ?? 'correct'),
    seed: 1,
    clock: systemClock,
    signal: new AbortController().signal,
    onStep: () => {},
    onProgress: () => {},
    ...more,
  });
}

function violatedIn({ checks }: ScenarioResult): string[] {
  const violated = checks.flatMap(({ verdict, workload }) => (verdict === 'violated' ? [workload ?? 'none'] : []));
  return [...new Set(violated)];
}

test('the load waits for `beforeLoad`, and does not begin if that rejects', async () => {
  const stages: RunStage[] = [];
  const beforeLoad = () => Promise.reject(new Error('the others have left'));
  const result = run(undefined, { folder: join(folder, 'unbegun'), beforeLoad, onStep: (_text, stage) => stages.push(stage) });
  await expect(result).rejects.toThrow('the others have left');
  expect(stages).toContain('starting');
  expect(stages).not.toContain('loading');
});

describe.concurrent('every checked workload, on a server that is', () => {
  test('correct', async () => {
    const result = await run();
    expect(result.checks.filter(({ verdict }) => verdict !== 'valid')).toEqual([]);
    expect(new Set(result.checks.map(({ workload }) => workload))).toEqual(new Set([...KINDS, undefined]));
    expect(result).toMatchObject({ verdicts: { correct: 'valid' }, failures: [], operationsLost: 0 });
    expect(result.checked).toMatchObject({ operations: 3_200, succeeded: 3_200 });
  });

  test('losing updates', async () => {
    const result = await run('lost-update');
    expect(violatedIn(result)).toEqual(KINDS);
    // The operations are named, with their values.
    const twice = result.checks.find(({ workload }) => workload === 'queue');
    expect(twice?.reason).toMatch(/\d+ came out \d+ times and went in 1 times.*; (the first )?\S+ after the start$/);
    const value = /\d+(?= came out \d+ times)/.exec(twice?.reason ?? '')?.[0];
    expect(twice?.explanation).toMatch(new RegExp(`enqueue ${value}\\n.*dequeue -> ${value}\\n.*dequeue -> ${value}`));
  });

  test('reading from a replica that is behind', async () => {
    const result = await run('stale-read');
    expect(violatedIn(result)).toEqual(KINDS.filter((kind) => !WITHOUT_READS.includes(kind)));
  });

  test('forgetting some of what it acknowledged', async () => {
    const result = await run('lost-write');
    expect(violatedIn(result)).toEqual(KINDS);
    expect(result.operationsLost).toBeGreaterThan(0);
    const lost = result.checks.find(({ checker }) => checker === 'acknowledged-writes');
    expect(lost?.symptoms).toEqual(['lost']);
    const [element] = /\d+(?=[,)])/.exec(lost?.reason ?? '') ?? [];
    const history = readFileSync(join(folder, 'lost-write/small-store/history-set.jsonl'), 'utf8');
    expect(history).toMatch(new RegExp(`"type":"ok","f":"add","value":${element},`));
  });
});

test("a library's stray error costs one operation, and a replica that differs is named", async () => {
  await using cleanup = new AsyncDisposableStack();
  const { address } = cleanup.adopt(await smallStore(), (server) => server.close());
  // Two names of one server.
  const system = external({ services: { store: [address, address.replace(':', ':0')] } });
  const [scenario] = await loadScenarios([join(import.meta.dirname, '../testing/careless.scenario.ts')], '.');
  const options = { folder, seed: 1, clock: systemClock, signal: new AbortController().signal, onStep() {}, onProgress() {} };
  const result = await runScenario(withOverrides(scenario as NonNullable<typeof scenario>, { system }), options);
  expect(result).toMatchObject({ status: 'complete', checked: { operations: 20, succeeded: 18 }, operationsLost: 0 });
  expect(result.notes).toContainEqual(
    expect.stringMatching(
      /threw an unhandled error between operations 2 times.*nobody listens \(at .*careless\.scenario\.ts:\d+.*nobody waits/,
    ),
  );
  expect(result.checks.filter(({ verdict }) => verdict !== 'valid')).toMatchObject([
    {
      checker: 'replicas',
      reason: expect.stringContaining('store-2 lacks 1 of the 20 elements of store-1, 1 of them acknowledged (3)'),
    },
  ]);
});
