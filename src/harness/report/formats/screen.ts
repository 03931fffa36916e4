import type { Reporter } from './reporter.ts';

export const screen: Reporter = {
  name: 'screen',
  makes: 'the short summary',
  async render(run, { resultPath, page, terminal = { colour: false, width: 100 } }) {
    const { renderScreen } = await import('../text/screen.ts');
    return renderScreen(run, { ...terminal, path: resultPath, ...(page !== undefined && { page }) });
  },
};
