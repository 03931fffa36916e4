import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { runProgram } from '../../../runtime/program.ts';
import { confineToTree } from '../../../runtime/tree-programs.ts';
import { findMountProblem } from '../../systems/sandbox/machine-support.ts';
import { makeUserFolder } from '../../systems/sandbox/testing/user-folder.ts';
import { Random } from '../../../runtime/random.ts';
import { needing } from '../../../runtime/testing/loud-skips.ts';
import { listBenchmarks } from '../subjects/benchmarks/benchmarks.ts';
import { keepInstall, useKeptInstall } from './kept-installs.ts';
import { GatedRepository } from '../testing/gated-repository.ts';
import { runInSandbox } from './run-in-sandbox.ts';
import { prepareTrees, type TreeOptions } from './trees.ts';
import { tryModule } from './try-module.ts';

let repository: GatedRepository;
let folder: string;
beforeEach(() => {
  repository = new GatedRepository();
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'windtunnel-trees-')));
});
afterEach(() => {
  repository[Symbol.dispose]();
  rmSync(folder, { recursive: true, force: true });
});

const steps: string[] = [];
const prepare = (base: string, head: string | undefined, cleanup: AsyncDisposableStack, more: Partial<TreeOptions> = {}) =>
  prepareTrees(
    {
      checkout: repository.folder,
      base,
      head,
      prepare: undefined,
      folder,
      clock: systemClock,
      signal: new AbortController().signal,
      onStep: (step) => steps.push(step),
      ...more,
    },
    cleanup,
  );

const put = (path: string, content: unknown) => {
  const full = join(repository.folder, path);
  mkdirSync(dirname(full), { recursive: true });
  writeFileSync(full, typeof content === 'string' ? content : JSON.stringify(content));
};
const commit = () => repository.commit({ steps: 1, messages: 1 });
const worktrees = () => repository.git('worktree', 'list').split('\n').length;

test('each side has a folder of its own; HEAD has what is not committed yet, and the checkout stays as it is', async () => {
  put('.gitignore', 'ignored\n');
  const first = repository.commit({ steps: 111, messages: 1 });
  const second = repository.commit({ steps: 222, messages: 1 });
  repository.write({ steps: 333, messages: 1 });
  put('bench/new.ts', 'new');
  put('ignored', 'x');
  put('results/20260101T000000Z-abc1234/run.json', '{}');
  const status = repository.git('status', '--porcelain');
  const cleanup = new AsyncDisposableStack();
  const { base, head } = await prepare('HEAD~1', undefined, cleanup, { checkout: repository.bench });
  expect([base.commit, base.dirty, head.commit, head.dirty]).toEqual([first, false, second, true]);
  expect([base.project, head.project]).toEqual([join(base.folder, 'bench/'), join(head.folder, 'bench/')]);
  expect(readFileSync(join(base.project, 'work.ts'), 'utf8')).toContain('step < 111');
  expect(readFileSync(join(head.project, 'work.ts'), 'utf8')).toContain('step < 333');
  expect(['bench/new.ts', 'ignored', 'results'].map((path) => existsSync(join(head.folder, path)))).toEqual([true, false, false]);
  expect(repository.git('status', '--porcelain')).toBe(status);
  await cleanup.disposeAsync();
  expect([existsSync(base.folder), existsSync(head.folder), worktrees()]).toEqual([false, false, 1]);
});

test('two commits are checked out, without what is not committed', async () => {
  repository.commit({ steps: 111, messages: 1 });
  repository.commit({ steps: 222, messages: 1 });
  repository.write({ steps: 333, messages: 1 });
  await using cleanup = new AsyncDisposableStack();
  const { base, head } = await prepare('main~1', 'main', cleanup);
  expect(head.dirty).toBe(false);
  for (const [tree, count] of [[base, 111] as const, [head, 222] as const])
    expect(readFileSync(join(tree.folder, 'bench', 'work.ts'), 'utf8')).toContain(`step < ${count}`);
});

