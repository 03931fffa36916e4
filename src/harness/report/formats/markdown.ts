import type { Reporter } from './reporter.ts';

export const markdown = {
  name: 'markdown',
  makes: 'the summary in Markdown',
  defaultFile: 'summary.md',
  render: async (run) => (await import('./run-markdown.ts')).renderRunMarkdown(run),
} satisfies Reporter;
