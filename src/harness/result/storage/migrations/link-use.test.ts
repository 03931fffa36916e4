import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { inferLinkUse } from './link-use.ts';
import type { ScenarioResult } from '../../schema.ts';
import { readRun } from '../files.ts';

async function readStored(pattern: string): Promise<ScenarioResult> {
  const [path = pattern] = globSync(join(import.meta.dirname, '../../../../../releases', pattern));
  return (await readRun(path)).scenarios[0] as ScenarioResult;
}

test.each([
  ['f7d9c935/links/counted-calls.json', true],
  ['f7d9c935/links/read-calls-off.json', true],
  ['f7d9c935/links/links-off.json', false],
  ['f7d9c935/results/*/run.json', true],
  ['b721629/results/*/run.json', true],
])('the stored run %s went through links: %s', async (pattern, expected) => {
  expect((await readStored(pattern)).linkUse?.used).toBe(expected);
});

function wentThroughLinks(scenario: ScenarioResult): boolean | undefined {
  inferLinkUse(scenario);
  return scenario.linkUse?.used;
}

const faults = [{ kind: 'latency' }];

test.each([
  ['external', {}, false],
  ['processes', {}, true],
  ['etcd', { system: { links: false } }, false],
  ['containers', { readCalls: false }, true],
  ['containers', { faults, system: { network: 'packets' } }, false],
  ['containers', { nemesis: { mix: faults } }, undefined],
  ['compose-file', { faults: [{ kind: 'crash' }], system: { network: 'links' } }, false],
  ['compose-file', { faults, system: { network: 'links' } }, true],
  ['compose-file', { recordDetails: true }, undefined],
  ['processes', { faults: 'damaged' }, undefined],
])('an older result of %s with %j: %s', async (target, configuration, expected) => {
  const { memberNetwork: _, linkUse: _use, ...stored } = await readStored('f7d9c935/links/read-calls-off.json');
  expect(wentThroughLinks({ ...stored, target, configuration })).toBe(expected);
});

test('a private network has no links, and a recorded use counts before an inferred one', async () => {
  const { linkUse: _, ...stored } = await readStored('f7d9c935/links/read-calls-off.json');
  expect(wentThroughLinks({ ...stored, memberNetwork: 'private' })).toBe(false);
  expect(wentThroughLinks({ ...stored, linkUse: { used: false } })).toBe(false);
});
