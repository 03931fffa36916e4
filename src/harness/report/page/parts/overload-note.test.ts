import { expect, test } from 'vitest';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { verdictBoard } from './overview.ts';

function overviewWith(busyCores: number[]) {
  const run = sampleRun();
  const machineUse = { cores: 2, at: busyCores.map((_, at) => (at + 1) * 1_000), busyCores };
  return verdictBoard({ ...run, scenarios: run.scenarios.map((each) => ({ ...each, machineUse })) }, undefined).text;
}

test('the overview says when the machine was overloaded', () => {
  expect(overviewWith([2, 1.98, 2, 1])).toMatch(/The machine was overloaded.*for 75% of the scenario.*Other programs used/);
  expect(overviewWith([2, 1, 1.2, 1])).not.toContain('overloaded');
});