/** A project with a workspace and one installed package, as npm would leave it. */
function installed(version: string): void {
  put('.gitignore', 'node_modules\n');
  // Git hooks are no part of what is measured.
  const scripts = { prepare: 'husky', postinstall: 'simple-git-hooks' };
  put('package.json', { name: 'shop', workspaces: ['packages/*'], dependencies: { dep: '1.0.0' }, scripts });
  put('packages/work/package.json', { name: 'work', version: '1.0.0' });
  const listed = { '': { dependencies: { dep: '1.0.0' } }, 'packages/work': { version: '1.0.0' } };
  const packages = {
    ...listed,
    'node_modules/dep': { version: '1.0.0' },
    'node_modules/work': { resolved: 'packages/work', link: true },
  };
  put('package-lock.json', { lockfileVersion: 3, packages });
  put('node_modules/.package-lock.json', { lockfileVersion: 3, packages });
  put('node_modules/dep/package.json', { name: 'dep', version });
  execFileSync('ln', ['-s', '../packages/work', 'work'], { cwd: join(repository.folder, 'node_modules') });
}

test('what is installed is copied when it is what the lock file says, and links to packages of the workspace lead to its own', async () => {
  installed('v1.0.0');
  commit();
  steps.length = 0;
  await using cleanup = new AsyncDisposableStack();
  const { base, head } = await prepare('HEAD', undefined, cleanup);
  for (const tree of [base, head]) {
    const modules = join(tree.folder, 'node_modules');
    expect(lstatSync(modules).isDirectory()).toBe(true);
    expect(realpathSync(join(modules, 'work'))).toBe(join(tree.folder, 'packages', 'work'));
    expect(readFileSync(join(modules, 'dep', 'package.json'), 'utf8')).toContain('1.0.0');
  }
  expect(steps.filter((step) => step.startsWith('installing'))).toEqual([]);
});

test.runIf(needing('mount namespaces', findMountProblem() === undefined, 'sharing node_modules'))(
  'benchmarks share an install without packages of the project, and cannot change it; a build gets a copy',
  async () => {
    const packages = { '': { dependencies: { dep: '1.0.0' } }, 'node_modules/dep': { version: '1.0.0' } };
    put('.gitignore', 'node_modules\n');
    put('package.json', { dependencies: { dep: '1.0.0' } });
    for (const file of ['package-lock.json', 'node_modules/.package-lock.json']) put(file, { lockfileVersion: 3, packages });
    put('node_modules/dep/package.json', { name: 'dep', version: '1.0.0' });
    put('node_modules/dep/index.js', "require('node:fs').writeFileSync(`${__dirname}/written`, '');");
    put('bench/dep.mjs', "import 'dep'; export default { prepare: () => ({ benchmarks: [{ name: 'a', operation() {} }] }) };");
    commit();
    const modules = join(repository.folder, 'node_modules');
    {
      await using cleanup = new AsyncDisposableStack();
      const { base, head, checkout } = await prepare('HEAD', undefined, cleanup);
      expect([base, head].map((tree) => realpathSync(join(tree.folder, 'node_modules')))).toEqual([modules, modules]);
      const around = { clock: systemClock, signal: new AbortController().signal, random: new Random(1), core: undefined };
      const listed = await listBenchmarks({ base: base.project, head: head.project, checkout }, { filter: 'dep/' }, around);
      expect([listed.both.map(({ id }) => id), listed.broken]).toEqual([['dep/a'], []]);
    }
    expect(readdirSync(join(modules, 'dep')).sort()).toEqual(['index.js', 'package.json']);
    await using cleanup = new AsyncDisposableStack();
    const { head } = await prepare('HEAD', undefined, cleanup, { prepare: 'true' });
    expect(lstatSync(join(head.folder, 'node_modules')).isDirectory()).toBe(true);
  },
);

test('a new version of the project itself starts no install', async () => {
  installed('1.0.0');
  commit();
  const lock = JSON.parse(readFileSync(join(repository.folder, 'package-lock.json'), 'utf8')) as { packages: { '': object } };
  const version = '2.0.0';
  put('package-lock.json', { ...lock, version, packages: { ...lock.packages, '': { ...lock.packages[''], version } } });
  await using cleanup = new AsyncDisposableStack();
  const onStep = (step: string) => expect(step).not.toMatch(/^installing/);
  const { base } = await prepare('HEAD', undefined, cleanup, { onStep });
  expect(existsSync(join(base.folder, 'node_modules'))).toBe(true);
});

test.for([undefined, 'ln built.txt linked.txt'])('a tree has no hard links, with --prepare %s', async (command) => {
  installed('1.0.0');
  put('built.txt', '');
  commit();
  await using cleanup = new AsyncDisposableStack();
  const { base, head } = await prepare('HEAD', undefined, cleanup, { prepare: command });
  for (const tree of [base, head]) {
    expect(['node_modules/dep/package.json', 'built.txt'].map((path) => statSync(join(tree.folder, path)).nlink)).toEqual([1, 1]);
    expect(existsSync(join(tree.folder, 'linked.txt'))).toBe(command !== undefined);
  }
});

