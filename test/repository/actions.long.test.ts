// Runs the shell steps of the action and of the recipes as GitHub would: on local repositories, and
// with the real gh against a stand-in for the API.

import { execFile, execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { installed } from '../../src/cli/testing/windtunnel.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const ACTION = join(ROOT, '.github/actions/gate');

function lacks(program: string): boolean {
  if (spawnSync('sh', ['-c', `command -v ${program}`]).status === 0) return false;
  process.stderr.write(`\n!!! SKIPPED: there is no ${program} on PATH, so the workflows were NOT tested with it\n\n`);
  return true;
}

let folder: string;
let work: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'actions-test-'));
  work = join(folder, 'work');
  for (const each of ['work', 'temp', 'bin']) mkdirSync(join(folder, each));
  git('init', '--quiet', '--initial-branch', 'main');
  writeFileSync(join(work, '.git/info/exclude'), 'node_modules\nresults\n');
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const git = (...args: string[]) =>
  execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@t', ...args], { cwd: work, encoding: 'utf8' }).trim();

function write(path: string, content: string) {
  mkdirSync(dirname(resolve(folder, path)), { recursive: true });
  writeFileSync(resolve(folder, path), content);
}

function writeProgram(name: string, script: string) {
  write(`bin/${name}`, `#!/bin/sh\n${script}`);
  chmodSync(join(folder, 'bin', name), 0o755);
}

const read = (path: string) => readFileSync(join(folder, path), 'utf8');

function commit(files: Record<string, string>): string {
  for (const [path, content] of Object.entries(files)) write(join(work, path), content);
  git('add', '--all');
  git('commit', '--quiet', '--no-gpg-sign', '--allow-empty', '-m', 'x');
  return git('rev-parse', 'HEAD');
}

const taking = (ms: number | string) => ({ 'bench.sh': `echo '[{"name":"pricing/total","unit":"ms","value":'${ms}'}]'` });

function installWindtunnel() {
  mkdirSync(join(work, 'node_modules/.bin'), { recursive: true });
  symlinkSync(installed().program, join(work, 'node_modules/.bin/windtunnel'));
}

function stepOf(file: string, name: string): string {
  type Steps = { steps: { name?: string; run: string }[] };
  const { runs, jobs } = parse(readFileSync(join(ROOT, file), 'utf8')) as { runs?: Steps; jobs: Record<string, Steps> };
  const steps = runs?.steps ?? Object.values(jobs).flatMap((job) => job.steps);
  return steps.find((step) => step.name === name)?.run ?? `echo no step ${name}; exit 7`;
}

const ofAction = (name: string) => stepOf('.github/actions/gate/action.yml', name);

function bash(script: string, variables: Record<string, string> = {}): Promise<{ code: unknown; out: string }> {
  const env = {
    ...process.env,
    PATH: [join(folder, 'bin'), dirname(process.execPath), process.env['PATH']].join(':'),
    RUNNER_TEMP: join(folder, 'temp'),
    GITHUB_ACTION_PATH: ACTION,
    GITHUB_WORKSPACE: work,
    GITHUB_REPOSITORY: 'shop/shop',
    GITHUB_REF_NAME: 'main',
    GITHUB_SHA: 'abc',
    GITHUB_OUTPUT: join(folder, 'output'),
    GITHUB_PATH: join(folder, 'path'),
    GITHUB_STEP_SUMMARY: join(folder, 'summary'),
    GITHUB_EVENT_PATH: join(folder, 'event.json'),
    ...variables,
  };
  return new Promise((done) =>
    execFile('bash', ['-eo', 'pipefail', '-c', script], { cwd: work, env }, (error, out, err) =>
      done({ code: error?.code ?? 0, out: out + err }),
    ),
  );
}

const measure = (args: string) => bash(ofAction('measure both'), { GATE_ARGUMENTS: args, GATE_BASE: 'HEAD^1', GATE_NAME: 'go' });

