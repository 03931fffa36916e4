import { basename, dirname, resolve } from 'node:path';
import type { Reporter } from './reporter.ts';

export const html = {
  name: 'html',
  makes: 'the page',
  defaultFile: 'report.html',
  async render(run, { resultPath, file }) {
    const [{ renderPage }, { readSpans }] = await Promise.all([
      import('../page/page.ts'),
      import('../page/traces/read-spans.ts'),
    ]);
    const isBesideResult = file !== undefined && resolve(dirname(file)) === resolve(dirname(resultPath));
    const folder = isBesideResult ? basename(resolve(dirname(resultPath))) : undefined;
    return renderPage(run, { isBesideResult, folder, spans: await readSpans(run, dirname(resultPath)) });
  },
} satisfies Reporter;
