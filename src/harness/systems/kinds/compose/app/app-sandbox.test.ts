import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock as clock } from '../../../../../runtime/clock.ts';
import { LaunchError } from '../../../running-system.ts';
import { findMountProblem } from '../../../sandbox/machine-support.ts';
import { makeUserFolder } from '../../../sandbox/testing/user-folder.ts';
import { AppSandbox, launchOnCopyIfNeeded } from './app-sandbox.ts';
import { noteExposure } from './exposure.ts';
import type { HostApp } from './options.ts';

afterEach(() => void vi.unstubAllEnvs());

function makeApp(mounts = 'off', noted = 'files processes') {
  const top = makeUserFolder({ 'shop-cache/main.js': '', 'tmp/other': '' });
  for (const [name, value] of Object.entries({ WINDTUNNEL_MOUNTS: mounts, TMPDIR: join(top, 'tmp'), PATH: '/usr/bin:/bin' }))
    vi.stubEnv(name, value);
  vi.stubEnv('WINDTUNNEL_EXPOSURE_NOTED', noted);
  const root = join(top, 'shop-cache');
  const notes: string[] = [];
  const steps: string[] = [];
  const context = { clock, onNote: (note: string) => notes.push(note), onStep: (step: string) => steps.push(step) };
  return {
    top,
    root,
    notes,
    steps,
    open: (files?: HostApp['files']) => AppSandbox.open({ root, files, command: root, sharesNetwork: true }, context),
  };
}

function execute(path: string, statement: string): void {
  using database = new DatabaseSync(path);
  database.exec(statement);
}

test("a change of the user's database refuses this launch and later ones, unless the files are shared", async () => {
  const { root, open } = makeApp();
  const path = join(root, 'notes');
  execute(path, 'create table one (id)');
  await using files = await open();
  execute(files.sandbox.rewrite(path), 'create table two (id)');
  expect(files.findExposedWrite([])).toBeUndefined();
  execute(path, 'create table two (id)');
  expect(files.findExposedWrite([])?.message).toContain(path);
  await expect(open()).rejects.toThrow('--app-files shared');
  await using shared = await open('shared');
  expect(shared.findExposedWrite([])).toBeUndefined();
});

test('a changed file that an editor may have saved is only named', async () => {
  const { root, open, notes } = makeApp();
  {
    await using files = await open();
    writeFileSync(join(root, 'main.js'), 'edited');
    expect(files.findExposedWrite([])).toBeUndefined();
  }
  expect(notes).toEqual([expect.stringContaining('main.js changed while app ran')]);
});

test.skipIf(process.platform !== 'linux').for([
  ['shop-cache/main.js', true],
  ['shop-cache/server.log', false],
  ['outside.db', true],
  ['outside.lock', false],
  ['tmp/scratch.db', false],
] as const)('%s is open for writing, which stops the application: %s', async ([name, stops]) => {
  const { top, open } = makeApp();
  if (name.endsWith('.db')) execute(join(top, name), 'create table one (id)');
  await using files = await open();
  const descriptor = openSync(join(top, name), 'a');
  onTestFinished(() => closeSync(descriptor));
  expect(files.findExposedWrite([{ root: process.pid }]) !== undefined).toBe(stops);
});

test('a start that fails with EXDEV is tried once more, on a copy', { skip: findMountProblem() !== undefined }, async () => {
  const { open, steps } = makeApp('');
  const launching = launchOnCopyIfNeeded(async () => {
    await using files = await open();
    steps.push('start');
    files.sandbox.hear("Error: EXDEV: cross-device link not permitted, rename 'dist'");
    throw new LaunchError('app ended');
  });
  await expect(launching).rejects.toThrow('app ended');
  expect(steps).toEqual(['start', 'copying the project', 'start']);
});

test('without mounts, an overlay is refused, and what stays exposed is said once', async () => {
  const { open, notes } = makeApp('off', '');
  await expect(open('overlay')).rejects.toThrow('Use --app-files copy');
  for (const files of ['shared', undefined, 'copy'] as const)
    noteExposure({ command: 'npm start', cwd: '.', network: 'shared', files }, (note) => notes.push(note));
  expect(notes).toEqual([expect.stringContaining('an absolute path')]);
});
