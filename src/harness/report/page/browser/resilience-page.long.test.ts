import { expect, onTestFinished, test } from 'vitest';
import { FAILURES } from '../../../explore/resilience/failures/registry.ts';
import type { MatrixRow, Resilience } from '../../../result/documents/resilience.ts';
import { renderResiliencePage } from '../resilience-page.ts';
import { isThereChromium, startChromium } from '../testing/chromium.ts';

function createMatrix(count: number): Resilience {
  const operations = Array.from({ length: count }, (_, at) => `DELETE /api/v1/organisations/{organisation_id}/<b>${at}`);
  const hangs = (operation: string) => ({
    kind: 'hangs',
    operation,
    label: 'hangs: no response in 10.0s',
    sentence: `\`${operation}\` hangs.`,
    evidence: ['no request got a response'],
    remedy: 'Set a timeout.',
    isAccepted: false,
    repeat: { file: 'hangs.ts', command: 'run hangs.ts', variables: ['TOKEN'] },
  });
  const rows = FAILURES.map(({ name }): MatrixRow => ({
    id: `backend:db:${name}`,
    subject: 'backend -> db',
    failure: name,
    outcome: name === 'silent' ? 'weak' : 'passed',
    cells: operations.map((operation) => ({ operation, state: 'fails', text: '60% fail in 148ms, back after 452ms' })),
    weaknesses: name === 'silent' ? operations.map(hangs) : [],
    runs: [`${name}/run-1`],
  }));
  const times = { elapsedMs: 1, timeoutMs: 1, recoveryMs: 1 };
  return { id: 'id', scenario: 'shop', ...times, operations, rows, notes: [], exitCode: 99 } as unknown as Resilience;
}

test.skipIf(!isThereChromium)('the matrix fits into 1300 px, and one cause is shown once', { timeout: 120_000 }, async () => {
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  for (const count of [5, 40]) {
    const page = await browser.newPage({ viewport: { width: 1300, height: 900 }, offline: true });
    await page.setContent(renderResiliencePage(createMatrix(count), '', 'report.html'));
    expect(await page.locator('.scroll').evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
    expect(await page.locator('th', { hasText: '/<b>' }).count()).toBe(count);
    expect(await page.locator('#finding-1 li:visible').count()).toBe(1);
    expect(await page.locator('.matrix a[href="./silent/run-1/report.html"]').count()).toBe(1);
    expect(await page.locator('.matrix a[href="#finding-1"]').count()).toBe(count === 40 ? count : 0);
    expect(await page.getByText('To repeat it').first().innerText()).toMatch(/run hangs\.ts$/);
    expect(await page.getByText('First set TOKEN').first().isVisible()).toBe(true);
    if (process.env['SHOT']) await page.screenshot({ path: `${process.env['SHOT']}-${count}.png` });
    await page.setViewportSize({ width: 390, height: 800 });
    expect.soft(await page.locator('.facts li').last().isVisible()).toBe(true);
    if (count === 5) expect.soft(await page.locator('.scroll').evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
  }
});
