import { expect, test } from 'vitest';
import { exitOf } from '../text/verdict/exit.ts';
import type { Run } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { renderScreen } from '../text/screen.ts';
import { renderSummary } from '../text/summary.ts';
import { AFTER, countedScenario, CRASH, type Tries } from '../../verdict/testing/counted-scenario.ts';
import { html } from './html.ts';
import { junit } from './junit.ts';
import { renderRunMarkdown } from './run-markdown.ts';

const NAME = 'GET /<b>orders';

function runWith(after: Tries): Run {
  const tries: Tries[] = [
    { kind: 'iteration', ok: 50 },
    { kind: 'iteration', in: AFTER, ok: 50 },
    { kind: 'request', name: NAME, ok: 50 },
    { kind: 'request', name: NAME, in: AFTER, isCaught: true, ...after },
    { kind: 'request', name: 'favicon', code: 'HTTP_404', failed: 50, isCaught: true },
  ];
  const run = { ...sampleRun(), microbenchmarks: [], scenarios: [countedScenario({ tries, faults: [CRASH] })] };
  return { ...run, exit: exitOf(run) };
}

const options = { path: 'run.json', width: 200, colour: false };
const formats: Record<string, (run: Run) => unknown> = {
  screen: (run) => renderScreen(run, options),
  summary: (run) => renderSummary(run, options),
  markdown: renderRunMarkdown,
  junit: (run) => junit.render(run, { resultPath: 'run.json' }),
  page: (run) => html.render(run, { resultPath: 'run.json' }),
};

test.each(Object.keys(formats))('the %s has the reasons and the warnings of the verdict', async (format) => {
  const [broken, sound] = await Promise.all([{ failed: 50 }, { ok: 50 }].map(async (after) => formats[format]?.(runWith(after))));
  expect(broken).toContain('the system did not recover');
  expect(broken).toMatch(/did not recover after the crash of db at .* 50 of 50 requests failed/);
  expect(sound).not.toContain('did not recover');
  expect(sound).toContain('and the flow caught the errors');
  if (format === 'junit' || format === 'page') expect(broken).not.toContain(NAME);
});

test('JUnit has a failure for a subject that did not recover, and skips a warning', async () => {
  const xml = (await junit.render(runWith({ failed: 50 }), { resultPath: 'run.json' })) as string;
  expect([...xml.matchAll(/ name="([^"]*)" time="[\d.]+"><(\w+)/g)].map(([, name, outcome]) => `${outcome}: ${name}`)).toEqual([
    'failure: the run passes',
    'failure: recovery of `GET /&lt;b&gt;orders`',
    'skipped: successes of `favicon`',
  ]);
});
