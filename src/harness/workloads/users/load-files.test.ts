import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { afterAll, expect, test } from 'vitest';
import { knownDataFiles, readLoadFiles } from './load-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-data-'));
afterAll(() => rmSync(folder, { recursive: true }));

const inputsOf = (file: string) => ({ data: { row: { file, order: 'in-turn', per: 'iteration' } } }) as const;
const firstRowOf = (file: string) => ({ ...(readLoadFiles('a', inputsOf(file), folder).tables[0]?.rows.at(0) as object) });

test('a thread uses the bytes that its parent has read, and no copy', async () => {
  writeFileSync(join(folder, 'shared.csv'), 'name\nann\n');
  expect(firstRowOf('shared.csv')).toEqual({ name: 'ann' });
  const code = `import { once } from 'node:events';
    import { parentPort, workerData } from 'node:worker_threads';
    import { readLoadFiles } from '${new URL('./load-files.ts', import.meta.url).href}';
    await once(parentPort, 'message');
    parentPort.postMessage(readLoadFiles(...workerData).tables[0].rows.at(0).name);`;
  const workerData = ['a', inputsOf('shared.csv'), folder];
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(code)}`), { workerData, execArgv: [] });
  const known = [...knownDataFiles.values()].find(({ path }) => path === join(folder, 'shared.csv'));
  known?.content.bytes.set(Buffer.from('eve'), 'name\n'.length);
  worker.postMessage('read', []);
  expect(await once(worker, 'message')).toEqual(['eve']);
});

test('a file that has changed is read again', () => {
  for (const name of ['ann', 'bo']) {
    writeFileSync(join(folder, 'changed.csv'), `name\n${name}\n`);
    expect(firstRowOf('changed.csv')).toEqual({ name });
  }
});

test('a missing file is named with its option', () => {
  expect(() => firstRowOf('missing.csv')).toThrow('loads.a.data.row: missing.csv: there is no file');
});
