// The same arguments work in each command, on a compose project that needs a migration and refuses one operation.

import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { LIBRARY_FLAGS, writeLibraryProject } from '../../../src/cli/testing/library-project.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { needing } from '../../../src/runtime/testing/loud-skips.ts';

const image = await baseImage();
const canRun = needing(
  'Docker Compose and the base image',
  (image.problem ?? whyNoCompose()) === undefined,
  'the inputs of commands',
);
const folder = scenarioFolder('inputs');

async function ask(command: string, expectedCode: number, ...args: string[]): Promise<string> {
  const { code, out, err } = await windtunnelIn(folder.path, [command, '.', ...LIBRARY_FLAGS, ...args]);
  expect(code, err + out).toBe(expectedCode);
  return err + out;
}

const read = (pattern: string): string => readFileSync(globSync(join(folder.path, pattern))[0] ?? pattern, 'utf8');

const git = (...args: string[]) =>
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@a.test', ...args], { cwd: folder.path });

function breakApi(): void {
  writeFileSync(
    join(folder.path, 'compose.yaml'),
    read('compose.yaml').replace('http.createServer((request', 'process.exit(7);$&'),
  );
}

describe.skipIf(!canRun)('a compose project', { timeout: 900_000 }, () => {
  beforeEach(() => writeLibraryProject(folder.path, image.name));

  test('run reads the served document, and loads the operations that work', async () => {
    const output = await ask('run', 0, '--openapi', '/openapi.json', '--vus=1', '--duration=1s');
    expect(output).toMatch(/GET \/audits is left out: .*403[^]*The load tested 2 of 3 operations/);
    expect(new Set(read('results/*/*/api.log').match(/\/\w+ \d{3}$/gm))).toEqual(new Set(['/books 200', '/authors 200']));
    // The survey goes on with the system of the trial, which alone has refused a request.
    expect(read('results/*/survey/*/api.log')).toContain('/audits 403');
    expect(output).toMatch(/ p50 .* alone[^]*GET \/books/);
  });

  test('resilience tests those operations, with the scenario that init writes', { tags: 'nightly' }, async () => {
    const args = ['--openapi', '/openapi.json', '--rate=300/min'];
    expect(await ask('resilience', 0, ...args, '--only=slow')).toContain(
      'no weakness in 1 failure test, 2 of 3 operations tested',
    );
    await ask('init', 0, ...args, 'saved.ts');
    expect(read('results/resilience/*/compose.scenario.ts').replace("'../../..'", "'.'")).toBe(read('saved.ts'));
  });

  test.for([
    ['resilience', '--rate=300/min', '--only=slow'],
    ['hunt', '--budget=1s', '--duration=10s', '--faults=pause', '--without=tests', '--vus=1'],
  ] as const)('%s does not pass if the server always fails on an operation', { tags: 'nightly' }, async ([command, ...args]) => {
    writeFileSync(join(folder.path, 'compose.yaml'), read('compose.yaml').replace('403', '500'));
    const output = await ask(command, 96, '--openapi=/openapi.json', ...args);
    expect(output.replaceAll(/\s+/g, ' ')).toContain("Repair the server, or add --exclude 'GET /audits'");
    expect(output).toContain('undecided: the server fails without any fault');
  });

  test('gate builds each side, and leaves out an operation that fails in both', { tags: 'nightly' }, async () => {
    const write = (name: string, text: string) => writeFileSync(join(folder.path, name), text);
    const project = parse(read('compose.yaml')) as { services: { api: { command: string[] } } };
    const { api } = project.services;
    const command = api.command.map((arg) => arg.replace('403', '500').replace('[]', "['x'.repeat(process.env.SIZE)]"));
    Object.assign(api, { command, image: undefined, build: '.', env_file: '.env' });
    write('compose.yaml', stringify(project));
    write('.env', 'MODE=test');
    write('.gitignore', '.env');
    write('Dockerfile', `FROM ${image.name}\nENV SIZE=1`);
    git('init', '-q');
    git('add', '.');
    git('commit', '-qm', 'Small responses');
    write('Dockerfile', `FROM ${image.name}\nENV SIZE=5000`);
    const output = await ask('gate', 94, '--openapi=/openapi.json', '--base=HEAD', '--counts-only', '--format=json');
    expect(output).toContain('GET /audits is left out: it fails in both commits');
    expect(output).toContain('GET /books response bytes');
    expect(output).toContain('The load was planned with 2 of 3 operations');
  });

  test('resilience writes its reports if the system does not start for the trial', { tags: 'nightly' }, async () => {
    breakApi();
    await ask('resilience', 96, '--openapi', '/openapi.json', '--reporter=junit=junit.xml');
    for (const file of ['junit.xml', 'results/resilience/*/resilience.json', 'results/resilience/*/report.html'])
      expect(read(file)).toContain('api ended before it was ready (exit code 7)');
  });

  test("gate starts each commit's own compose file", { tags: 'nightly' }, async () => {
    breakApi();
    git('init', '-q');
    git('add', '.');
    git('commit', '-qm', 'An API that does not start');
    writeLibraryProject(folder.path, image.name);
    await ask('gate', 1, '--url=/books', '--base=HEAD', '--duration=1s', '--reporter=json=gate.json');
    expect(read('gate.json')).toMatch(/BASE: api ended before it was ready \(exit code 7\)/);
  });
});
