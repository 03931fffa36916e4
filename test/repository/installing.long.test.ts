// Installs the package in the other ways that docs/guides/installing.md offers.

import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, test } from 'vitest';
import { finish, installed, start } from '../../src/cli/testing/windtunnel.ts';
import { npm } from './testing/npm.ts';
import { ROOT } from './testing/pages.ts';

const run = promisify(execFile);
const folder = mkdtempSync(join(tmpdir(), 'windtunnel-installing-'));
const requested: (string | undefined)[] = [];
const server = createServer((request, response) => response.end(String(requested.push(request.url))));
await once(server.listen(0, '127.0.0.1'), 'listening');
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true, force: true });
});

test('a global installation serves a project that has no packages', { timeout: 900_000 }, async () => {
  const [prefix, cwd] = [join(folder, 'global'), mkdtempSync(join(folder, 'python-'))];
  await npm(cwd, 'install', '--global', '--prefix', prefix, installed().tarball);
  const windtunnel = (...args: string[]) => finish(start(args, { cwd, program: join(prefix, 'bin', 'windtunnel') }));

  expect(await windtunnel('init', 'shop.scenario.ts', '--http', `${url}/global`)).toMatchObject({ code: 0, err: '' });
  expect(readFileSync(join(cwd, 'shop.scenario.ts'), 'utf8')).toContain("from '@windtunnel/harness/scenario'");
  requested.length = 0;
  const tried = await windtunnel('run', './shop.scenario.ts', '--once');
  expect([tried.code, requested], tried.out + tried.err).toEqual([0, ['/global']]);

  expect(await windtunnel('init', '--example', 'redis')).toMatchObject({ code: 0, err: '' });
  expect(globSync('examples/redis/*.scenario.ts', { cwd })).toEqual(['examples/redis/failover.scenario.ts']);

  const { code, out } = await windtunnel('run', 'steady', '--target', 'docker');
  expect([code, out]).toEqual([1, expect.stringMatching(/npm\s+install\s+--global\s+testcontainers/)]);
});

test('an install from a git URL has the same files as the tarball, and runs', { timeout: 900_000 }, async () => {
  // A commit of the working tree, so that uncommitted changes count.
  const repository = join(folder, 'repository.git');
  execFileSync('git', ['init', '--quiet', '--bare', repository]);
  const ofRoot = (...args: string[]) =>
    execFileSync('git', ['--git-dir', repository, '--work-tree', ROOT, ...args], { cwd: ROOT });
  ofRoot('add', '--all', '.');
  ofRoot('-c', 'user.name=t', '-c', 'user.email=t@t', 'commit', '--quiet', '--no-gpg-sign', '-m', 'all');
  const other = join(folder, 'other');
  mkdirSync(other);
  writeFileSync(join(other, 'package.json'), '{}');
  await npm(other, 'install', '--save-dev', `git+file://${repository}`);
  const filesIn = (cwd: string) => globSync('**', { cwd, exclude: ['node_modules'] }).sort();
  const files = filesIn(join(other, 'node_modules/@windtunnel/harness'));
  expect(files).toEqual(filesIn(installed().root));
  expect(files).toContain('CHANGELOG.md');
  const { stdout } = await run('npx', ['--no-install', 'windtunnel', 'init', '--example', 'redis'], { cwd: other });
  expect(stdout).toContain('wrote examples/redis');
});

/** The program of each package manager, and the line of the guide that installs a tarball with it. */
const MANAGERS = [
  ['pnpm@12', 'pnpm/bin/pnpm.mjs', /`pnpm (add .* FILE)`/],
  ['yarn@1', 'yarn/bin/yarn.js', /`yarn (add .*FILE)`/],
  ['@yarnpkg/cli-dist@4', '@yarnpkg/cli-dist/bin/yarn.js', /`yarn (add .*FILE)`/],
] as const;

test.each(MANAGERS)(
  "%s installs the tarball with the guide's line",
  { tags: 'nightly', timeout: 900_000 },
  async (manager, program, line) => {
    const [tools, other] = ['tools-', 'project-'].map((name) => mkdtempSync(join(folder, name))) as [string, string];
    for (const each of [tools, other]) writeFileSync(join(each, 'package.json'), '{ "name": "shop", "version": "1.0.0" }');
    await npm(tools, 'install', manager);
    const registry = (await npm(tools, 'config', 'get', 'registry')).stdout.trim();
    const env = {
      ...process.env,
      CI: '',
      YARN_NODE_LINKER: 'node-modules',
      YARN_REGISTRY: registry,
      YARN_NPM_REGISTRY_SERVER: registry,
    };
    if (manager !== 'yarn@1') Reflect.deleteProperty(env, 'YARN_REGISTRY');
    const args =
      line
        .exec(readFileSync(join(ROOT, 'docs/guides/installing.md'), 'utf8'))?.[1]
        ?.replaceAll("'", '')
        .split(' ') ?? [];
    const manage = (...each: string[]) =>
      run(process.execPath, [join(tools, 'node_modules', program), ...each], { cwd: other, env });
    await manage(...args.map((arg) => arg.replace('FILE', installed().tarball)));
    const command = [join(other, 'node_modules/.bin/windtunnel'), 'http', url, '--rate', '10', '--duration', '1s'];
    const ended = await run('env', command, { cwd: other }).then(
      ({ stdout }) => ({ code: 0, stdout }),
      (error: { code: number; stdout: string }) => error,
    );
    expect(ended.code, ended.stdout).toBe(0);
  },
);

test('an install in a checkout builds nothing', async () => {
  const checkout = join(folder, 'checkout');
  cpSync(join(ROOT, 'tools'), join(checkout, 'tools'), { recursive: true });
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { scripts: object };
  writeFileSync(
    join(checkout, 'package.json'),
    JSON.stringify({ name: 'a', version: '1.0.0', type: 'module', scripts: { ...scripts, build: 'mkdir dist' } }),
  );
  await npm(checkout, 'install');
  await npm(folder, 'ci', '--prefix', checkout);
  expect(existsSync(join(checkout, 'dist'))).toBe(false);
});
