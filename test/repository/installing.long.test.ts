// Installs the package in the other ways that docs/guides/installing.md offers, and a clone with the npm of each Node.

import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { finish, installed, start } from '../../src/cli/testing/windtunnel.ts';
import { known } from '../../src/runtime/assert.ts';
import { nightly } from '../../src/runtime/testing/nightly.ts';
import { npm } from './testing/npm.ts';
import { blocksOf, ROOT } from './testing/pages.ts';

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

/** Commits the working tree to a new repository, so that uncommitted changes count. Returns its path. */
function commitWorkingTree(): string {
  const repository = mkdtempSync(join(folder, 'repository-'));
  execFileSync('git', ['init', '--quiet', '--bare', repository]);
  const ofRoot = (...args: string[]) =>
    execFileSync('git', ['--git-dir', repository, '--work-tree', ROOT, ...args], { cwd: ROOT });
  ofRoot('add', '--all', '.');
  ofRoot('-c', 'user.name=t', '-c', 'user.email=t@t', 'commit', '--quiet', '--no-gpg-sign', '-m', 'all');
  return repository;
}

/** Installs a Node and an npm. Returns a function that runs a shell script with them, and with no variable of an outer npm. */
async function installMachine(node: string, npmVersion: string) {
  const tools = mkdtempSync(join(folder, 'machine-'));
  await npm(tools, 'install', '--prefix', tools, `node-linux-${process.arch}@${node}`, `npm@${npmVersion}`);
  const own = Object.entries(process.env).filter(
    ([name]) => !/^(npm_(?!config_(registry|cache|userconfig))|NODE$|INIT_CWD$|VITEST|CI_SUMMARY$)/.test(name),
  );
  const env = {
    ...Object.fromEntries(own),
    PATH: `${tools}/node_modules/.bin:/usr/bin:/bin`,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
  };
  return async (cwd: string, script: string) => (await run('sh', ['-ec', script], { cwd, env })).stdout;
}

test.each([['26.15.1', '12.2.3'], ...nightly(['26.15.1', '11.21.3'])])(
  "the README's installation from git has the same files as the tarball, and runs, with Node %s and npm %s",
  { timeout: 900_000 },
  async (node, npmVersion) => {
    const shell = await installMachine(node, npmVersion);
    const other = mkdtempSync(join(folder, 'project-'));
    writeFileSync(join(other, 'package.json'), '{}');
    const block = known(
      blocksOf('README.md').find(({ text }) => text.includes('git+file:')),
      'the README installs from git',
    );
    const script = block.text.replace('/PATH/TO/THIS/CHECKOUT', commitWorkingTree());
    expect(await shell(other, `${script}\nwindtunnel init --example redis`)).toContain('wrote examples/redis');
    const filesIn = (cwd: string) => globSync('**', { cwd, exclude: ['node_modules'] }).sort();
    const files = filesIn(join(other, 'node_modules/@windtunnel/harness'));
    expect(files).toEqual(filesIn(installed().root));
    expect(files).toContain('CHANGELOG.md');
    // The project's later installs must be allowed to fetch from git too.
    expect(await shell(other, 'npm config get allow-git')).not.toContain('none');
  },
);

// Each Node with the npm that it ships, and npm 12. Node 22.11 is older than some optional packages ask for.
test.each([
  ['20.20.2', '10.8.2'],
  ['22.11.0', '10.9.0'],
  ['22.24.0', '10.9.11'],
  ['24.16.0', '11.13.0'],
  ['26.15.1', '11.21.3'],
  ['26.15.1', '12.2.3'],
])(
  'a clone tests, measures and packs with Node %s and npm %s',
  { tags: 'nightly', timeout: 900_000 },
  async (node, npmVersion) => {
    const shell = await installMachine(node, npmVersion);
    const clone = mkdtempSync(join(folder, 'clone-'));
    onTestFinished(() => rmSync(clone, { recursive: true, force: true }));
    await run('git', ['clone', '--quiet', commitWorkingTree(), clone]);
    expect(await shell(clone, 'npm ci && npm test -- src/runtime/text-search.test.ts')).toMatch(/[1-9]\d* passed, 0 failed/);
    expect(await shell(clone, 'npm run windtunnel -- micro breaker/permit-closed')).toContain('permit-closed');
    expect(await shell(clone, 'npm pack && tar -tf windtunnel-harness-*.tgz')).toContain('package/dist/src/cli/main.js');
    const version = await shell(clone, 'npm install --ignore-scripts >&2 && npx --no-install node --version');
    expect(version.trim()).toBe(process.version);
  },
);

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

test("npx installs no missing program in a checkout, even in CI and without the user's settings", async () => {
  const checkout = mkdtempSync(join(folder, 'bare-'));
  cpSync(join(ROOT, '.npmrc'), join(checkout, '.npmrc'));
  writeFileSync(join(checkout, 'package.json'), '{}');
  const stranger = mkdtempSync(join(folder, 'stranger-'));
  writeFileSync(join(stranger, 'package.json'), '{ "name": "stranger", "version": "1.0.0" }');
  const env = { PATH: process.env['PATH'], HOME: stranger, CI: 'true' };
  await expect(run('npx', ['--offline', '--package', stranger, 'true'], { cwd: checkout, env })).rejects.toThrow(
    /canceled due to missing packages/,
  );
});
