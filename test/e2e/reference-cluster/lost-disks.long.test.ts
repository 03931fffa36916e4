// Five nodes lose two disks at once, and then two more nodes. No acknowledged write may be lost.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { freePortRow } from '../../../src/cli/testing/free-port-row.ts';
import { type Running, start, windtunnel } from '../../../src/cli/testing/windtunnel.ts';

let folder: string;
let cluster: Running;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-disks-'));
});
afterEach(async () => {
  cluster.child.kill('SIGKILL');
  await cluster.ended;
  await vi.waitFor(() => expect(processesNaming(folder)).toEqual([]), { timeout: 30_000 });
  rmSync(folder, { recursive: true, force: true });
});

async function up(): Promise<void> {
  cluster = start(['cluster', 'up', '--nodes', '5', '--data', folder, '--port', String(await freePortRow(10))]);
  await cluster.printed(/Ctrl-C stops the cluster/);
}

async function stop(): Promise<void> {
  cluster.child.kill('SIGINT');
  await cluster.ended;
}

const query = async (sql: string) => (await windtunnel('query', '--data', folder, '--timeout', '30s', sql)).out;

test('five nodes recover from two lost disks, and from the next two', { tags: 'nightly', timeout: 240_000 }, async () => {
  await up();
  await query('create table t (a)');
  await query('insert into t values (42)');
  for (const lost of [
    ['n1', 'n2'],
    ['n3', 'n4'],
  ]) {
    await stop();
    for (const id of lost) rmSync(join(folder, id), { recursive: true });
    await up();
    for (const id of lost) await cluster.printed(new RegExp(`^${id} has copied all data`, 'm'));
    expect(await query('select a from t')).toContain('42');
  }
});
