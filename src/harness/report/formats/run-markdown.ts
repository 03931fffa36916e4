// Renders a run as Markdown, for the summary of a job.

import type { Run } from '../../result/schema.ts';
import { runBlocks } from '../text/blocks/run.ts';
import { JOB_SUMMARY, renderMarkdown } from './markdown-renderer.ts';

/** Returns text that ends in a newline. Text from the run cannot become markup, a link or a mention. */
export function renderRunMarkdown(run: Run): string {
  return renderMarkdown(runBlocks(run), JOB_SUMMARY);
}
