// Tests that names, sentences and labels can be read whole, also on a phone.

import type { Locator } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { isThereChromium } from '../testing/chromium.ts';
import { openedPages } from '../testing/opened-page.ts';
import { troubledRun } from '../testing/runs.ts';

const PHONE = { viewport: { width: 390, height: 800 } };

/** Returns how many pixels of an element its table's box hides on the right. */
function measureHidden(element: Locator): Promise<number> {
  return element.evaluate((each) => {
    const box = each.closest('.scroll').getBoundingClientRect();
    return Math.max(0, each.getBoundingClientRect().right - box.right);
  });
}

describe.skipIf(!isThereChromium)('in a browser', { timeout: 120_000 }, () => {
  const { open } = openedPages();

  test('a phone shows the count and the whole message of an error', async () => {
    const run = troubledRun();
    const [failure] = run.scenarios[1].failures;
    const message = 'connect ECONNREFUSED 127.0.0.1:41717; nothing listened there during or after a fault';
    Object.assign(failure, { code: 'ECONNRESET', outcome: 'info', message, count: 4321 });
    const page = await open(run, PHONE);
    const errors = page.getByRole('region', { name: 'Errors', exact: true }).last();
    expect.soft(await measureHidden(errors.getByText(message))).toBe(0);
    expect.soft(await measureHidden(errors.getByText('4,321').first())).toBe(0);
  });

  test('a phone does not split the word that names a row', async () => {
    const page = await open(sampleRun(), PHONE);
    const name = page.getByRole('region', { name: 'Thresholds' }).locator('tbody th', { hasText: 'response_time' }).first();
    const lines = await name.evaluate((cell) => {
      const word = 'response_time';
      const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT);
      while (texts.nextNode() !== null && !texts.currentNode.textContent.includes(word));
      const start = texts.currentNode.textContent.indexOf(word);
      const range = new Range();
      range.setStart(texts.currentNode, start);
      range.setEnd(texts.currentNode, start + word.length);
      return range.getClientRects().length;
    });
    expect(lines).toBe(1);
  });

  test('a phone shows the total time beside a query', async () => {
    const run = sampleRun();
    const figures = { from: 'api', to: 'db', calls: 640, errors: 0, totalMs: 1_200, maxMs: 25 };
    const query = { ...figures, name: 'select "authors".* from "authors" where "authors"."id" = ?', responseBytes: 100 };
    Object.assign(run.scenarios[0], {
      calls: { dependencies: [{ ...figures, protocols: ['postgresql'] }], byName: [query], routes: [] },
    });
    const page = await open(run, PHONE);
    expect(await measureHidden(page.locator('.calls').getByText('1.2s'))).toBe(0);
  });

  test('a phone names each try of a rate search by its rate, in a row of at most three lines', async () => {
    const run = sampleRun();
    const breach = { kind: 'threshold', metric: 'response_time', threshold: 'p95<100ms' } as const;
    const resource = { kind: 'busy-machine', evidence: "other programs used 97% of the machine's CPU" } as const;
    const times = { durationMs: 4_000, isConfirmation: false, p50: 40, p95: 120, p99: 200 };
    const tries = [{ rate: 90, achieved: 72, ...times, errors: 0, dropped: 0, held: false, breach, resource }];
    run.scenarios[0].maxRate = { outcome: 'none-held', failedRate: 90, isAtLeast: false, resource, loads: [], tries };
    const page = await open(run, PHONE);
    const row = page.getByRole('region', { name: 'Rate search' }).locator('tbody tr');
    expect.soft(await row.locator('th').innerText()).toMatch(/^✗[^]*90$/);
    expect.soft((await row.boundingBox()).height).toBeLessThan(4 * 20);
  });

  test('the words of a violation wrap, unless they repeat a drawing, and stay in view if the drawing scrolls', async () => {
    const run = troubledRun();
    const drawn = run.scenarios[1].checks[0];
    for (const operation of drawn.violations[0].operations) operation.text += ' of a key with a long name';
    const explanation = `event 807, 3.499s .. 3.671s, process 64: add 407, acknowledged, but not in the final read`;
    run.scenarios[0].checks[0] = { ...drawn, violations: [], explanation };
    const page = await open(run, PHONE);
    const texts = page.locator('.violation pre');
    expect(await texts.first().evaluate((text) => text.scrollWidth - text.clientWidth)).toBe(0);
    expect(await texts.last().evaluate((text) => getComputedStyle(text).whiteSpace)).toBe('pre');
    const drawing = page.locator('.drawing');
    expect(await drawing.evaluate((box) => box.scrollLeft)).toBeGreaterThan(0);
    expect((await drawing.locator('p').first().boundingBox()).x).toBeCloseTo((await drawing.boundingBox()).x, 0);
  });

  test('a chart whose last point lies after the end of the load does not look zoomed', async () => {
    const run = sampleRun();
    const [scenario] = run.scenarios;
    const at = [1_000, 2_000, scenario.durationMs + 400];
    scenario.memberResources = [{ member: 'api', service: 'api', source: 'proc', at, figures: { cpu: [0.5, 1, 1] } }];
    const page = await open(run);
    expect(await page.locator('#scenario-1-resources-cpu .zoom').innerText()).toBe('drag to zoom');
  });
});
