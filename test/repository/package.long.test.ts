// Installs the package into an empty TypeScript project and runs it on the oldest and the pinned Node.

import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePortRow } from '../../src/cli/testing/free-port-row.ts';
import { npm } from './testing/npm.ts';
import { recordStart } from './testing/record-start.ts';
import { BLOCKS, PROJECT, USE } from './testing/users-project.ts';
import { installed, start } from '../../src/cli/testing/windtunnel.ts';
import { gateSchema } from '../../src/harness/result/documents/gate.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import { programFiles } from '../../src/harness/systems/docker/switch-files.ts';
import { nightly } from '../../src/runtime/testing/nightly.ts';

const ROOT = resolve(import.meta.dirname, '../..');

const INSTALLED = 'node_modules/@windtunnel/harness';

/** The oldest release that `engines` allows. */
const OLDEST = '26.0.0';
const VERSIONS = [OLDEST, process.versions.node];

let folder: string;
let project: string;
let server: Server;
let url: string;
/** Output of npm during the installation. */
let warnings: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-package-'));
  project = join(folder, 'shop');
  server = createServer(({ url: path }, answer) => answer.end(JSON.stringify({ path })));
  await new Promise<void>((listening) => void server.listen(0, '127.0.0.1', listening));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  for (const [name, text] of Object.entries(PROJECT)) put(name, text);
  put('src/service.ts', `export enum Service { Url = '${url}' }`);
  mkdirSync(join(folder, 'nodes'));
  writeFileSync(join(folder, 'nodes', 'package.json'), '{}');
  const installNodes = npm(join(folder, 'nodes'), 'install', `oldest@npm:node-linux-${process.arch}@${OLDEST}`);
  ({ stderr: warnings } = await npm(project, 'install', '--save-dev', installed().tarball));
  await installNodes;
  git('init', '--quiet');
  git('add', '--all');
  git('-c', 'user.name=t', '-c', 'user.email=t@t', 'commit', '--quiet', '--no-gpg-sign', '-m', 'first');
}, 900_000);

afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true, force: true });
});

function put(name: string, text: string): void {
  mkdirSync(dirname(join(project, name)), { recursive: true });
  writeFileSync(join(project, name), text);
}

function git(...args: string[]): void {
  execFileSync('git', args, { cwd: project });
}

/** @throws Error if the project does not compile */
function checkTypes(...args: string[]): void {
  execFileSync(join(ROOT, 'node_modules', '.bin', 'tsc'), ['-p', project, ...args], { stdio: ['ignore', 'inherit', 'inherit'] });
}

/** Runs an installed command in the project with the given version of Node. */
async function windtunnel(version: string, ...args: readonly string[]) {
  const node = nodeOf(version);
  const running = start(args, {
    node,
    program: join(project, INSTALLED, 'bin', 'windtunnel.js'),
    cwd: project,
    env: { PATH: [dirname(node), process.env['PATH']].join(delimiter), TMPDIR: folder, NODE_COMPILE_CACHE: '' },
  });
  const { code } = await running.ended;
  return { code, out: running.out(), err: running.err() };
}

function nodeOf(version: string): string {
  return version === OLDEST ? join(folder, 'nodes', 'node_modules', 'oldest', 'bin', 'node') : process.execPath;
}

const latestScenario = async () =>
  (await readRun(globSync(join(project, 'results/*/run.json')).sort().at(-1) ?? '')).scenarios[0];

