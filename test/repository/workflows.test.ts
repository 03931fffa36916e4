// Checks that GitHub can read the workflows, and that all our commands in them exist.

import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { AREAS } from '../../tools/mutation/areas.ts';
import { parseInvocation } from '../../src/cli/command.ts';
import { publicCommands } from '../../src/cli/main.ts';
import { gate } from '../../src/cli/commands/gate.ts';
import { run } from '../../src/cli/commands/run.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const COMMANDS = await publicCommands();

interface Step {
  readonly uses?: string;
  readonly run?: string;
  readonly if?: string;
  readonly with?: Readonly<Record<string, unknown>>;
  readonly 'continue-on-error'?: boolean;
}

interface Job {
  readonly 'runs-on': string;
  readonly 'timeout-minutes': number;
  readonly 'continue-on-error'?: boolean;
  readonly permissions?: Readonly<Record<string, string>>;
  readonly if?: string;
  readonly strategy?: { readonly matrix: { readonly include: readonly Readonly<Record<'part' | 'what', string>>[] } };
  readonly steps: readonly Step[];
}

interface Workflow {
  readonly name: string;
  readonly on: Readonly<Record<string, unknown>>;
  readonly permissions: Readonly<Record<string, string>>;
  readonly jobs: Readonly<Record<string, Job>>;
}

const workflows = globSync(['.github/workflows/*.yml', 'docs/guides/*.yml'], { cwd: ROOT })
  .sort()
  .map((path) => ({ name: basename(path, '.yml'), workflow: parse(readFileSync(join(ROOT, path), 'utf8')) as Workflow }));
const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { scripts: Record<string, string> };

const jobsOf = ({ jobs }: Workflow) => Object.values(jobs);
const runsOf = (workflow: Workflow) => jobsOf(workflow).flatMap(({ steps }) => steps.flatMap(({ run }) => (run ? [run] : [])));
const named = (name: string) => workflows.find((each) => each.name === name)?.workflow as Workflow;

test('there are those of the tests, of the gate, of Kubernetes, of the night and of the containers, and some for other repositories', () => {
  expect(workflows.map(({ name }) => name)).toEqual([
    'gate-comment',
    'gate',
    'kubernetes',
    'nightly',
    'stack',
    'test',
    'benchmarks-comment',
    'benchmarks-history',
    'benchmarks',
  ]);
});

describe.each(workflows)('$name', ({ name, workflow }) => {
  test('is named as its file, ends by itself, and may only read unless it says so', () => {
    expect(workflow.name).toBe(name);
    expect(Object.keys(workflow.on).length).toBeGreaterThan(0);
    expect(Object.values(workflow.permissions).every((each) => each === 'read')).toBe(true);
    for (const job of jobsOf(workflow)) {
      expect(job['timeout-minutes']).toBeGreaterThan(0);
      for (const step of job.steps) expect((step.uses === undefined) !== (step.run === undefined)).toBe(true);
    }
  });

  test('runs commands that exist, with flags they have', () => {
    let found = 0;
    for (const line of runsOf(workflow).flatMap((run) => run.split('\n'))) {
      for (const [, script = ''] of line.matchAll(/npm run (?:--silent )?([a-z:]+)/g)) expect(scripts).toHaveProperty([script]);
      for (const [, path = ''] of line.matchAll(/bash (\S+)/g)) expect(existsSync(join(ROOT, path))).toBe(true);
      const [, words] = /windtunnel (?:-- )?([^>]+)/.exec(line) ?? [];
      if (words === undefined) continue;
      found++;
      // Command substitutions count as one word.
      const argv = words
        .trim()
        .replaceAll(/"\$\(.*\)"/g, 'X')
        .replace(/ \|\| .*|\)$/, '')
        .split(/\s+/);
      const command = COMMANDS.find((each) => each.name === argv[0]);
      expect(command, line).toBeDefined();
      if (command) expect(() => parseInvocation(command, argv.slice(1)), line).not.toThrow();
    }
    expect(found).toBe({ kubernetes: 3, nightly: 5, stack: 1, 'benchmarks-history': 4 }[name] ?? 0);
  });

  test('puts nothing that a contributor names into a shell', () => {
    for (const run of runsOf(workflow)) expect(run).not.toContain('${{');
  });
});