test.skipIf(lacks('actionlint'))('actionlint accepts every workflow, and how it uses the action', () => {
  cpSync(join(ROOT, '.github'), join(work, '.github'), { recursive: true });
  for (const recipe of globSync(join(ROOT, 'docs/guides/*.yml'))) {
    const local = readFileSync(recipe, 'utf8').replace(/OWNER\/windtunnel(\S+)@COMMIT/, '.$1');
    write(join(work, '.github/workflows', basename(recipe)), local);
  }
  const { status, stdout } = spawnSync('actionlint', { cwd: work, encoding: 'utf8' });
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
});

test('a step of CI gets NIGHTLY and the PATH through a sudo that keeps no variable', async () => {
  writeProgram('sudo', 'case $1 in --preserve-env) shift ;; esac; exec env -i "$@"');
  write('work/.ci/run', 'echo "$1 $NIGHTLY ${PATH%%:*}"');
  const step = stepOf('.github/actions/ci-step/action.yml', 'run the step');
  expect(await bash(step, { STEP: 'long', NIGHTLY: '1' })).toEqual({ code: 0, out: `long 1 ${join(folder, 'bin')}\n` });
});

describe('the action', () => {
  test.each([
    ['package-lock.json', 'npm', '11.0.0', 'ci'],
    ['pnpm-lock.yaml', 'pnpm', '10.0.0', 'install --frozen-lockfile'],
    ['yarn.lock', 'yarn', '1.22.22', 'install --frozen-lockfile'],
    ['yarn.lock', 'yarn', '4.9.0', 'install --immutable'],
  ])('installs beside %s above the project, with %s %s', async (lockFile, manager, version, args) => {
    commit({ [lockFile]: '', 'packages/a/package.json': '{}' });
    writeProgram(manager, `if [ "$1" = --version ]; then echo ${version}; else echo "$*" "$(ls)"; fi`);
    const { out } = await bash(`cd packages/a; ${ofAction('install the packages')}`);
    expect(out).toMatch(new RegExp(`^${args} [^]*${lockFile}`));
  });

  test.each([
    ['github-hosted', 'echo 1', 'exec "$@"', /^changed kernel.apparmor_restrict_unprivileged_userns=0\n$/],
    ['github-hosted', 'echo 0', 'exec "$@"', /^$/],
    ['github-hosted', 'echo unknown key >&2; exit 1', 'exec "$@"', /^$/],
    ['github-hosted', 'echo 1', 'exit 1', /^::warning::.*no sandbox/],
    ['self-hosted', 'echo 1', 'exec "$@"', /^::warning::.*no sandbox.*\n$/],
  ])('allows the sandbox on a %s runner if it must and can: sysctl does %j, sudo %j', async (runner, reading, sudo, out) => {
    writeProgram('sysctl', `if [ "$1" = -w ]; then echo "changed $2"; else ${reading}; fi`);
    writeProgram('sudo', `shift; ${sudo}`);
    const ended = await bash(ofAction('allow the sandbox'), { RUNNER_ENVIRONMENT: runner });
    expect(ended).toEqual({ code: 0, out: expect.stringMatching(out) });
  });

  test('gates a project without package.json, and keeps the text and the exit code', async () => {
    commit(taking(1));
    commit(taking(2));
    expect(await bash(ofAction('install the packages'))).toMatchObject({ code: 0 });
    expect(await measure("--command 'sh bench.sh'\n--seed 1\n")).toMatchObject({ code: 94 });
    expect(read('output')).toBe('exit-code=94\n');
    expect(read('summary')).toMatch(/pricing\/total.* x2\.0 /);
    expect(read('temp/windtunnel/go/go.md')).toBe(read('summary'));
  });

  test('leaves a text when the gate cannot start', async () => {
    commit({});
    installWindtunnel();
    expect(await measure('')).toMatchObject({ code: 1, out: expect.stringContaining("'HEAD^1' is not a commit") });
    expect(read('temp/windtunnel/go/go.md')).toContain('failed');
  });
});