test('an install is small, has nothing that only some need, and npm finds no conflict in it', () => {
  const modules = join(project, 'node_modules');
  const files = readdirSync(modules, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const bytes = files.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
  expect(bytes).toBeLessThan(100e6);
  expect(
    readdirSync(modules).filter((name) => /^(testcontainers|node-(linux|(bin-)?darwin)-.*|pinned-node)$/.test(name)),
  ).toEqual([]);
  expect(warnings).not.toMatch(/ERESOLVE|EBADENGINE|deprecated/);
});

/** Paths of the installed package's own files. */
function shipped(pattern: string): string[] {
  return globSync(pattern, { cwd: join(project, INSTALLED) }).filter((file) => !file.startsWith('node_modules'));
}

test('the package has no test, no test helper, no benchmark of peers and no packages of the examples', () => {
  const files = shipped('**');
  expect(files).toContain('dist/bench/raft.js');
  const unwanted = /\.test(-d)?\.|\/(testing|testdata|node_modules)(\/|$)|bench\/(peers|agents)(\/|$)/;
  // These examples are tests.
  const examples = ['from-toxiproxy', 'items', 'prices'].map((name) => `examples/vitest/${name}.test.ts`);
  expect(files.filter((file) => unwanted.test(file)).toSorted()).toEqual(examples);
});

test('the package has every .proto and .css file of the sources', () => {
  const sources = globSync('src/**/*.{proto,css}', { cwd: ROOT }).filter((file) => !/\/(testing|testdata)\//.test(file));
  expect(sources).toContain('src/reference/rpc/query.proto');
  expect(shipped('dist/**/*.{proto,css}').sort()).toEqual(sources.map((file) => `dist/${file}`).sort());
});

test('the bundle has each module once, with a source map', () => {
  const files = shipped('dist/**/*.js.map').map((map) => join(project, INSTALLED, map));
  const sources = files.flatMap((map) =>
    (JSON.parse(readFileSync(map, 'utf8')) as { sources: string[] }).sources.map((source) => resolve(dirname(map), source)),
  );
  expect(sources).toContain(join(project, INSTALLED, 'dist/src/runtime/clock.ts'));
  expect(sources.filter((source, at) => sources.indexOf(source) !== at)).toEqual([]);
  expect(readFileSync(join(project, INSTALLED, 'dist/THIRD-PARTY-LICENSES.txt'), 'utf8')).toMatch(/^zod \d[^]*MIT License/m);
});

test('the programs that run in containers find all their imports there, and need no package', () => {
  const programs = shipped('dist/**/{switch,packet-relay,link}-program.js').map((file) => join(project, INSTALLED, file));
  expect(programs.length).toBeGreaterThan(1);
  const files = programFiles(programs).map(({ source }) => source);
  const imports = files.flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(/^(?:import|export) [^;]*?"([^"]+)";$/gm)].map(([, name = '']) =>
      name.startsWith('.') ? resolve(dirname(file), name) : name,
    ),
  );
  expect(files.length).toBeGreaterThan(programs.length);
  expect(imports.filter((name) => !name.startsWith('node:') && !files.includes(name))).toEqual([]);
  // A shared file may also require a package, which only loading it away from node_modules shows.
  const copyOf = (file: string) => file.replace(join(project, INSTALLED), join(folder, 'container'));
  for (const file of files) cpSync(file, copyOf(file));
  const shared = files.filter((file) => !programs.includes(file));
  execFileSync(process.execPath, [...shared.flatMap((file) => ['--import', copyOf(file)]), '--eval', '0']);
});

test('a run of plain HTTP loads few files, and neither the code nor the schemas of what it does not use', async () => {
  const { main, generator } = await recordStart([join(INSTALLED, 'bin/windtunnel.js'), 'http', url, '-n', '1'], project);
  const matching = (paths: string[], pattern: RegExp) => [...new Set(paths.filter((path) => pattern.test(path)))];
  const [files, sources] = [
    [...main.files, ...generator.files],
    [...main.sources, ...generator.sources],
  ];
  expect(matching(files, /node_modules\/(?!@windtunnel\/|prom-client\/lib\/|undici\/lib\/)/)).toEqual([]);
  expect(matching(sources, /check\/checkers\/|links\/protocols\/registry|compare\/recorded\/|live-server/)).toEqual([]);
  expect(generator.sources).toContain('harness/workloads/http/driver.ts');
  expect(matching(generator.sources, /faults\/kinds\/|scenario\/validate|result\/schema/)).toEqual([]);

  const kinds = /(systems|faults)\/kinds\/|workloads\/(checked|executors|sql|mix|websocket)\//;
  expect(matching(main.schemaSources, kinds).toSorted()).toEqual([
    'harness/systems/kinds/external/options.ts',
    'harness/workloads/executors/shared-iterations.ts',
  ]);
  expect(matching(generator.schemaSources, kinds)).toEqual([]);
  // These limits leave room for a third more than a run needs.
  expect(files.length).toBeLessThan(80);
  expect(main.bytes + generator.bytes).toBeLessThan(4_400_000);
}, 120_000);

