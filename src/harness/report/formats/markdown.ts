import type { Reporter } from './reporter.ts';

export const markdown = {
  name: 'markdown',
  makes: 'the summary in Markdown',
  defaultFile: 'summary.md',
  render: async (run) => (await import('../text/run-markdown.ts')).renderRunMarkdown(run),
} satisfies Reporter;
