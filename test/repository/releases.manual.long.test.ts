// Checks that the programs and commands of the current release's manual and examples work with today's package.
// releases/README.md says what to do if one does not.

import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { API, type Project } from 'typescript/sync';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseInvocation } from '../../src/cli/command.ts';
import { publicCommands } from '../../src/cli/main.ts';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { loadScenarios } from '../../src/harness/scenario/discover.ts';
import { writeTree } from '../../src/harness/systems/packaging/testing/project.ts';
import { known } from '../../src/runtime/assert.ts';
import { blockPath, findCompileErrors, inFolder, writeBlocks } from './testing/block-project.ts';
import { findFailingCommands, runBlockProgram } from './testing/follow-blocks.ts';
import { type Block, isModule, isScenario, printsOf, ROOT, readRepositoryFile } from './testing/pages.ts';
import { readReleaseManual } from './testing/release-manual.ts';

/** The checks that an upgrade step breaks on purpose: for each title, the words of that step in CHANGELOG.md. */
const BROKEN_ON_PURPOSE: ReadonlyMap<string, string> = new Map([]);

interface ManualCheck {
  readonly title: string;
  readonly check: () => void | Promise<void>;
  /** Whether the check needs the packages of examples/package.json. */
  readonly isOfExample?: boolean;
}

const manual = readReleaseManual();
const commands = await publicCommands();
const EXAMPLE_PACKAGES = join(ROOT, 'examples', 'node_modules');

/** A folder in the project that has installed the package. */
let project: string;
let api: API;
let compiled: Project;

beforeAll(() => {
  project = mkdtempSync(join(installed().project, 'manual-'));
  writeBlocks(project, manual.blocks);
  writeTree(project, manual.examples);
  // These folders have the other packages that the programs import. Windtunnel itself comes from the installation.
  symlinkSync(join(ROOT, 'node_modules'), join(project, 'node_modules'));
  symlinkSync(EXAMPLE_PACKAGES, join(project, 'examples', 'node_modules'));
  const compilerOptions = { customConditions: [], paths: {}, noUnusedLocals: false, noUnusedParameters: false };
  const config = { extends: join(ROOT, 'tsconfig.json'), compilerOptions, include: ['**/*.ts'] };
  writeTree(project, { 'tsconfig.json': JSON.stringify(config) });
  api = new API({ cwd: project });
  const [opened] = api.createSnapshot({ openProjects: [join(project, 'tsconfig.json')] }).getProjects();
  compiled = known(opened, 'the project was opened');
});

afterAll(() => {
  api.close();
  rmSync(project, { recursive: true, force: true });
});

function expectToCompile(path: string): void {
  expect(findCompileErrors(compiled, path)).toEqual([]);
}

async function expectValidScenario(path: string, folder: string): Promise<void> {
  expect(await inFolder(join(project, folder), () => loadScenarios([path], project))).toHaveLength(1);
}

async function expectPromisedOutput(block: Block): Promise<void> {
  expect(await runBlockProgram(block, manual.blocks)).toEqual(printsOf(block));
}

async function expectCommandsToSucceed(block: Block): Promise<void> {
  expect(await findFailingCommands(block, manual.blocks)).toEqual([]);
}

function expectToParse([name, ...args]: readonly string[]): void {
  const command = commands.find((each) => each.name === name);
  if (command === undefined) throw new Error(`there is no command '${name}'`);
  parseInvocation(
    command,
    args.filter((arg) => arg !== '--help'),
  );
}

function* listBlockChecks(): Generator<ManualCheck> {
  for (const block of manual.blocks) {
    const { place, file, marks } = block;
    if (isModule(block)) yield { title: `${place} compiles`, check: () => expectToCompile(blockPath(project, block)) };
    if (isScenario(block))
      yield { title: `${place} is valid`, check: () => expectValidScenario(blockPath(project, block), file) };
    if (printsOf(block).length > 0) yield { title: `${place} prints`, check: () => expectPromisedOutput(block) };
    if (marks.includes('run')) yield { title: `${place} succeeds`, check: () => expectCommandsToSucceed(block) };
  }
}

function* listExampleChecks(): Generator<ManualCheck> {
  for (const file of Object.keys(manual.examples)) {
    if (file.endsWith('.ts'))
      yield { title: `${file} compiles`, check: () => expectToCompile(join(project, file)), isOfExample: true };
    if (file.endsWith('.scenario.ts'))
      yield { title: `${file} is valid`, check: () => expectValidScenario(join(project, file), '.'), isOfExample: true };
  }
}

function* listCommandChecks(): Generator<ManualCheck> {
  for (const { file, args } of manual.commands) {
    if (/^(help|--help|--version)$/.test(args[0] ?? '')) continue;
    yield { title: `${file}: ${args.join(' ')} parses`, check: () => expectToParse(args) };
  }
}

const CHECKS = [...listBlockChecks(), ...listExampleChecks(), ...listCommandChecks()];

test.for(CHECKS.map((each) => [each.title, each] as const))('%s', async ([title, { check, isOfExample }], { skip }) => {
  skip(isOfExample === true && !existsSync(EXAMPLE_PACKAGES), 'its packages are missing: npm ci --prefix examples');
  const step = BROKEN_ON_PURPOSE.get(title);
  if (step === undefined) return check();
  expect(readRepositoryFile('CHANGELOG.md')).toContain(step);
  await expect(async () => check(), 'it is listed as broken on purpose').rejects.toBeInstanceOf(Error);
});

test('the stored manual has every kind of check, and those that are listed as broken', () => {
  const titles = CHECKS.map(({ title }) => title);
  const kinds = new Set(titles.map((title) => title.split(' ').at(-1)));
  expect(kinds).toEqual(new Set(['compiles', 'valid', 'prints', 'succeeds', 'parses']));
  expect(titles).toEqual(expect.arrayContaining([...BROKEN_ON_PURPOSE.keys()]));
});
