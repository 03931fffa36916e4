// Builds images of a workspace, and loads a server from an agent in them. The agent shares this
// machine's network. Needs a Docker engine and a base image: see testing/base-image.ts.

import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { globSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { packageIn, SEEN, WORKSPACE, writeTree } from '../../harness/systems/packaging/testing/project.ts';
import { baseImage } from '../../harness/systems/testing/base-image.ts';
import { listen } from '../../runtime/listen.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { start, windtunnelIn } from '../testing/windtunnel.ts';

const { problem } = await baseImage();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: ${problem}, so windtunnel image was NOT tested\n\n`);

const BUILD_MS = 600_000;
const TAG = `windtunnel-test:${randomUUID()}`;

const docker = async (...args: string[]) => {
  const { stdout, stderr } = await promisify(execFile)('docker', args);
  return (stdout + stderr).trim();
};

describe.skipIf(problem !== undefined)('windtunnel image', { timeout: BUILD_MS }, () => {
  const cleanup = new AsyncDisposableStack();
  const heard: string[] = [];
  let root: string;
  let url: string;
  let agent: string;
  let container: string;

  const scenario = (imports: string, text: string) => `${imports}
export default { name: 'shop', description: 'For a test.', system: { kind: 'external' }, warmup: 0, loads: { load: {
  executor: 'shared-iterations', vus: 1, iterations: 2,
  workload: { kind: 'function', run: async () => void (await fetch('${url}/' + encodeURIComponent(${text}))) },
} } };`;

  async function windtunnel(...args: string[]) {
    const running = start(args, { cwd: root });
    return { code: (await running.ended).code, out: running.out(), all: running.out() + running.err() };
  }
  const run = (...args: string[]) => windtunnel('run', ...args, '--agents', agent, '--agent-token-file', 'token');

  beforeAll(async () => {
    root = cleanup.adopt(makeTemporaryFolder('test'), (path) => rmSync(path, { recursive: true }));
    const server = cleanup.use(
      createServer((request, response) => {
        heard.push(decodeURIComponent(request.url?.slice(1) ?? ''));
        response.end();
      }),
    );
    url = `http://127.0.0.1:${await listen(server)}`;
    const token = randomUUID();
    writeTree(root, { ...WORKSPACE, token, 'load/shop.ts': scenario(`import { seen } from './seen.js';`, 'await seen()') });
    const built = await windtunnel('image', 'load/shop.ts', '--tag', TAG);
    expect(built, built.all).toMatchObject({ code: 0, out: `${TAG}\n` });
    cleanup.defer(async () => void (await docker('image', 'rm', TAG)));
    const command = `echo ${token} > /tmp/token && exec node bin/windtunnel.js agent --listen 127.0.0.1:0 --token-file /tmp/token`;
    container = await docker('run', '--detach', '--network=host', '--entrypoint=sh', TAG, '-c', command);
    cleanup.defer(async () => void (await docker('rm', '--force', container).catch(() => '')));
    const listening = async () =>
      (await docker('logs', container)).match(/agent on (\S+);/)?.[1] ?? expect.fail('it does not listen');
    agent = await vi.waitFor(listening, { timeout: 60_000, interval: 300 });
  }, BUILD_MS);
  afterAll(() => cleanup.disposeAsync());

  test('every import gets on the agent what it gets here', async () => {
    const { code, all } = await run('load/shop.ts');
    expect(code, all).toBe(0);
    expect(heard.splice(0)).toEqual([SEEN, SEEN]);
  });

  test('nothing else of the project is in the image', async () => {
    const search = `grep -rlE 'of-the-project|unused 1.0|types-only 1.0|function seen.step' /node_modules /app; ls /node_modules`;
    const found = await docker('run', '--rm', '--network=none', '--entrypoint=sh', TAG, '-c', search);
    expect(found.split('\n')).toEqual(['@shop', 'codec', 'late', 'leaf', 'renamed', 'yaml']);
  });

  test('a package that the image lacks is named before the load, and another version after it', async () => {
    writeTree(root, {
      'load/more.ts': scenario('', `(await import('unused')).default`),
      ...packageIn('newer/node_modules/late', 'late 2.0.0'),
      'newer/shop.mts': scenario(`import late from 'late';`, 'late'),
    });
    const lacking = await run('load/more.ts');
    expect(lacking.code).toBe(1);
    expect(lacking.all.replaceAll(/\s+/g, ' ')).toContain(
      `the agent ${agent} has no package unused, which the scenario imports: build the agents' image with npx --no-install windtunnel image load/more.ts`,
    );
    expect(heard).toEqual([]);
    const newer = await run('newer/shop.mts', '--reporter', 'json');
    expect(newer.code, newer.all).toBe(0);
    expect(newer.out).toContain('has version 1.0.0 of the package late, but this machine has 2.0.0');
  });

  test('Ctrl-C ends a build, which leaves no image', { tags: 'nightly' }, async () => {
    const name = `slow-${randomUUID()}`;
    writeTree(root, {
      // The build imports a package that is bound to a platform.
      ...packageIn(`node_modules/${name}`, `${name} 1.0.0`, [], { os: ['linux'] }),
      [`node_modules/${name}/index.js`]: 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300_000);',
      'load/slow.ts': scenario('', `await import('${name}')`),
    });
    const build = start(['image', 'load/slow.ts'], { cwd: root });
    const commands = () => docker('ps', '--no-trunc', '--format={{.Command}}');
    await expect.poll(commands, { timeout: 300_000, interval: 500 }).toContain(name);
    build.child.kill('SIGINT');
    expect(await build.ended).toMatchObject({ code: 105 });
    expect(await commands()).not.toContain(name);
    expect(await nameless(name)).toEqual([]);
  });

  test(
    'an addon of another platform fails the build, which leaves no image; one that fits is taken',
    { tags: 'nightly' },
    async () => {
      const name = `native-${randomUUID()}`;
      writeTree(root, {
        ...packageIn(`node_modules/${name}`, `${name} 1.0.0`),
        // As on macOS.
        [`node_modules/${name}/build/darwin.node`]: Buffer.concat([Buffer.from('cffaedfe', 'hex'), Buffer.alloc(1_000)]),
        'load/native.ts': scenario(`import native from '${name}';`, 'native'),
      });
      const before = await docker('image', 'inspect', '--format={{.Id}}', TAG);
      const refused = await windtunnel('image', 'load/native.ts', '--tag', TAG);
      expect(refused.code).toBe(1);
      expect(refused.all).toMatch(/the package native-\S+ has native code that does not load in the image.*invalid ELF header/);
      expect(await nameless(name)).toEqual([]);

      const [real = ''] = globSync(join(import.meta.dirname, '../../../node_modules/@oxfmt/binding-linux-*-gnu/*.node'));
      writeTree(root, { [`node_modules/${name}/build/linux.node`]: readFileSync(real) });
      await docker('rm', '--force', container);
      const taken = await windtunnel('image', 'load/native.ts', '--tag', TAG);
      expect(taken.code, taken.all).toBe(0);
      // It has lost its name to the new one.
      await expect(docker('image', 'inspect', before)).rejects.toThrow(/no such image/i);
    },
  );

  test.each([
    [['gone.ts'], 104, 'gone.ts: cannot be loaded: there is no such file'],
    [['load/pg.ts'], 1, "load/pg.ts imports 'pg', which is not installed"],
    [['--package', 'pg'], 1, "--package takes the name of a package that is installed here, not 'pg'"],
    [['--tag', 'My Agent'], 1, "--tag takes a name such as registry.example/agent:1, not 'My Agent'"],
  ])('%j is refused', async (args, code, message) => {
    writeTree(root, { 'load/pg.ts': `import 'pg';` });
    expect(await windtunnelIn(root, ['image', ...args])).toMatchObject({ code, err: expect.stringContaining(message) });
  });
});

/** Images without a name that have this package. Other tests are building theirs. */
async function nameless(name: string): Promise<string[]> {
  const ids = await docker('image', 'ls', '--quiet', '--filter=dangling=true', '--filter=label=windtunnel.image');
  const found: string[] = [];
  for (const id of ids.split('\n').filter(Boolean)) {
    const args = ['run', '--rm', '--network=none', '--entrypoint=cat', id, `/node_modules/${name}/package.json`];
    if ((await docker(...args).catch(() => '')).includes(name)) found.push(id);
  }
  return found;
}
