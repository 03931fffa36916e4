// Checks the README's figures, and the committed run.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT, readRepositoryFile } from './testing/pages.ts';
import { renderScreen } from '../../src/harness/report/text/screen.ts';
import { surveyedRun } from '../../src/harness/report/page/testing/surveyed-run.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';

const readme = readRepositoryFile('README.md');

test('results/baseline has passed, and has no path of the machine that made it', async () => {
  const baseline = await readRun(join(ROOT, 'results', 'baseline'));
  expect(baseline.exit.code).toBe(0);
  expect(JSON.stringify(baseline)).not.toMatch(/"\/[^"/]+\//);
});

test.each(['autocannon', 'wrk'])('the README compares with %s as docs/performance.md does', (peer) => {
  const [, ratio] =
    new RegExp(`\\| nginx, closed loop[^]*?\\| ${peer} \\|[^|]+\\| x([\\d.]+) `).exec(
      readRepositoryFile('docs/performance.md'),
    ) ?? [];
  expect(readme).toMatch(new RegExp(`${ratio} times as many [a-z ]*as ${peer}`));
});

const OPTIONS = { colour: false, width: 100, path: 'run.json' };
const shownAfter = (name: string) => readme.split(`<!-- ${name} -->`)[1]?.split('```')[1] ?? '';

test("the README's partition has only lines of the screen of results/baseline", async () => {
  const screen = renderScreen(await readRun(join(ROOT, 'results', 'baseline')), OPTIONS);
  expect(shownAfter('bench')).toMatch(/partition of the leader[^]*✓ passed/);
  expect(screen.split('\n')).toEqual(expect.arrayContaining(shownAfter('bench').trim().split('\n').slice(1)));
});

test("the README's survey has the table and the headline of the screen", () => {
  for (const text of [shownAfter('survey'), renderScreen(surveyedRun(3), OPTIONS)]) {
    expect(text).toMatch(/count .*failed +p50 +p95 .*alone .*queries +repeats/);
    expect(text).toMatch(/▸ N\+1 query in GET \S+: \d+ times/);
  }
});
