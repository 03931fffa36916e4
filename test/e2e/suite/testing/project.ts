// A git project with an API on Redis, whose tests each test of `--tests` writes itself.

import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { finish, start } from '../../../../src/cli/testing/windtunnel.ts';
import type { Gate } from '../../../../src/harness/result/documents/gate.ts';
import type { Run } from '../../../../src/harness/result/schema.ts';
import { runProgramSync } from '../../../../src/runtime/program.ts';
import { makeTemporaryFolder } from '../../../../src/runtime/temporary-folder.ts';

const HELPERS = `import assert from 'node:assert';
import { spawn } from 'node:child_process';
import { connectStore } from '../store.cjs';
const start = (args, env) => new Promise((ready) => spawn(args[0], args.slice(1), { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'inherit'] })
  .stdout.on('data', (text) => /listening|ready to accept/i.test(text) && ready()));
const startStore = () => start(['redis-server', '--save', '']);
const startServer = (env) => start(['node', 'server.cjs'], env);
const get = async (path, origin = process.env.WINDTUNNEL_URL ?? 'http://localhost:3000') => (await fetch(origin + path)).text();
`;

/** The long wait keeps the counts exact on a busy machine. */
export const TESTS = ['--tests', 'node tests/api.mjs', '--tests-wait=1m'];

export function makeProject(tests: string, user?: number) {
  const cwd = makeTemporaryFolder('suite');
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
  const writeTests = (text: string): void => write('tests/api.mjs', `${HELPERS}${text}\nprocess.exit();`);
  mkdirSync(join(cwd, 'tests'));
  for (const name of ['server.cjs', 'store.cjs']) cpSync(join(import.meta.dirname, name), join(cwd, name));
  write('settings.json', '{ "extraQueries": 0 }');
  write('.gitignore', 'results/');
  writeTests(tests);
  const commit = (): void => {
    for (const args of [['init'], ['add', '.'], ['commit', '-m', 'BASE']])
      runProgramSync(['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], { cwd });
  };
  commit();
  if (user !== undefined) runProgramSync(['chown', '-R', `${user}:${user}`, cwd]);
  const before = user === undefined ? [] : ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--clear-groups'];
  async function run(...args: string[]) {
    rmSync(join(cwd, 'results'), { recursive: true, force: true });
    const { code, out, err } = await finish(start(args, { cwd, before, env: { CI: 'true' } }));
    const [path] = globSync(join(cwd, 'results/2*/{run,gate}.json'));
    const json = path === undefined ? '{}' : readFileSync(path, 'utf8');
    const scenarios = (JSON.parse(json) as Partial<Run>).scenarios ?? [];
    const survey = scenarios.at(-1)?.survey;
    const queries = Object.fromEntries(
      survey?.routes.map(({ name, figures }) => [name, [figures?.statements?.min, figures?.statements?.max]]) ?? [],
    );
    const output = (out + err).replaceAll(/\s+/g, ' ');
    return { code, output, json, scenarios, survey, queries, gate: JSON.parse(json) as Gate, folder: dirname(path ?? cwd) };
  }
  return { cwd, write, writeTests, commit, run };
}
