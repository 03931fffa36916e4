// Checks the README's figures, and the committed run.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT, readRepositoryFile } from './testing/pages.ts';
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
