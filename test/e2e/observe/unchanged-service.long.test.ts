// Checks that runs and gates judge the service as it runs without profilers, and that no pass overlooks a death.

import { globSync } from 'node:fs';
import { describe, expect, test, type TestContext } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { runProgram } from '../../../src/runtime/program.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';

const HAS_PROFILER = 'String(process.env.NODE_OPTIONS).includes("preload.cjs")';
const DEFAULT_OPTIONS = 'export NODE_OPTIONS="${NODE_OPTIONS:---require ./audit.cjs}"; exec node api.cjs';
const NIGHTLY = { tags: 'nightly', timeout: 400_000 };

/** The API makes nine calls if audit.cjs is loaded, and else one. The first call ends the worker if `dies` holds. */
function listFiles({ script = 'exec node api.cjs', dies = 'false', fails = 'false', work = '', more = '' }) {
  return {
    '.gitignore': 'results\n',
    'start.sh': script,
    'package.json': '{ "scripts": { "start": "node --env-file=app.env api.cjs" } }',
    'app.env': 'NODE_OPTIONS="--require ./audit.cjs"\n',
    'audit.cjs': 'globalThis.audits = true;',
    'worker.cjs': `require('node:http').createServer((_, response) => {
  if (${dies}) throw new Error('a rare fault');
  response.end();
}).listen(process.env.PORT, process.env.BIND ?? '127.0.0.1');`,
    'api.cjs': `const http = require('node:http');
const call = () => new Promise((done) => http.get('http://' + process.env.WORKER, (reply) => reply.resume().on('end', done)).on('error', done));
http.createServer(async ({ url }, response) => {
  if (url === '/jobs') for (let calls = globalThis.audits ? 9 : 1; calls > 0; calls--) await call();
  ${work}
  response.writeHead(url === '/jobs' && ${fails} ? 500 : 200).end('ok');
}).listen(process.env.PORT, process.env.BIND ?? '127.0.0.1');`,
    'site.ts': `import { defineScenario, processes } from '@windtunnel/harness/scenario';
export default defineScenario({ name: 'site', description: 'A site.', passes: 'both', warmup: '0s', operationTimeout: '1m', generators: 1,
  system: processes({
    worker: { command: ['node', 'worker.cjs'] },
    api: { command: ['sh', 'start.sh'], env: ({ address }) => ({ WORKER: address('worker') }) },
  }),
  loads: { users: { executor: 'constant-vus', vus: 1, duration: '1s', workload: { kind: 'http', method: 'POST', url: '/jobs' } } },
  ${more}
});`,
  };
}