/** Answers GETs from `routes`, a list as pages, and records all other requests. */
async function github(routes: (url: string) => Record<string, unknown[][] | object | Buffer>) {
  const changes: { request: string; body: string }[] = [];
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', url);
    const path = pathname.replace('/repos/shop/shop/', '');
    response.setHeader('content-type', 'application/json');
    if (request.method !== 'GET')
      return void text(request).then((body) => {
        changes.push({ request: `${request.method} ${path}`, body: (JSON.parse(body) as { body: string }).body });
        response.end('{}');
      });
    const found = routes(url)[searchParams.has('head') ? `${path} ${searchParams.get('head')}` : path];
    if (found === undefined) return void response.writeHead(404).end('{}');
    if (Buffer.isBuffer(found)) return void response.setHeader('content-type', 'application/zip').end(found);
    if (!Array.isArray(found)) return void response.end(JSON.stringify(found));
    const page = Number(searchParams.get('page') ?? 1);
    if (page < found.length) response.setHeader('link', `<${url}${pathname}?page=${page + 1}>; rel="next"`);
    response.end(JSON.stringify(found[page - 1]));
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const quiet = { GH_CONFIG_DIR: join(folder, 'gh'), GH_NO_UPDATE_NOTIFIER: '1', GH_TELEMETRY: 'false', DO_NOT_TRACK: '1' };
  return { changes, variables: { GITHUB_API_URL: url, GH_TOKEN: 'made-up', ...quiet } };
}

