import { existsSync, globSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';

const EXAMPLES = resolve(import.meta.dirname, '../../../examples');
const NAMES = globSync('*/README.md', { cwd: EXAMPLES }).map((path) => dirname(path));

let folder: string;
beforeEach(() => void (folder = makeTemporaryFolder('test')));
afterEach(() => rmSync(folder, { recursive: true }));

async function init(...args: string[]) {
  const before = process.cwd();
  process.chdir(folder);
  return await windtunnelHere('init', '--example', ...args).finally(() => process.chdir(before));
}

test('without a name, every example is listed with its question', async () => {
  const listed = [...(await init()).out.matchAll(/^(\S+) {2,}\S.*\?$/gm)].map(([, name = '']) => name);
  expect(listed.toSorted()).toEqual(NAMES.toSorted());
  expect(readdirSync(folder)).toEqual([]);
});

test('an example is copied once, with its packages, programs and command', async () => {
  const { code, out } = await init('fastify');
  expect(code).toBe(0);
  expect(out).toMatch(/npm install --save-dev fastify@[\d.]+ pg@[\d.]+\n.*apt-get install postgresql\n/);
  expect(out).toContain('run it: npx --no-install windtunnel run examples/fastify/lost-update.scenario.ts\n');
  const copy = join(folder, 'examples', 'fastify');
  expect(readdirSync(copy).toSorted()).toEqual(['README.md', 'lost-update.scenario.ts', 'package.json', 'server.js']);
  expect(await init('fastify')).toMatchObject({ code: 1, err: expect.stringContaining('nothing is overwritten') });
});

test("the links of a copy's README lead to the package's pages", async () => {
  await init('sentinel');
  const copy = join(folder, 'examples', 'sentinel');
  const links = readFileSync(join(copy, 'README.md'), 'utf8').match(/(?<=\]\()[^)#]+/g) ?? [];
  expect(links.map((link) => existsSync(join(copy, link)))).toEqual([true]);
});

test.each([['../src'], ['redis', 'etcd'], ['redis', '--reference']])('--example %s %s is refused', async (...args) => {
  expect(await init(...args)).toMatchObject({ code: 1, out: '', err: expect.stringMatching(/example/) });
  expect(readdirSync(folder)).toEqual([]);
});

test('an example whose server imports the package asks for a local installation', async () => {
  expect((await init('fragile-shop')).out).toContain('install that in this project too');
  expect((await init('fastify')).out).not.toContain('install that in this project too');
});
