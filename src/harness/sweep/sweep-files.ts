// Writes the folder results/<UTC>-<commit>-sweep: sweep.json, sweep.md and sweep.html.

import { join } from 'node:path';
import { assert } from '../../runtime/assert.ts';
import { COMMENT, renderMarkdown } from '../report/formats/markdown-renderer.ts';
import { renderSweepPage } from '../report/page/sweep-page.ts';
import { sweepBlocks } from '../report/text/blocks/sweep.ts';
import { type Sweep, SWEEP_FILE, sweepSchema } from '../result/documents/sweep.ts';
import { layOut } from '../result/storage/layout.ts';
import { writeWhole } from '../result/storage/whole-file.ts';

export const SWEEP_PAGE = 'sweep.html';

export function renderSweepMarkdown(sweep: Sweep): string {
  return renderMarkdown(sweepBlocks(sweep), COMMENT);
}

/** Writes each file atomically. */
export async function writeSweep(folder: string, sweep: Sweep): Promise<void> {
  const checked = sweepSchema.safeParse(sweep);
  assert(checked.success, `the sweep does not fit its schema: ${checked.error?.message ?? ''}`);
  await writeWhole(join(folder, SWEEP_FILE), (file) => file.writeFile(layOut(sweep)));
  await writeWhole(join(folder, 'sweep.md'), (file) => file.writeFile(renderSweepMarkdown(sweep)));
  await writeWhole(join(folder, SWEEP_PAGE), (file) => file.writeFile(renderSweepPage(sweep)));
}