test('the gate has the history that it needs, and arguments that exist', () => {
  const { gate: quick } = named('gate').jobs;
  const { gate: job } = named('nightly').jobs;
  for (const each of [quick, job])
    expect(each?.steps.find(({ uses }) => uses?.startsWith('actions/checkout'))?.with).toMatchObject({ 'fetch-depth': 0 });
  const parts = job?.strategy?.matrix.include ?? [];
  expect(parts.map(({ part }) => part)).toEqual(['benchmarks', 'clusters']);
  const ofRecipe = String(named('benchmarks').jobs['measure']?.steps.at(-1)?.with?.['arguments']);
  const ofPullRequest = String(quick?.steps.at(-1)?.with?.['arguments']);
  for (const words of [ofRecipe, ofPullRequest, ...parts.map(({ what }) => what)])
    expect(() => parseInvocation(gate, words.split(' '))).not.toThrow();
});

test('the night runs every shipped scenario, and fails if one ends with another exit code than it should', () => {
  expect(runsOf(named('nightly'))).toContain('bash .github/scripts/run-scenarios.sh scenario-results');
  // A function stands in for npm, and ends with 0 for every scenario.
  const script = 'npm() { echo "$6"; }; source .github/scripts/run-scenarios.sh unused';
  const { stdout, status } = spawnSync('bash', ['-c', script], { cwd: ROOT, encoding: 'utf8' });
  expect(stdout.trim().split('\n').sort()).toEqual(
    [...globSync('scenarios/*.ts', { cwd: ROOT }), 'scenarios/stale-lease.ts ended with exit code 0, not 95'].sort(),
  );
  expect(status).toBe(1);
});

test('the night mutates every area, and no other workflow installs Stryker', () => {
  expect(named('nightly').jobs['mutation']).toMatchObject({ strategy: { matrix: { area: Object.keys(AREAS) } } });
  const installing = workflows.filter(({ workflow }) => runsOf(workflow).includes('npm ci --prefix tools/mutation/.stryker'));
  expect(installing.map(({ name }) => name)).toEqual(['nightly']);
});

test('the whole stack is checked after a run that must find it without a flag', () => {
  const runs = runsOf(named('stack'));
  const load = runs.find((each) => each.includes('leader-crash')) ?? '';
  const { options } = parseInvocation(run, load.split(' run ').at(-1)?.split(' ') ?? []);
  expect(options).toEqual({ target: 'compose' });
  expect(runs.indexOf('npm run --silent check:stack')).toBeGreaterThan(runs.indexOf(load));
});

test.each(['gate', 'benchmarks'])('%s may not write, and the workflow that comments for it runs none of its code', (name) => {
  expect(Object.keys(named(name).on)).toEqual(['pull_request']);
  for (const job of jobsOf(named(name))) expect(job.permissions).toBeUndefined();
  const { on, jobs } = named(`${name}-comment`);
  expect(on).toEqual({ workflow_run: { workflows: [name], types: ['completed'] } });
  expect(jobs['comment']?.permissions).toMatchObject({ actions: 'read', 'pull-requests': 'write' });
  for (const step of jobs['comment']?.steps ?? []) {
    expect(step.uses).toMatch(/^actions\/checkout@|\/actions\/gate\b/);
    expect(step.with?.['ref']).toBeUndefined();
  }
});

test('the action either measures without a token, or comments without running the project', () => {
  const { runs } = parse(readFileSync(join(ROOT, '.github/actions/gate/action.yml'), 'utf8')) as { runs: Pick<Job, 'steps'> };
  for (const step of runs.steps) {
    const hasToken = JSON.stringify(step).includes('github.token');
    expect(step.if).toContain(`github.event_name ${hasToken ? '==' : '!='} 'workflow_run'`);
    expect(step.run ?? '').not.toContain('${{');
  }
});
