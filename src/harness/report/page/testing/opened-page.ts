// Opens pages from disk in a real browser without a network.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import type { Run } from '../../../result/schema.ts';
import { type PageOptions, renderPage } from '../page.ts';
import { startChromium } from './chromium.ts';

export interface OpenedPages {
  readonly open: (run: Run, options?: BrowserContextOptions, shown?: Partial<PageOptions>) => Promise<Page>;
  /** Errors that the browser reported. A test that expects some must remove them. */
  readonly complaints: string[];
  /** Returns by how many pixels the page is wider than the window. */
  readonly overflow: () => Promise<number>;
}

/** Call this within `describe`. After each test, there must be no errors and no requests. */
export function openedPages(): OpenedPages {
  let folder: string;
  let browser: Browser;
  let page: Page;
  const complaints: string[] = [];
  const requests: string[] = [];
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-browser-'));
    browser = await startChromium();
  });
  afterEach(async () => {
    await page.context().close();
    expect(complaints.splice(0)).toEqual([]);
    expect(requests.splice(0)).toEqual([]);
  });
  afterAll(async () => {
    await browser?.close();
    rmSync(folder, { recursive: true, force: true });
  });
  return {
    complaints,
    overflow: () => page.evaluate('document.documentElement.scrollWidth - document.documentElement.clientWidth'),
    async open(run, options = {}, shown = {}) {
      const path = join(folder, 'report.html');
      writeFileSync(path, renderPage(run, { isBesideResult: true, ...shown }));
      const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, offline: true, ...options });
      page = await context.newPage();
      const own = pathToFileURL(path).href;
      page.on('console', (message) => ['error', 'warning'].includes(message.type()) && complaints.push(message.text()));
      page.on('pageerror', (error) => complaints.push(error.message));
      page.on('request', (request) => request.url() !== own && requests.push(request.url()));
      await page.goto(own);
      await page.waitForSelector('html[data-charts]');
      return page;
    },
  };
}