async function run(project: Project, expectedCode: number, ...args: string[]) {
  const running = start(args, { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(expectedCode);
  const [path] = globSync('results/*/run.json', { cwd: project.folder });
  return {
    text: (running.err() + running.out()).replaceAll(/\s+/g, ' '),
    result: path && JSON.parse(project.read(path)).scenarios[0],
  };
}

test.for<[string, string[]]>([
  [DEFAULT_OPTIONS, []],
  ...nightly<[string, string[]]>(
    [DEFAULT_OPTIONS, ['--passes', 'survey']],
    [DEFAULT_OPTIONS, ['--cpu-profile']],
    ['exec npm start --no-update-notifier', []],
  ),
])('the survey counts `%s` with its own options %j', async ([script, flags]) => {
  using project = new Project(listFiles({ script }));
  const { result, text } = await run(project, 0, 'run', 'site.ts', ...flags);
  expect(result.survey.routes[0].figures.calls.max).toBe(9);
  expect(text).toContain('api sets its own NODE_OPTIONS');
});

const IN_FIRST_TWO = '(require("fs").appendFileSync("calls", "x"), require("fs").statSync("calls").size <= 2)';

test.for([[HAS_PROFILER, 'both', 96], ...nightly([HAS_PROFILER, 'survey', 96], [IN_FIRST_TWO, 'both', 99])])(
  'a worker that dies if %s gives --passes %s the exit code %i',
  async ([dies, passes, code]) => {
    using project = new Project(listFiles({ dies }));
    const { text } = await run(project, code, 'run', 'site.ts', '--passes', passes);
    expect(text).toMatch(/a rare fault.*in the survey, worker ended by itself/);
  },
);

test('a route that fails only with profilers is surveyed without them', NIGHTLY, async () => {
  using project = new Project(listFiles({ fails: HAS_PROFILER }));
  const { result, text } = await run(project, 0, 'run', 'site.ts');
  expect(result.survey.routes).toMatchObject([{ failed: 0 }]);
  expect(text).toContain('with profilers, POST /jobs always failed');
});

test('a route that always fails costs no profile', NIGHTLY, async () => {
  using project = new Project(listFiles({ fails: 'true' }));
  expect((await run(project, 99, 'run', 'site.ts')).result.survey.profiled).toContain('api');
});

test('a death in the growth test fails the run', NIGHTLY, async () => {
  const dies = '(globalThis.isSecond ??= require("fs").existsSync("ran"), require("fs").writeFileSync("ran", ""), isSecond)';
  using project = new Project(listFiles({ dies }));
  const { text } = await run(project, 99, 'run', 'site.ts', '--passes', 'timed', '--grow', '--grow-for', '1s');
  expect(text).toContain('in the growth test, worker ended by itself');
});

test('a missed limit on memory does not blame a profiled service', NIGHTLY, async () => {
  using project = new Project(listFiles({ more: "thresholds: { memory: ['max<1'] }" }));
  const { text } = await run(project, 96, 'run', 'site.ts', '--passes', 'timed', '--duration', '3s', '--cpu-profile');
  expect(text).toContain("includes a profiler's samples");
});

describe('the gate', () => {
  async function gate(head: object, expectedCode: number, ...flags: string[]): Promise<string> {
    using project = new Project(listFiles({}));
    const commit = 'git init -b main && git add . && git -c user.name=a -c user.email=a@example.invalid commit -m base';
    await runProgram(['sh', '-c', commit], { cwd: project.folder });
    project.write(listFiles(head));
    return (
      await run(project, expectedCode, 'gate', '--base', 'main', '--benchmarks', 'off', '--scenarios', './site.ts', ...flags)
    ).text;
  }

  test('counts with the options of an env file', async () => {
    const text = await gate({ script: 'exec node --env-file=app.env api.cjs' }, 94, '--counts-only');
    expect(text).toContain('1 → 9 calls');
  });

  test('does not pass a worker that dies while it counts', NIGHTLY, async () => {
    expect(await gate({ dies: 'true' }, 1, '--counts-only')).toContain('site in HEAD: worker ended by itself');
  });

  test('keeps its verdict if the profiled system dies', NIGHTLY, async () => {
    const text = await gate({ dies: HAS_PROFILER, work: 'require("crypto").pbkdf2Sync("a", "b", 1e5, 64, "sha512");' }, 94);
    expect(text).toContain('An error ended profiling the routes of site: HEAD: worker ended by itself');
    expect(text).not.toContain('site in HEAD: worker ended');
  });
});

describe('a compose file with an OpenAPI document', () => {
  async function runCompose(context: TestContext, behaviour: object, expectedCode: number) {
    const { name: image, problem } = await baseImage();
    context.skip(problem !== undefined, problem);
    const environment = { PORT: '8000', BIND: '0.0.0.0', WORKER: 'worker:8000' };
    const common = { build: '.', working_dir: '/srv', stop_signal: 'SIGKILL', expose: [8000], environment };
    const operation = { get: { responses: { 200: { description: 'ok' } } } };
    using project = new Project({
      ...listFiles(behaviour),
      Dockerfile: `FROM ${image}\nCOPY *.cjs start.sh app.env /srv/`,
      'openapi.json': JSON.stringify({
        openapi: '3.0.0',
        info: { title: 'a', version: '1' },
        paths: { '/jobs': operation, '/other': operation },
      }),
      'compose.yaml': JSON.stringify({
        services: {
          worker: { ...common, command: 'node worker.cjs' },
          api: { ...common, command: 'sh start.sh', depends_on: ['worker'] },
        },
      }),
    });
    return await run(
      project,
      expectedCode,
      'run',
      'compose.yaml',
      'openapi.json',
      '--service',
      'api',
      '--vus',
      '1',
      '--duration',
      '2s',
    );
  }

  test.for([DEFAULT_OPTIONS, 'exec node --env-file=app.env api.cjs'])(
    'keeps the options of `%s`',
    NIGHTLY,
    async (script, context) => {
      const { result } = await runCompose(context, { script }, 0);
      expect(result.survey.routes[0]).toMatchObject({ name: 'GET /jobs', figures: { calls: { max: 9 } } });
    },
  );

  test('keeps an operation that fails only with profilers', NIGHTLY, async (context) => {
    const { result } = await runCompose(context, { fails: HAS_PROFILER }, 0);
    expect(result.requests).toContainEqual(expect.objectContaining({ name: 'GET /jobs', failed: 0 }));
  });
});
