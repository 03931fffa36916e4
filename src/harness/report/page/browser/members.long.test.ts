// Tests what the page shows of members: resources, logs and a flame graph.

import { describe, expect, test } from 'vitest';
import type { ScenarioResult } from '../../../result/schema.ts';
import { renderPage } from '../page.ts';
import { isThereChromium, WITHIN } from '../testing/chromium.ts';
import { openedPages } from '../testing/opened-page.ts';
import { HARM, troubledRun } from '../testing/runs.ts';

function runWithMembers() {
  const run = troubledRun();
  const [member, service] = ['api', 'api'];
  const functions = [{ name: 'handle', file: 'api.js', line: 3 }, { name: HARM, file: HARM }, { name: 'other' }];
  const seen: Partial<ScenarioResult> = {
    memberResources: [
      {
        member,
        service,
        source: 'proc',
        at: [1_000, 2_000, 3_000],
        figures: { cpu: [0.5, null, 1], memoryBytes: [1e8, null, 3e8] },
      },
      { member: 'db', service: 'db', source: 'docker', at: [1_400, 2_400], figures: { cpu: [0.25, 0.75] } },
    ],
    logPatterns: [
      {
        member,
        level: 'error',
        pattern: HARM,
        example: `${HARM}\n  at b`,
        file: 'a/api.log',
        count: 2,
        countBefore: 0,
        firstMs: 1,
        lastMs: 9,
      },
    ],
    profiles: [
      {
        member,
        service,
        runtime: 'node',
        files: [],
        durationMs: 2_000,
        busyMs: 1_000,
        functions,
        hottest: [{ name: HARM, selfShare: 0.25, totalShare: 0.25 }],
        stacks: [
          [-1, 0, 500],
          [0, 1, 250],
          [-1, 2, 500],
        ],
      },
    ],
  };
  Object.assign(run.scenarios[0] as ScenarioResult, seen);
  return run;
}

test('only a page with a profile has the library for flame graphs', () => {
  const pages = [troubledRun(), runWithMembers()].map((run) => renderPage(run, { isBesideResult: true }));
  expect(pages.map((page) => page.includes('d3-flame-graph, by'))).toEqual([false, true]);
});

describe.skipIf(!isThereChromium)('the members of a run, in a browser', { timeout: 120_000 }, () => {
  const { open, overflow } = openedPages();

  test('have charts, quoted errors, and flames that are to scale and zoom', async () => {
    const page = await open(runWithMembers(), { viewport: { width: 390, height: 800 } });
    const chart = page.locator('#scenario-1-resources-cpu');
    await chart.locator('details.numbers summary').click();
    await expect
      .poll(() => chart.locator('tbody tr').allInnerTexts(), WITHIN)
      .toEqual(['1s\t0.50\t0.25', '2s\t–\t0.75', '3s\t1.00\t0.75']);
    expect(await page.locator('[id$="-logs"] pre').textContent()).toBe(`${HARM}\n  at b`);

    const widths = () =>
      page.locator('.d3-flame-graph rect').evaluateAll((all) => all.map((each) => Number(each.getAttribute('width'))));
    const shares = async () => (await widths()).map((width, _, [whole = 0]) => width / whole).sort((a, b) => a - b);
    await expect.poll(shares, WITHIN).toEqual([0.25, 0.5, 0.5, 1]);
    await page.locator('.d3-flame-graph g[name="handle"] rect').click();
    await expect.poll(shares, WITHIN).toEqual([0.5, 1, 1]);
    expect(await page.locator('.d3-flame-graph-label').allTextContents()).toContain(HARM);
    expect([await page.evaluate('globalThis.harmed'), await overflow()]).toEqual([undefined, 0]);
  });
});
