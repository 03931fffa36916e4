// Reads the routes of a run, with their former names.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '@windtunnel/harness/run';

const results = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
try {
  const { exitCode, output, scenario } = await run(new URL('scenarios/articles.ts', import.meta.url), { results });
  assert.equal(exitCode, 0, output);
  assert.deepEqual(Object.fromEntries(scenario.routes?.map(({ name, formerName }) => [name, formerName]) ?? []), {
    'POST /graphql GetArticle': 'POST /graphql',
    articles: 'posts',
  });
} finally {
  rmSync(results, { recursive: true });
}
