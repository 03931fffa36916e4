// Checks README.md and docs/: scenarios, commands, links, and figures from the committed run.

import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseInvocation } from './cli/command.ts';
import { publicCommands } from './cli/main.ts';
import { readRun } from './harness/result/files.ts';
import { loadScenarios } from './harness/scenario/discover.ts';

const ROOT = resolve(import.meta.dirname, '..');
const FILES = [
  'README.md',
  'CONTRIBUTING.md',
  'ARCHITECTURE.md',
  'CHANGELOG.md',
  ...globSync('{docs,examples}/**/*.md', { cwd: ROOT }),
]
  .filter((file) => !file.includes('node_modules'))
  .sort();
const textOf = (file: string) => readFileSync(join(ROOT, file), 'utf8');
const readme = textOf('README.md');

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-docs-'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const scenarios = FILES.flatMap((file) =>
  [...textOf(file).matchAll(/```ts\n([^]*?)```/g)].flatMap(([, source = ''], at) =>
    source.includes('export default defineScenario(') ? [{ file, at, source }] : [],
  ),
);

test('the pages have scenarios', () => {
  expect(new Set(scenarios.map(({ file }) => file))).toContain('README.md');
  expect(scenarios.length).toBeGreaterThan(4);
});

test.each(scenarios)('scenario $at of $file is valid', async ({ file, at, source }) => {
  const path = join(folder, `${file.replaceAll('/', '-')}-${at}.ts`);
  writeFileSync(path, source.replace('@windtunnel/harness/scenario', join(ROOT, 'src/harness/scenario/scenario.ts')));
  expect(await loadScenarios([path], folder)).toHaveLength(1);
});

const all = new Map((await publicCommands()).map((command) => [command.name, command]));

describe('every command exists, with the flags it is given', () => {
  const named = FILES.flatMap((file) =>
    [...textOf(file).matchAll(/npx --no-install windtunnel ([a-z]+)([^`\n|]*)/g)].map(([, name = '', rest = '']) => ({
      file,
      name,
      rest,
    })),
  );

  test.each(named)('$file: windtunnel $name $rest', ({ name, rest }) => {
    const command = all.get(name);
    expect(command, name).toBeDefined();
    const [beforeComment = ''] = rest.split(' #');
    for (const [, flag = ''] of beforeComment.matchAll(/(?:^| )--(?!help)([a-z-]+)/g))
      expect(command?.options).toHaveProperty([flag]);
    if (command !== undefined) expect(() => parseInvocation(command, [])).not.toThrow();
  });

  test('and is named somewhere', () => {
    expect([...new Set(named.map(({ name }) => name))].sort()).toEqual([...all.keys()].sort());
  });
});

/** No registry has the package, so these commands fail or fetch a stranger's. */
const FETCHES = [
  /\b(npx|npm exec|pnpx|bunx|dlx) +(?!--no-install )(-\S* +)*@?windtunnel/,
  /\b(npm|pnpm|yarn|bun) +(install|i|add) +(-\S* +)*(windtunnel|@windtunnel\/harness)(?![\w@-])/,
];

test('no page, workflow or message gives a command that asks a registry for Windtunnel', () => {
  const patterns = [
    '{src,bench,scenarios,dashboards,bin,tools}/**/*.{ts,js,json,txt}',
    '{docs,.github/workflows}/*.yml',
    'examples/*/*.ts',
  ];
  const lines = [...FILES, ...globSync(patterns, { cwd: ROOT })].flatMap((file) =>
    textOf(file)
      .split('\n')
      .filter((line) => FETCHES.some((pattern) => pattern.test(line)))
      .map((line) => `${file}: ${line}`),
  );
  expect(lines, 'write npx --no-install windtunnel, and see docs/guides/installing.md').toEqual([]);
});

test.each(FILES)('the links of %s lead somewhere', (file) => {
  const links = [...textOf(file).matchAll(/\]\((?!https?:)([^)#\s]+)/g)].map(([, link = '']) => link);
  expect(links.filter((link) => !existsSync(join(ROOT, dirname(file), link)))).toEqual([]);
});

test('the subpaths of the building blocks are exported', () => {
  const { exports } = JSON.parse(textOf('package.json')) as { exports: Record<string, unknown> };
  const subpaths = [...textOf('docs/libraries/README.md').matchAll(/`(?:@windtunnel\/harness)?(\/[a-z/]+)`/g)].map(
    ([, path = '']) => `.${path}`,
  );
  expect(subpaths.length).toBeGreaterThan(10);
  for (const subpath of subpaths.filter((path) => !/readyz|healthz/.test(path))) expect(exports).toHaveProperty([subpath]);
});

test('the figures of the README are those of results/baseline', async () => {
  const baseline = await readRun(join(ROOT, 'results', 'baseline'));
  expect(baseline.exit.code).toBe(0);
  // The run is published, so it must not contain paths of the machine.
  expect(JSON.stringify(baseline)).not.toMatch(/"\/[^"/]+\//);
  const crash = baseline.scenarios.find((scenario) => scenario.name === 'leader-crash');
  const fault = crash?.faults[0];
  expect(readme).toContain(`${fault?.kind} of ${fault?.target} (${fault?.nodes[0]})`);
  for (const observation of fault?.proof.observations ?? ['missing']) expect(readme).toContain(observation);
  const ms = (value: number | undefined) => `${Math.round(value ?? Number.NaN)}ms`;
  expect(readme).toContain(`start to new leader ${ms(fault?.electionMs)}, start to first write ${ms(fault?.firstWriteMs)}`);
  expect(readme).toContain(`longest gap between writes ${ms(fault?.longestWriteGapMs)}`);
});
