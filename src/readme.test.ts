// The README quotes the committed run and docs/performance.md.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT, readRepositoryFile } from './cli/testing/pages.ts';
import { readRun } from './harness/result/files.ts';

const readme = readRepositoryFile('README.md');

test('the figures of the README are those of results/baseline', async () => {
  const baseline = await readRun(join(ROOT, 'results', 'baseline'));
  expect(baseline.exit.code).toBe(0);
  // The run is published, so it must not contain paths of the machine.
  expect(JSON.stringify(baseline)).not.toMatch(/"\/[^"/]+\//);
  const crash = baseline.scenarios.find((scenario) => scenario.name === 'leader-crash');
  const fault = crash?.faults[0];
  expect(readme).toContain(`${fault?.kind} of ${fault?.target} (${fault?.nodes[0]})`);
  for (const observation of fault?.proof.observations ?? ['missing']) expect(readme).toContain(observation);
  const ms = (value: number | undefined) => `${Math.round(value ?? Number.NaN)}ms`;
  expect(readme).toContain(`start to new leader ${ms(fault?.electionMs)}, start to first write ${ms(fault?.firstWriteMs)}`);
  expect(readme).toContain(`longest gap between writes ${ms(fault?.longestWriteGapMs)}`);
});

test.each(['autocannon', 'wrk', 'vegeta'])('the README compares with %s as docs/performance.md does', (peer) => {
  const [, ratio] = new RegExp(`\\| ${peer} \\|[^|]+\\| x([\\d.]+) `).exec(readRepositoryFile('docs/performance.md')) ?? [];
  expect(readme).toMatch(new RegExp(`${ratio} times as many [a-z ]*as ${peer}`));
});