test(
  'a side keeps its writes to the checkout, the active Python and the other tree to itself',
  { skip: findMountProblem() !== undefined },
  async () => {
    put('data', '');
    commit();
    const python = makeUserFolder({ 'pyvenv.cfg': '' });
    vi.stubEnv('VIRTUAL_ENV', python);
    onTestFinished(() => void vi.unstubAllEnvs());
    const files = [
      join(repository.folder, 'data'),
      join(python, 'pyvenv.cfg'),
      join(folder, 'base/data'),
      join(folder, 'head/data'),
    ];
    await using cleanup = new AsyncDisposableStack();
    const { head } = await prepare('HEAD', undefined, cleanup, { prepare: `basename "$PWD" | tee -a ${files.join(' ')}` });
    const seen = 'head\nhead\nbase\nhead\nhead\n';
    expect(await runInSandbox('build', ['cat', ...files], { cwd: head.folder })).toBe(seen);
    const timed = confineToTree(head.folder, { command: ['cat', ...files], cwd: head.folder, env: process.env });
    expect(await runProgram(timed.command)).toBe(seen);
    expect(files.map((file) => readFileSync(file, 'utf8'))).toEqual(['', '', 'base\n', 'head\n']);
  },
);

test('a scenario of BASE that changes a file of the user is refused', { skip: findMountProblem() !== undefined }, async () => {
  const notes = join(makeUserFolder({ notes: 'mine' }), 'notes');
  const write = (path: string) => `import { writeFileSync } from 'node:fs'; writeFileSync(${JSON.stringify(path)}, 'lost');`;
  put('harmful.scenario.mjs', "import './helper.mjs';");
  put('helper.mjs', write(notes));
  put('harmless.scenario.mjs', write(`${notes}-new`));
  commit();
  put('helper.mjs', '');
  put('harmless.scenario.mjs', '');
  await using cleanup = new AsyncDisposableStack();
  const trees = await prepare('HEAD', undefined, cleanup, { patterns: [] });
  await expect(tryModule(join(trees.base.folder, 'harmful.scenario.mjs'), 'base', trees)).rejects.toThrow(
    `harmful.scenario.mjs of BASE was not loaded, because in a trial in the sandbox it changed ${notes}`,
  );
  await tryModule(join(trees.base.folder, 'harmless.scenario.mjs'), 'base', trees);
  expect(readFileSync(notes, 'utf8')).toBe('mine');
});