test('every relative link of the README, the docs and the examples works in the package', () => {
  const links = shipped('{README.md,docs/**/*.md,examples/**/*.md}').flatMap((page) => {
    const prose = readFileSync(join(project, INSTALLED, page), 'utf8').replaceAll(/^```[^]*?^```|`[^`\n]*`/gm, '');
    return [...prose.matchAll(/\]\((?!\w+:)([^)#]+)/g)].map(([, path = '']) => ({ page, target: join(dirname(page), path) }));
  });
  expect(links.map(({ target }) => target)).toContain('docs/guides/faults.md');
  expect(links.filter(({ target }) => !existsSync(join(project, INSTALLED, target)))).toEqual([]);
});

test('a strict project has the types of every subpath, their errors and options among them', () => {
  checkTypes();
  put('src/blocks.ts', BLOCKS);
  const { exports } = JSON.parse(readFileSync(join(project, INSTALLED, 'package.json'), 'utf8')) as { exports: object };
  const subpaths = Object.keys(exports).filter((subpath) => !subpath.endsWith('.json'));
  const unused = subpaths.filter((subpath) => !BLOCKS.includes(`'@windtunnel/harness${subpath.slice(1)}'`));
  expect(unused).toEqual([]);
  checkTypes('--types', 'node');
});

test.each(VERSIONS)('the building blocks work on Node %s', (version) => {
  put('use.mjs', USE);
  expect(execFileSync(nodeOf(version), ['use.mjs'], { cwd: project, encoding: 'utf8' })).toBe('complete 42 2');
});

describe.each([OLDEST, ...nightly(...VERSIONS.slice(1))])('on Node %s', (version) => {
  test('http and init find a service, and run takes a scenario with enums and imports of ./x.js', async () => {
    const http = await windtunnel(version, 'http', url, '--duration', '1s');
    expect(http.code, http.out + http.err).toBe(0);
    expect(http.out).toMatch(/✓ operations_failed +rate<0.01 +0%/);
    rmSync(join(project, 'web.scenario.ts'));
    expect(await windtunnel(version, 'init', 'web.scenario.ts', '--http', url)).toMatchObject({ code: 0, err: '' });
    checkTypes();
    const run = await windtunnel(version, 'run', './orders.scenario.ts');
    expect(run.code, run.out + run.err).toBe(0);
    expect(run.out).toMatch(/✓ operations_failed +rate<0.01 +0%/);
  }, 120_000);

  test('gate measures benchmarks with enums and imports of ./x.js, on that Node', async () => {
    put('src/order.ts', PROJECT['src/order.ts'].replace('this.orders.reduce', 'structuredClone(this.orders).reduce'));
    const { code, out, err } = await windtunnel(version, 'gate', '--base', 'HEAD', '--format', 'json');
    expect(code, err).toBe(94);
    const { environment, subjects, broken } = gateSchema.parse(JSON.parse(out));
    expect([environment.nodeVersion, broken]).toEqual([`v${version}`, []]);
    expect(subjects[0]).toMatchObject({ id: 'shop/total', verdict: 'slower' });
    expect(subjects[0]?.first?.rounds.length).toBeGreaterThan(0);
  }, 120_000);
});

test(
  'a scenario with nodes of our own runs, with its workers, protocol files and page',
  { tags: 'nightly', timeout: 120_000 },
  async () => {
    expect(await windtunnel(OLDEST, 'init', '--reference', 'store.scenario.ts')).toMatchObject({ code: 0, err: '' });
    checkTypes();
    put(
      'any-speed.scenario.mjs',
      "import store from './store.scenario.ts'; export default { ...store, thresholds: { operations_failed: ['rate<1'] } };",
    );
    const { code, out, err } = await windtunnel(OLDEST, 'run', './any-speed.scenario.mjs', '--duration', '9s');
    expect(code, out + err).toBe(0);
    expect(await latestScenario()).toMatchObject({ verdicts: { correct: 'valid' }, faults: [{ proof: { proven: true } }] });
    // The page's assets are in other places here than in the repository.
    const page = /^ *page +(\S+)$/m.exec(out)?.[1] ?? 'no page';
    expect(readFileSync(join(project, page), 'utf8')).toMatch(/--surface: [^]*var uPlot=[^]*function createChart\(/);
    // The next start uses the compile cache.
    expect(readdirSync(join(folder, 'node-compile-cache'), { recursive: true }).length).toBeGreaterThan(0);
    expect((await windtunnel(OLDEST, 'run', '--list')).out).toMatch(/steady[^]*leader-crash|leader-crash[^]*steady/);
  },
);

test('what is missing is named, and how to get it', async () => {
  const inDocker = await windtunnel(OLDEST, 'run', 'steady', '--target', 'docker');
  expect([inDocker.code, inDocker.out.replaceAll(/\s+/g, ' ')]).toEqual([
    1,
    expect.stringContaining('containers need the package testcontainers: npm install --save-dev testcontainers'),
  ]);
}, 120_000);

test('cluster up --tls makes its certificates without a further install', async () => {
  const data = join(folder, 'cluster');
  const args = ['cluster', 'up', '--tls', '--nodes', '1', '--data', data, '--port', String(await freePortRow(2))];
  const cluster = start(args, {
    node: nodeOf(OLDEST),
    program: join(project, INSTALLED, 'bin', 'windtunnel.js'),
    cwd: project,
  });
  try {
    await cluster.printed(/Ctrl-C stops the cluster/);
    expect(await windtunnel(OLDEST, 'query', '--data', data, 'select 42')).toMatchObject({ code: 0, err: '' });
  } finally {
    cluster.child.kill('SIGINT');
    await cluster.ended;
  }
}, 120_000);

test('the lock file carries no download addresses', () => {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
    packages: Readonly<Record<string, { resolved?: string; link?: boolean }>>;
  };
  // Packages of this repository are linked by folder.
  const addresses = Object.values(packages).flatMap(({ resolved = [], link }) => (link === true ? [] : resolved));
  expect(addresses).toEqual([]);
});

test('no dependency may run an install script', () => {
  const read = (name: string) => JSON.parse(readFileSync(join(ROOT, name), 'utf8')) as Record<string, Record<string, unknown>>;
  const withScript = Object.entries(read('package-lock.json')['packages'] ?? {})
    .filter(([, entry]) => (entry as { hasInstallScript?: boolean }).hasInstallScript === true)
    .map(([path]) => path.slice(path.lastIndexOf('node_modules/') + 'node_modules/'.length));
  expect(withScript).not.toEqual([]);
  expect(read('package.json')['allowScripts']).toEqual(Object.fromEntries(withScript.map((name) => [name, false])));
});
