// Checks that the survey of an unchanged compose file names the planted lines. Each container has a read-only root, no capabilities,
// a user other than root, and hooks of its own in its image.

import { globSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test, type TestContext } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';
import { findLine, JAVA_PROGRAM, NODE_PROGRAM, OWN_HOOKS, PYTHON_PROGRAM, STORE_PROGRAM } from './testing/profiled-programs.ts';
import type { ScenarioResult } from '../../../src/harness/result/schema.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { runProgram } from '../../../src/runtime/program.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';

const PASSWORD = 'correct-horse-battery';
const SERVICES = {
  node: {
    file: 'api/src/shop.cjs',
    program: NODE_PROGRAM,
    command: 'node src/shop.cjs',
    hot: 'signReport',
    loop: 'mergeRows',
    library: 'node:crypto',
  },
  python: {
    file: 'api/src/shop.py',
    program: PYTHON_PROGRAM,
    command: '/usr/bin/python3 src/shop.py',
    hot: 'sign_report',
    loop: 'merge_rows',
    library: 'json',
  },
  jvm: {
    file: 'api/src/shop/Shop.java',
    program: JAVA_PROGRAM,
    command: '/usr/bin/java -cp classes shop.Shop',
    hot: 'Shop.signReport',
    loop: 'Shop.mergeRows',
    library: 'java.util.regex',
  },
};
type Runtime = keyof typeof SERVICES;

async function createShop(runtime: Runtime, context: TestContext, changes: object = {}): Promise<Project> {
  const { name: image, problem } = await baseImage();
  context.skip(problem !== undefined, problem);
  const { file, program, command } = SERVICES[runtime];
  const common = {
    stop_signal: 'SIGKILL',
    expose: [8000],
    environment: { PORT: '8000', BIND: '0.0.0.0', DB_PASSWORD: PASSWORD },
  };
  // Without a registry, Python and Java come from this machine.
  const borrowed = runtime === 'node' ? [] : ['/usr', ...globSync('/etc/{alternatives,java*}')];
  const volumes = borrowed.map((path) => `${path}:${path}:ro`);
  // The borrowed /usr hides the image's entry point.
  const confined = { read_only: true, user: '65534', cap_drop: ['ALL'], volumes, ...(runtime !== 'node' && { entrypoint: [] }) };
  const project = new Project({
    ...OWN_HOOKS,
    [file]: program,
    [file.replace('api/', 'other/')]: 'Another service has a file with the same name.',
    'api/Dockerfile': `FROM ${image}\nENV NODE_OPTIONS="--require /srv/hooks/own.cjs" PYTHONPATH=/srv/hooks JAVA_TOOL_OPTIONS=-Down=kept\nCOPY . /srv`,
    'compose.yaml': JSON.stringify({
      services: {
        store: { ...common, image, command: ['node', '-e', STORE_PROGRAM] },
        api: { ...common, ...confined, build: 'api', working_dir: '/srv', command, depends_on: ['store'], ...changes },
      },
    }),
    'load.js': `import http from 'k6/http';
export const options = { vus: 1, iterations: 1 };
export default function () {
  for (const path of ['/hot', '/quadratic', '/healthy', '/calls'])
    if (http.get('http://localhost' + path).body !== 'kept') throw new Error('the service has lost its own hook');
}
`,
  });
  if (runtime === 'jvm')
    await runProgram([join(dirname(realpathSync('/usr/bin/java')), 'javac'), '-d', 'api/classes', file], { cwd: project.folder });
  return project;
}

async function survey({ folder }: Project, ...args: string[]): Promise<ScenarioResult> {
  const running = start(['run', ...args, '--passes', 'survey'], { cwd: folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(0);
  const [path = ''] = globSync(join(folder, 'results/*/run.json'));
  expect(readFileSync(path, 'utf8')).not.toContain(PASSWORD);
  return JSON.parse(readFileSync(path, 'utf8')).scenarios[0];
}

const COMPOSE = ['compose.yaml', 'load.js', '--service', 'api'];

const listCpuFindings = ({ diagnosis }: ScenarioResult): string[] =>
  (diagnosis?.findings ?? [])
    .flatMap(({ kind, routes = [] }) => (kind === 'saturated-cpu' ? routes.map(({ name }) => name) : []))
    .sort();

test.for<Runtime>(['node', ...nightly<Runtime>('python', 'jvm')])(
  'the survey names the lines of a %s service',
  { timeout: 300_000 },
  async (runtime, context) => {
    const { file, program, hot, loop, library } = SERVICES[runtime];
    using project = await createShop(runtime, context);
    const result = await survey(project, ...COMPOSE);
    const [ofHot, ofLoop] = result.survey?.routes.map(({ figures }) => figures?.computing?.[0]?.functions?.[0]) ?? [];
    expect(ofHot, JSON.stringify(result.notes)).toMatchObject({
      name: hot,
      file,
      line: findLine(program, 'hot'),
      library,
      inRepository: true,
    });
    expect(ofLoop).toMatchObject({ name: loop, file, line: findLine(program, 'quadratic') });
    expect(listCpuFindings(result)).toEqual(['GET /hot', 'GET /quadratic']);
    const slow = result.survey?.routes.at(-1)?.figures?.callSites?.find(({ name }) => name.endsWith('/slow'));
    expect(slow?.place).toMatchObject({ file, line: findLine(program, 'calls') });
  },
);

test(
  'a system that does not start with profilers starts without, and its CPU time is still reported',
  { tags: 'nightly', timeout: 300_000 },
  async (context) => {
    const command = ['sh', '-c', 'test "$$PYTHONPATH" = /srv/hooks && exec node src/shop.cjs'];
    using project = await createShop('node', context, { command });
    const result = await survey(project, ...COMPOSE);
    expect(result.notes?.join()).toMatch(/there is no profile of .*api.*: the system did not start with profilers/);
    expect(listCpuFindings(result)).toEqual(['GET /hot', 'GET /quadratic']);
  },
);

test('a mistake in --grow-with ends the run before its survey', { tags: 'nightly', timeout: 300_000 }, async (context) => {
  using project = await createShop('node', context);
  const running = start(['run', ...COMPOSE, '--grow-with', 'api: node sed.js {size}'], { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(1);
  expect((running.err() + running.out()).replaceAll(/\s+/g, ' ')).toContain(
    "--grow-with added no data: the command 'node sed.js 10'",
  );
  expect(globSync(join(project.folder, 'results/*/survey'))).toEqual([]);
});

test(
  'a member of containers() is profiled in the survey and under load',
  { tags: 'nightly', timeout: 300_000 },
  async (context) => {
    using project = await createShop('node', context);
    const api = {
      image: (await baseImage()).name,
      port: 8000,
      env: { PORT: '8000' },
      command: ['sh', '-c', 'printf %s "$0" >/shop.cjs; exec node /shop.cjs', NODE_PROGRAM],
    };
    project.write({
      'shop.ts': `import { containers, defineScenario } from '@windtunnel/harness/scenario';
export default defineScenario({ name: 'shop', description: 'Computes.', operationTimeout: '1m', system: containers(${JSON.stringify({ api })}),
  loads: { hot: { executor: 'constant-vus', vus: 1, duration: '2s', workload: { kind: 'http', url: '/hot' } } } });`,
    });
    const result = await survey(project, 'shop.ts', '--cpu-profile');
    const hot = { name: 'signReport', file: 'api/src/shop.cjs' };
    expect(result.survey?.routes[0]?.figures?.computing?.[0]?.functions?.[0]).toMatchObject(hot);
    expect(result.profiles?.[0]?.ownFunctions?.[0]).toMatchObject(hot);
  },
);
