// Reads the survey and the questions of a run.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '@windtunnel/harness/run';

const results = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
try {
  const surveyed = await run(new URL('scenarios/surveyed.ts', import.meta.url), { results });
  assert.equal(surveyed.exitCode, 0, surveyed.output);
  assert.deepEqual(
    surveyed.scenario.survey?.routes.map(({ name, failed, figures, emptyList }) => [
      name,
      failed,
      figures?.calls?.median,
      emptyList,
    ]),
    [['GET /items', 0, 1, true]],
  );
  assert.equal(surveyed.run.questions?.find(({ topic }) => topic === 'survey')?.answer, 'held');
} finally {
  rmSync(results, { recursive: true });
}
