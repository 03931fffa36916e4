import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findChangedPaths } from './changed-files.ts';

test("Vite's bundles can differ between the trees, and its list of them cannot", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-changed-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const cache = 'node_modules/.vitest/deps';
  for (const side of ['base', 'head']) {
    mkdirSync(join(folder, side, cache), { recursive: true });
    for (const name of ['_metadata.json', 'graphql.js']) writeFileSync(join(folder, side, cache, name), side);
  }
  const changed = await findChangedPaths(join(folder, 'base'), join(folder, 'head'), new Set(), new AbortController().signal);
  expect(changed.map(({ path }) => path)).toEqual([`${cache}/graphql.js`]);
});
