import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { Guard } from '../members/guard.ts';
import { findMountProblem, findNetworkProblem } from './machine-support.ts';
import { APP_POLICY } from './policy.ts';
import { Sandbox } from './sandbox.ts';
import { makeUserFolder } from './testing/user-folder.ts';

const skip = (findMountProblem() ?? findNetworkProblem()) !== undefined;

afterEach(() => void vi.unstubAllEnvs());

async function openSandbox(folder: string) {
  const guard = new Guard();
  const sandbox = await Sandbox.open({ policy: APP_POLICY, sharesNetwork: false, project: [folder], kept: [], clock });
  onTestFinished(() => Promise.all([sandbox[Symbol.asyncDispose](), guard.close()]).then(() => {}));
  const start = (args: readonly string[], variables = {}) =>
    sandbox.start('application', args, { folder, environment: { ...process.env, ...variables }, guard });
  const run = async (args: readonly string[], variables = {}) => {
    const handle = await start(args, variables);
    const [stdout, stderr, end] = await Promise.all([text(handle.stdout), text(handle.stderr), handle.ended]);
    return { output: stdout + stderr, ...end };
  };
  return { sandbox, start, run };
}

test('a program gets its variables, its stop signal and its own way to end', { skip }, async () => {
  const { start, run } = await openSandbox(makeUserFolder({}));
  const variables = { 'npm_config_@shop:registry': 'a b' };
  expect(await run(['printenv', 'npm_config_@shop:registry'], variables)).toEqual({ output: 'a b\n', code: 0, signal: null });
  expect(await run(['sh', '-c', 'exit 7'])).toEqual({ output: '', code: 7, signal: null });
  expect(await run(['sh', '-c', 'kill -KILL $$'])).toEqual({ output: '', code: null, signal: 'SIGKILL' });
  const handle = await start(['sh', '-c', 'trap "exit 3" TERM; echo ready; sleep 600 & wait']);
  handle.stdout.once('data', () => handle.kill('SIGTERM'));
  expect((await handle.ended).code).toBe(3);
});

test('a program finds itself in /proc by its own process id', { skip }, async () => {
  const { run } = await openSandbox(makeUserFolder({}));
  expect(await run(['sh', '-c', 'exec cat /proc/$$/comm'])).toMatchObject({ output: 'cat\n' });
});

test('a value of --allow-outside that opens no folder is named', async () => {
  const top = makeUserFolder({});
  vi.stubEnv('WINDTUNNEL_ALLOW_OUTSIDE', `${top},${top}/exports,src,db.example.com`);
  const notes: string[] = [];
  const choices = { policy: APP_POLICY, files: 'shared', sharesNetwork: true } as const;
  await using _sandbox = await Sandbox.open({ ...choices, project: [top], kept: [], clock, onNote: (note) => notes.push(note) });
  expect(notes).toEqual([
    expect.stringContaining(`${top}/exports, which does not exist`),
    expect.stringContaining(resolve('src')),
  ]);
});

test('a cache gains the new entries of a program, and loses none', { skip }, async () => {
  const top = makeUserFolder({ 'shop/main.js': '', 'cache/tool/changed': 'mine', 'cache/tool/removed': 'mine' });
  vi.stubEnv('XDG_CACHE_HOME', join(top, 'cache'));
  const { sandbox, run } = await openSandbox(join(top, 'shop'));
  const script = 'cd ../cache/tool; echo other > changed; rm removed; mkdir new; echo added > new/entry; touch ../../outside';
  expect((await run(['sh', '-ec', script])).code).toBe(0);
  await sandbox[Symbol.asyncDispose]();
  const read = (path: string) => readFileSync(join(top, 'cache/tool', path), 'utf8');
  expect(readdirSync(join(top, 'cache/tool')).sort()).toEqual(['changed', 'new', 'removed']);
  expect(['changed', 'removed', 'new/entry'].map(read)).toEqual(['mine', 'mine', 'added\n']);
  expect(existsSync(join(top, 'outside'))).toBe(false);
});
