// On GitHub Actions, a run adds its summary to the page of the job.

import { appendFile } from 'node:fs/promises';
import { markdown } from '../../report/formats/markdown.ts';
import type { Run } from '../../result/schema.ts';
import type { Warn } from '../../../telemetry/otel-variables.ts';
import { attemptWrite } from './attempt-write.ts';

/** Appends the job summary. An error is printed but does not fail the run, because the user did not request this report. */
export function addJobSummary(run: Run, warn: Warn): Promise<void> {
  return appendToJobSummary(() => markdown.render(run), warn);
}

export async function appendToJobSummary(render: () => Promise<string>, warn?: Warn): Promise<void> {
  const file = process.env['GITHUB_STEP_SUMMARY'];
  // Append with a leading newline, because other commands of the same CI step may have written to the file.
  if (file) await attemptWrite('no job summary', async () => appendFile(file, `\n${await render()}`), warn);
}
