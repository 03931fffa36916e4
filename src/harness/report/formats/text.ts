import type { Reporter } from './reporter.ts';

export const text: Reporter = {
  name: 'text',
  makes: 'the whole summary',
  async render(run, { resultPath, page, terminal = { colour: false, width: 100 } }) {
    const { renderSummary } = await import('../text/summary.ts');
    return renderSummary(run, { ...terminal, path: resultPath, ...(page !== undefined && { page }) });
  },
};
