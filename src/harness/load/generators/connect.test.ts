import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startFakeNode } from '../../../reference/rpc/testing/fake-node.ts';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { loadScenarios } from '../../scenario/discover.ts';
import { connectDrivers } from './connect.ts';

const SCENARIO = `
const load = (workload) => ({ executor: 'constant-vus', vus: 1, duration: '10s', workload });
const client = () => ({ read: async () => 1, write: async () => {}, setup: async () => globalThis.seen.push('client') });
const sql = { kind: 'sql', setup: ['create table t (n)'], statements: [{ sql: 'select 1' }] };
export default {
  name: 'mixed',
  description: 'A test.',
  loads: {
    own: load({ kind: 'registers', client }),
    first: load(sql),
    second: load(sql),
    flow: load({ kind: 'function', run: ({ execute }) => execute('select 2') }),
  },
};`;

test("loads share the store's client, tables come before users' clients, and missing functions are noted", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-connect-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'mixed.mjs'), SCENARIO);
  const [scenario] = await loadScenarios([join(folder, 'mixed.mjs')], folder);
  const seen: string[] = [];
  Object.assign(globalThis, { seen });
  const node = await startFakeNode(async ({ sql }) => (seen.push(sql), {}));
  onTestFinished(() => node.close());
  const addresses = { endpoints: [node.endpoint], httpEndpoints: [] };
  const drivers = await connectDrivers({
    ...addresses,
    scenario: known(scenario, 'a scenario'),
    clock: systemClock,
    random: new Random(1),
  });
  onTestFinished(() => drivers.close());

  expect(await drivers.invoke({ load: 'flow', operation: 'function' }, new AbortController().signal)).toEqual({ outcome: 'ok' });
  expect(seen).toEqual(['create table t (n)', 'client', 'select 2']);
  expect(Object.keys(drivers.loads ?? {})).toEqual(['own', 'first', 'second', 'flow']);
  expect(drivers.loads?.['own']?.workload).toMatchObject({ without: expect.arrayContaining(['cas']) as string[] });
});