describe.skipIf(lacks('gh'))('with gh', () => {
  const MARKER = '<!-- windtunnel comment of workflow 5 -->';
  const CHANGED = '<!-- windtunnel: changed -->\n\n';
  const UNCHANGED = '<!-- windtunnel: unchanged -->\n\nall the same';
  const bot = { login: 'github-actions[bot]' };
  const OTHERS = [
    { id: 1, user: { login: 'somebody' }, body: MARKER },
    { id: 2, user: bot, body: 'Coverage: 80 %' },
    { id: 3, user: bot, body: '<!-- windtunnel comment of workflow 55 -->' },
  ];

  async function comment(result: string | undefined, pages: unknown[][], sha = 'abc') {
    const run = { workflow_id: 5, event: 'pull_request', head_sha: 'abc', head_branch: 'a&b', html_url: 'RUN' };
    write('event.json', JSON.stringify({ workflow_run: { ...run, head_repository: { id: 9, owner: { login: 'fork' } } } }));
    if (result !== undefined) write('temp/windtunnel-untrusted/a.md', result);
    const { changes, variables } = await github(() => ({
      'pulls fork:a&b': [[{ number: 7, head: { sha, repo: { id: 9 } } }]],
      'issues/7/comments': pages,
    }));
    expect(await bash(ofAction('comment'), variables)).toMatchObject({ code: 0 });
    return changes;
  }

  test("a fork gets the gate's own text as it is, and the comments of others stay", async () => {
    commit(taking(1));
    commit(taking(2));
    await measure("--command 'sh bench.sh' --command false");
    const result = read('temp/windtunnel/go/go.md');
    const changes = await comment(result, [OTHERS]);
    expect(changes).toEqual([
      { request: 'POST issues/7/comments', body: expect.stringContaining(result.replace(CHANGED, '').trim()) },
    ]);
    expect(changes[0]?.body).toMatch(new RegExp(`^${MARKER}[^~]*$`));
  });

  test.each([UNCHANGED, undefined])('our comment is found on a later page, and updated', async (result) => {
    const changes = await comment(result, [OTHERS, [{ id: 4, user: bot, body: `${MARKER}\nold` }, ...OTHERS]]);
    expect(changes).toEqual([{ request: 'PATCH issues/comments/4', body: expect.stringMatching(/all the same|no result/) }]);
  });

  test('nothing is said without news, or about an older commit', async () => {
    expect(await comment(UNCHANGED, [OTHERS])).toEqual([]);
    expect(await comment(`${CHANGED}slower`, [OTHERS], 'newer')).toEqual([]);
  });

  test.each(['@team', '[a](b)', '<img src=a>', 'see https://a.invalid', '&#64;team', '<code>a | @team</code>', '~~~\n#1'])(
    'a text with %j is shown as code',
    async (result) => {
      const [change] = await comment(`${CHANGED}${result}`, [[]]);
      expect(change?.body.split('~~~').slice(1)).toEqual([`text\n${result.replace('~~~', '---')}\n`, '']);
    },
  );

  test.each(['row\n', '@row '])('a long text is cut to what GitHub takes', async (row) => {
    const [change] = await comment(CHANGED + row.repeat(50_000), [[]]);
    expect(change?.body.length).toBeLessThan(65_536);
    expect(change?.body).toMatch(/row[^]*has the rest\.$/);
  });

  test.skipIf(lacks('unzip'))(
    "a night begins with the newest history of its own branch, whatever that night's outcome",
    async () => {
      commit({ 'failed-night/run.json': '{}' });
      const zip = execFileSync('git', ['archive', '--format=zip', 'HEAD'], { cwd: work });
      const artifact = (url: string, day: number, run = {}, expired = false) => ({
        expired,
        created_at: `2026-12-0${day}T02:00:00Z`,
        archive_download_url: `${url}/repos/shop/shop/zip/${day}`,
        workflow_run: { head_branch: 'main', repository_id: 1, head_repository_id: 1, ...run },
      });
      const { variables } = await github((url) => ({
        'actions/artifacts': {
          artifacts: [
            artifact(url, 1),
            artifact(url, 2),
            artifact(url, 3, { head_repository_id: 9 }),
            artifact(url, 4, { head_branch: 'x' }),
            artifact(url, 5, {}, true),
          ],
        },
        'zip/2': zip,
      }));
      const step = stepOf('.github/workflows/nightly.yml', 'the results of the nights before');
      expect(await bash(step, variables)).toEqual({ code: 0, out: '' });
      expect(existsSync(join(work, 'results/failed-night/run.json'))).toBe(true);
      expect(await bash(step, (await github(() => ({ 'actions/artifacts': { artifacts: [] } }))).variables)).toMatchObject({
        code: 0,
      });
      expect(await bash(step, (await github(() => ({}))).variables)).toMatchObject({ code: 1 });
    },
  );
});

test(
  'the branch of the history keeps every night, also a failed one, and the chart',
  { tags: 'nightly', timeout: 400_000 },
  async () => {
    git('init', '--quiet', '--bare', '../origin');
    git('remote', 'add', 'origin', `file://${join(folder, 'origin')}`);
    installWindtunnel();
    const nights = [];
    for (const operation of ["JSON.parse('[1]')", "JSON.parse('[')"]) {
      const benchmarks = `[{ name: 'parse', operation: () => ${operation} }]`;
      commit({ 'bench/a.mjs': `export default { name: 'a', prepare: () => ({ benchmarks: ${benchmarks} }) };` });
      const codes = [];
      for (const name of ['the nights before', 'measure', 'the chart', 'keep both', 'fail if something got worse'])
        codes.push((await bash(stepOf('docs/guides/benchmarks-history.yml', name))).code);
      nights.push(codes);
      git('worktree', 'remove', '--force', '../temp/history');
    }
    expect(nights).toEqual([
      [0, 0, 0, 0, 0],
      [0, 1, 0, 0, 0],
    ]);
    const files = git('-C', '../origin', 'ls-tree', '-r', '--name-only', 'benchmark-history').split('\n');
    expect(files.map((file) => basename(file))).toEqual(['run.json', 'run.json', 'index.html']);
    expect(git('-C', '../origin', 'show', 'benchmark-history:index.html')).toContain('a/parse');
  },
);