test('without overlays, the gate says once what stays exposed', async () => {
  commit();
  vi.stubEnv('WINDTUNNEL_MOUNTS', 'off');
  vi.stubEnv('WINDTUNNEL_EXPOSURE_NOTED', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  const notes: string[] = [];
  await using cleanup = new AsyncDisposableStack();
  await prepare('HEAD', undefined, cleanup, { onNote: (note) => notes.push(note) });
  expect(notes).toEqual([expect.stringContaining('by an absolute path can change it')]);
});

test('a package of another version than the lock file says is not copied: the package manager is asked, and its refusal told', async () => {
  installed('0.9.0');
  commit();
  steps.length = 0;
  await using cleanup = new AsyncDisposableStack();
  // npm finds no such package, because the lock file names no source for it.
  const offline = { ...process.env, npm_config_offline: 'true' };
  Object.assign(process.env, offline);
  try {
    await expect(prepare('HEAD', undefined, cleanup)).rejects.toThrow(/^npm install .* failed in /);
  } finally {
    delete process.env['npm_config_offline'];
  }
  expect(steps.at(-1)).toMatch(/^installing the dependencies of .* with npm$/);
});

test.each([
  ['a lock file that is out of date', { dependencies: { dep: '2.0.0' } }],
  ['a script that runs after an install', { scripts: { postinstall: 'true' } }],
])('%s: what is installed is not copied', async (_, changed) => {
  installed('1.0.0');
  put('package.json', { name: 'shop', workspaces: ['packages/*'], dependencies: { dep: '1.0.0' }, ...changed });
  commit();
  steps.length = 0;
  const abort = new AbortController();
  const onStep = (step: string) => step.startsWith('installing') && abort.abort(new Error('it installs'));
  await using cleanup = new AsyncDisposableStack();
  await expect(prepare('HEAD', undefined, cleanup, { onStep, signal: abort.signal })).rejects.toThrow('it installs');
});

/** Commits a project whose npm only writes the lock file into a package, and counts its calls. */
function withOwnNpm(lock: string, manifest: object = {}): void {
  put('.gitignore', 'node_modules\n');
  put('package.json', { dependencies: { dep: '*' }, ...manifest });
  put('package-lock.json', lock);
  const script = `#!/bin/sh\nmkdir -p node_modules/dep; cp package-lock.json node_modules/dep/lock; printf x >> ${folder}/installs`;
  put('node_modules/.bin/npm', script);
  chmodSync(join(repository.folder, 'node_modules/.bin/npm'), 0o755);
  commit();
}

async function installedBy(base: string, more?: Partial<TreeOptions>): Promise<[string, string, number]> {
  await using cleanup = new AsyncDisposableStack();
  const trees = await prepare(base, undefined, cleanup, more);
  const lockIn = (tree: string) => readFileSync(join(tree, 'node_modules/dep/lock'), 'utf8');
  return [lockIn(trees.base.folder), lockIn(trees.head.folder), statSync(join(folder, 'installs')).size];
}

test.each([{ name: 'shop' }, undefined])(
  'a folder with its own lock file gets the packages of each commit, below %j',
  async (root) => {
    put('.gitignore', 'node_modules\n');
    if (root !== undefined) put('package.json', root);
    for (const place of ['server', 'example']) put(`${place}/package.json`, { dependencies: { dep: '*' } });
    put('example/package-lock.json', 'never installed');
    put('server/node_modules/dep/lock', "the user's");
    put('server/node_modules/.bin/npm', '#!/bin/sh\nmkdir -p node_modules/dep; cp package-lock.json node_modules/dep/lock');
    chmodSync(join(repository.folder, 'server/node_modules/.bin/npm'), 0o755);
    for (const lock of ['1', '2']) {
      put('server/package-lock.json', lock);
      commit();
    }
    await using cleanup = new AsyncDisposableStack();
    const { base, head } = await prepare('HEAD~1', undefined, cleanup);
    expect([base, head].map((tree) => readFileSync(join(tree.folder, 'server/node_modules/dep/lock'), 'utf8'))).toEqual([
      '1',
      '2',
    ]);
    expect(existsSync(join(head.folder, 'example/node_modules'))).toBe(false);
  },
);

test('a stray lock file in a package of the workspace starts no install', async () => {
  installed('1.0.0');
  put('packages/work/package-lock.json', '{}');
  put('packages/work/package.json', { name: 'work', version: '1.0.0', dependencies: {} });
  put('packages/work/node_modules/inner/index.js', '');
  commit();
  steps.length = 0;
  await using cleanup = new AsyncDisposableStack();
  const { base } = await prepare('HEAD', undefined, cleanup);
  expect(existsSync(join(base.folder, 'packages/work/node_modules/inner'))).toBe(true);
  expect(steps.filter((step) => step.startsWith('installing'))).toEqual([]);
});

test('an install is kept for the other side and for later gates, and a build cannot change it', async () => {
  withOwnNpm('1');
  expect(await installedBy('HEAD', { prepare: 'printf + >> node_modules/dep/lock' })).toEqual(['1+', '1+', 1]);
  withOwnNpm('2');
  expect(await installedBy('HEAD~1')).toEqual(['1', '2', 2]);
  expect(await installedBy('HEAD~1')).toEqual(['1', '2', 2]);
});

test.each([{ scripts: { postinstall: 'patch-package' } }, { dependencies: { dep: 'file:dep.tgz' } }])(
  'an install is not kept with %j',
  async (manifest) => {
    withOwnNpm('1', manifest);
    expect(await installedBy('HEAD')).toEqual(['1', '1', 2]);
  },
);

/** Lets npm fail where the lock file says so, unless it leaves out the install scripts. */
function withFailingScript(lock: string): void {
  withOwnNpm(lock);
  const fail = 'case "$*" in *--ignore-scripts) ;; *) ! grep -q fails package-lock.json ;; esac';
  put('node_modules/.bin/npm', `${readFileSync(join(repository.folder, 'node_modules/.bin/npm'), 'utf8')}; ${fail}`);
}

test('install scripts that fail in BASE are left out, and such an install is not kept', async () => {
  withFailingScript('fails');
  expect(await installedBy('HEAD')).toEqual(['fails', 'fails', 4]);
  await using cleanup = new AsyncDisposableStack();
  expect((await prepare('HEAD', undefined, cleanup)).isolation.warnings).toEqual([
    expect.stringContaining('without their scripts'),
  ]);
});

test('an install script that fails only in HEAD fails the gate', async () => {
  withFailingScript('works');
  withFailingScript('fails');
  await expect(installedBy('HEAD~1')).rejects.toThrow(/^npm install .* failed in .*head/);
});

const PNPM_LOCK = 'importers:\n  .:\n    dependencies:\n      dep:\n        specifier: ^1.0.0\npackages:\n';

test.for([
  ['no lock file', {}, '^1.0.0', true],
  ['no lock file, and another range in HEAD', {}, '^2.0.0', false],
  ["pnpm's lock file", { 'pnpm-lock.yaml': PNPM_LOCK, 'node_modules/.pnpm/lock.yaml': PNPM_LOCK }, '^1.0.0', true],
  ["pnpm's newer lock file", { 'pnpm-lock.yaml': PNPM_LOCK, 'node_modules/.pnpm/lock.yaml': 'older' }, '^1.0.0', false],
])("with %s, the checkout's packages may spare an install", async ([, files, range, isSpared]) => {
  put('.gitignore', 'node_modules\n');
  put('package.json', { dependencies: { dep: '^1.0.0' } });
  put('node_modules/dep/package.json', { name: 'dep', version: '1.0.0' });
  for (const [name, text] of Object.entries(files)) put(name, text);
  commit();
  put('package.json', { dependencies: { dep: range } });
  const abort = new AbortController();
  const onStep = (step: string) => step.startsWith('installing') && abort.abort();
  await using cleanup = new AsyncDisposableStack();
  await prepare('HEAD', undefined, cleanup, { onStep, signal: abort.signal }).catch(() => {});
  expect(!abort.signal.aborted).toBe(isSpared && ('pnpm-lock.yaml' in files || findMountProblem() === undefined));
});

test('--prepare runs the programs of its own commit', async () => {
  for (const version of [1, 2]) {
    put('bin/make-shop', `#!/bin/sh\nprintf ${version} > built`);
    chmodSync(join(repository.folder, 'bin/make-shop'), 0o755);
    commit();
  }
  vi.stubEnv('PATH', `${repository.folder}/bin:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await using cleanup = new AsyncDisposableStack();
  const { base, head } = await prepare('HEAD~1', undefined, cleanup, { prepare: 'make-shop' });
  expect([base, head].map((tree) => readFileSync(join(tree.folder, 'built'), 'utf8'))).toEqual(['1', '2']);
});

test('only the four latest installs are kept', async () => {
  for (const at of [1, 2, 3, 4, 5]) {
    await keepInstall(join(folder, `${at}`), async () => {});
    utimesSync(join(folder, `${at}`), at, at);
    if (at === 4) await useKeptInstall(join(folder, '1'));
  }
  expect(readdirSync(folder)).toEqual(['1', '3', '4', '5']);
});

test('a package outside of the repository is the one of the checkout', async () => {
  const outside = `${repository.folder}-outside`;
  mkdirSync(outside);
  try {
    writeFileSync(join(outside, 'package.json'), '{ "name": "out", "version": "1.0.0" }');
    put('package.json', { name: 'shop', dependencies: { out: `file:../${basename(outside)}` } });
    commit();
    await using cleanup = new AsyncDisposableStack();
    const { base } = await prepare('HEAD', undefined, cleanup);
    expect(realpathSync(join(base.folder, 'node_modules', 'out'))).toBe(outside);
  } finally {
    rmSync(outside, { recursive: true });
  }
});

test('each side has the submodule of its commit, and HEAD also what is not committed in it', async () => {
  using library = new GatedRepository();
  library.commit({ steps: 111, messages: 1 });
  repository.git('-c', 'protocol.file.allow=always', 'submodule', '--quiet', 'add', library.folder, 'library');
  commit();
  put('library/bench/work.ts', 'step < 222');
  await using cleanup = new AsyncDisposableStack();
  const { base, head } = await prepare('HEAD', undefined, cleanup);
  const read = (root: string) => readFileSync(join(root, 'library', 'bench', 'work.ts'), 'utf8');
  expect([read(base.folder), read(head.folder)]).toEqual([expect.stringContaining('step < 111'), 'step < 222']);
  expect([base.dirty, head.dirty]).toEqual([false, true]);
  await cleanup.disposeAsync();
  expect(execFileSync('git', ['worktree', 'list'], { cwd: join(repository.folder, 'library'), encoding: 'utf8' })).not.toContain(
    folder,
  );
});

test('a missing worktree of the user stays registered, whatever its name, and a link to packages is not followed', async () => {
  put('package.json', '\uFEFF{ "dependencies": {} }');
  put('package-lock.json', { packages: { '': {} } });
  mkdirSync(join(folder, 'packages'));
  writeFileSync(join(folder, 'packages/.package-lock.json'), '{ "packages": {} }');
  symlinkSync(join(folder, 'packages'), join(repository.folder, 'node_modules'));
  put('.gitignore', 'node_modules/\n');
  commit();
  repository.git('worktree', 'add', '--detach', join(folder, 'windtunnel-gate-fix'));
  rmSync(join(folder, 'windtunnel-gate-fix'), { recursive: true });
  const cleanup = new AsyncDisposableStack();
  const { head } = await prepare('HEAD', undefined, cleanup);
  expect(lstatSync(join(head.folder, 'node_modules')).isDirectory()).toBe(true);
  await cleanup.disposeAsync();
  expect(worktrees()).toBe(2);
});

test('a tree of which git removed only a part goes away', async () => {
  commit();
  const cleanup = new AsyncDisposableStack();
  const { base } = await prepare('HEAD', undefined, cleanup);
  rmSync(join(base.folder, '.git'));
  await cleanup.disposeAsync();
  expect([worktrees(), existsSync(base.folder)]).toEqual([1, false]);
});

test('what is no commit, and an abort, leave nothing', async () => {
  commit();
  const cleanup = new AsyncDisposableStack();
  await expect(prepare('nonsense', undefined, cleanup)).rejects.toThrow("--base 'nonsense' is not a commit of");
  await expect(prepare('-q', undefined, cleanup)).rejects.toThrow("--base '-q' is not a commit of");
  await expect(prepare('HEAD', 'nonsense', cleanup)).rejects.toThrow("--head 'nonsense' is not a commit of");
  const abort = new AbortController();
  abort.abort(new Error('enough'));
  await expect(prepare('HEAD', undefined, cleanup, { signal: abort.signal })).rejects.toThrow('enough');
  await cleanup.disposeAsync();
  expect(worktrees()).toBe(1);
});

test('in a shallow clone the advice gets the commit', async () => {
  commit();
  commit();
  repository.git('branch', 'release');
  commit();
  const clone = join(folder, 'clone');
  execFileSync('git', ['clone', '--quiet', '--depth', '1', `file://${repository.folder}`, clone]);
  await using cleanup = new AsyncDisposableStack();
  const { message } = await prepare('release', undefined, cleanup, { checkout: clone }).then(
    () => new Error('it has the branch'),
    (error: Error) => error,
  );
  const [, advice = '', option = ''] = /run '(git fetch .*)', and use (--base \S+)$/.exec(message) ?? [];
  execFileSync('sh', ['-c', advice], { cwd: clone, stdio: 'ignore' });
  const { base } = await prepare(option.replace('--base ', ''), undefined, cleanup, { checkout: clone });
  expect(base.commit).toBe(repository.git('rev-parse', 'release'));
  const first = repository.git('rev-parse', 'HEAD~2');
  await expect(prepare(first, undefined, cleanup, { checkout: clone })).rejects.toThrow(
    `run 'git fetch --depth 1 origin ${first}'`,
  );
  await expect(prepare('HEAD~1', undefined, cleanup, { checkout: clone })).rejects.toThrow('git fetch --unshallow');
  // The only local branch of a clone is the one that was checked out.
  await expect(prepare('release', undefined, cleanup, { checkout: clone })).rejects.toThrow('there is --base origin/release');
});

test.for<[string, string, Partial<TreeOptions>, RegExp]>([
  ['names the entry for BASE', 'true', { excusesBase: () => Promise.resolve(false) }, /failed in base[^]*"benchmark": "BASE"/],
  ['is not excused in HEAD', 'false', {}, /failed in head/],
  ['is not excused for benchmarks', 'true', { patterns: undefined }, /failed in base(?![^]*accepted)/],
])('a failed build %s', async ([, script, more, message]) => {
  commit();
  put('build.sh', script);
  await using cleanup = new AsyncDisposableStack();
  const options = { prepare: 'sh build.sh', patterns: [], excusesBase: () => Promise.resolve(true), ...more };
  await expect(prepare('HEAD', undefined, cleanup, options)).rejects.toThrow(message);
});
