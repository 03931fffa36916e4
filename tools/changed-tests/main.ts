// The script `test:changed`: runs the quick tests that are nearest to a change, and says what it left out.

import { existsSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { attempt } from '../../src/runtime/attempt.ts';
import { errorMessage } from '../../src/runtime/error-message.ts';
import { plural } from '../../src/runtime/numbers.ts';
import { runProgramSync, startProgram } from '../../src/runtime/program.ts';
import { selectTests, type TestSelection } from './selection.ts';

const OPTIONS = {
  base: { type: 'string', default: 'main' },
  nearest: { type: 'string', default: '8' },
  list: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;
const USAGE = `Usage: npm run test:changed -- [PATH...] [--base REF] [--nearest N] [--list]

  PATH         a file or folder to test; default: all changes since the base, committed or not
  --base REF   the branch from which the change began; default: ${OPTIONS.base.default}
  --nearest N  the number of test files for each changed file; default: ${OPTIONS.nearest.default}
  --list       prints the test files, and runs nothing`;
const VITEST = join(import.meta.dirname, '../../node_modules/vitest/vitest.mjs');
const MAX_NAMED_LONG_TESTS = 3;

function print(lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line}\n`);
}

function listFiles(command: string, ...args: string[]): string[] {
  return runProgramSync(['git', command, '-z', ...args])
    .split('\0')
    .slice(0, -1);
}

function findChanges(base: string): string[] {
  const fork = attempt(() => runProgramSync(['git', 'merge-base', base, 'HEAD']).trim());
  if (fork === undefined)
    throw new Error(`Git finds no commit that HEAD shares with '${base}'. Name another branch with --base.`);
  const changed = [
    ...listFiles('diff', '--name-only', '--no-renames', fork),
    ...listFiles('ls-files', '--others', '--exclude-standard'),
  ];
  if (changed.length === 0) throw new Error(`Nothing has changed since ${base}, so no test ran. Name the files to test.`);
  return changed;
}

function expandPath(typed: string, files: readonly string[]): string[] {
  // npm runs scripts in the root. INIT_CWD is the folder in which the user typed the path.
  const path = relative('.', resolve(process.env['INIT_CWD'] ?? '.', typed));
  const found = files.filter((file) => path === '' || file === path || file.startsWith(`${path}/`));
  if (found.length === 0) throw new Error(`The repository has no file or folder '${path}'.`);
  return found;
}

function describeOmissions({ farther, long, indirect, untested }: TestSelection): string[] {
  return [
    `Left out: ${plural(farther.length, 'farther quick test file')}. Raise --nearest, or run npm test, which also checks the layers.`,
    `Left out: all long tests.${long.length > 0 ? ` Run the nearest with: npm run unit -- ${long.slice(0, MAX_NAMED_LONG_TESTS).join(' ')}` : ''}`,
    ...indirect.map((file) => `Perhaps not tested: the selected tests reach ${file} only through other files`),
    ...untested.map((file) => `NOT TESTED: found no quick test for ${file}${existsSync(file) ? '' : ' (deleted)'}`),
  ];
}

async function runTests(tests: readonly string[]): Promise<number> {
  const command = [
    process.execPath,
    VITEST,
    'run',
    '--project',
    '!long*',
    '--maxWorkers',
    '2',
    ...tests.map((test) => resolve(test)),
  ];
  return (await startProgram(command, { stdio: 'inherit' }).ended).code ?? 1;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  if (values.help) {
    print([USAGE]);
    return 0;
  }
  if (!/^[1-9]\d*$/.test(values.nearest)) throw new Error(`--nearest must be a whole number above 0, not '${values.nearest}'.`);
  const files = listFiles('ls-files', '--cached', '--others', '--exclude-standard', '--with-tree=HEAD');
  const changed = positionals.length > 0 ? positionals.flatMap((path) => expandPath(path, files)) : findChanges(values.base);
  const sources = new Map(
    files.filter((file) => file.endsWith('.ts') && existsSync(file)).map((file) => [file, readFileSync(file, 'utf8')]),
  );
  const selection = selectTests(changed, sources, Number(values.nearest));
  const { nearest } = selection;
  print([
    `Selected ${plural(nearest.length, 'test file')} for ${plural(changed.length, 'file')}.`,
    ...nearest.map((test) => `  ${test}`),
  ]);
  const code = values.list || nearest.length === 0 ? 0 : await runTests(nearest);
  print(describeOmissions(selection));
  if (nearest.length === 0) throw new Error('No test ran. Run npm test, or npm run check for a change of types.');
  return code;
}

try {
  process.exitCode = await main();
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n`);
  process.exitCode = 2;
}
