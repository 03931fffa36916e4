// Repeats a stored run that has a token in its name. Today's run hides the token, and must still be paired with the stored one.

import { globSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { windtunnelIn } from '../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../src/harness/gate/testing/gated-repository.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import { httpServer } from '../../src/harness/workloads/testing/servers.ts';
import { findEndedSeries, findUncompared, readStoredText } from './testing/upgrades.ts';

const STORED_RUN = resolve(import.meta.dirname, '../../releases/c125532ff/urls/webhook.json');

test('a run of c125532ff with a token in its name is paired with a new run, which has the token nowhere', async () => {
  using repository = new GatedRepository();
  const { folder } = repository;
  const server = await httpServer(({ url }, response) => response.end(url));
  onTestFinished(() => server.close());
  const storedPath = join(folder, 'stored.json');
  // Only the port of the server differs. It is a part of the name.
  writeFileSync(storedPath, readStoredText(STORED_RUN).replaceAll(/(?<=1[:-])38917/g, server.address.replace(/.*:/, '')));
  const { command } = JSON.parse(readStoredText(storedPath)) as { command: string[] };
  const { code, out, err } = await windtunnelIn(folder, command);
  expect(code, out + err).toBe(0);

  const files = globSync(join(folder, 'other', 'hook', '**', '*.*'));
  const [todayPath = 'no run'] = files.filter((file) => basename(file) === 'run.json');
  const compared = await windtunnelIn(folder, ['compare', storedPath, todayPath, '--format', 'json']);
  const history = await windtunnelIn(folder, ['history', storedPath, todayPath, '--format', 'json']);
  const texts = [out, err, compared.out, history.out, ...files, ...files.map(readStoredText)];
  expect(texts.filter((text) => /xq7mt2vl/i.test(text))).toEqual([]);

  const stored = await readRun(storedPath);
  const today = await readRun(todayPath);
  expect(findUncompared(stored, today)).toEqual([]);
  expect(findEndedSeries(stored, today)).toEqual([]);
});
