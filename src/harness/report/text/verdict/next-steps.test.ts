import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { nextSteps, runAgain } from './next-steps.ts';

test.each<[command: string[], again: string]>([
  [['run', 'steady'], 'run steady --seed 7'],
  [['run', 'steady', '--duration', '15m', '--target', 'etcd', '--seed', '4'], 'run steady --duration 15m --target etcd --seed 7'],
  [['run', '--seed=4', './my.scenario.ts', '-n', '5'], 'run ./my.scenario.ts -n 5 --seed 7'],
  [['run', "./it's mine.ts"], "run './it'\\''s mine.ts' --seed 7"],
  [
    ['http', 'localhost:3000/?a=1&b=2', '-d', '{"a": 1}', '--write', 'a.ts'],
    `http 'localhost:3000/?a=1&b=2' -d '{"a": 1}' --seed 7`,
  ],
  [['grpc', '--seed', '1', 'localhost:1', 'a.B/C'], 'grpc localhost:1 a.B/C --seed 7'],
  // Repeats only the scenario, not the microbenchmarks.
  [['bench', '--profile', 'quick'], 'run steady --seed 7'],
])('%j is repeated with its seed', (command, again) => {
  expect(runAgain({ command }, { name: 'steady', seed: 7 })).toBe(`npx --no-install windtunnel ${again}`);
});

test('a command stands there once, with its most serious reason; what must be mended is said by INVALID alone', () => {
  const run = sampleRun();
  const scenario = run.scenarios[1] as ScenarioResult;
  run.microbenchmarks = [];
  scenario.verdicts = { ...scenario.verdicts, correct: 'violated', fast: 'failed' };
  expect(nextSteps(run).map(({ why }) => why)).toEqual(['the same operations again']);
  scenario.verdicts = { ...scenario.verdicts, correct: 'valid', fast: 'invalid' };
  expect(nextSteps(run).map(({ why }) => why)).toEqual(['after fixing the INVALID reasons']);
  scenario.variables = ['RATE', 'URL'];
  expect(nextSteps(run)[0]?.why).toBe('after fixing the INVALID reasons, with the same RATE, URL in the environment');
  scenario.variables = ['HEADER_COOKIE'];
  expect(nextSteps(run)[0]?.why).toContain('HEADER_COOKIE');
  expect(nextSteps({ ...run, command: ['run', '-H', '@headers.txt'] })[0]?.why).not.toContain('HEADER_COOKIE');
  delete scenario.variables;
  scenario.verdicts = { ...scenario.verdicts, fast: 'unknown' };
  expect(nextSteps(run).map(({ why }) => why)).toEqual(['with a longer duration, for more evidence']);
});
