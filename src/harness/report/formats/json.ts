import type { Reporter } from './reporter.ts';

export const json: Reporter = { name: 'json', makes: 'the whole result', render: (run) => `${JSON.stringify(run, null, 2)}\n` };
