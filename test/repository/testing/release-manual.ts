// Stores the programs and commands of a release's manual and examples in releases/manual.json, because CI may not have the commit:
//
//   node test/repository/testing/release-manual.ts COMMIT

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { known } from '../../../src/runtime/assert.ts';
import { type Block, commandsIn, isModule, isSavedFile, parseBlocks, ROOT } from './pages.ts';

export interface ReleaseManual {
  readonly commit: string;
  /** The blocks that are compiled or run, and the files that their pages tell the reader to save. */
  readonly blocks: readonly Block[];
  /** The arguments of each `windtunnel` command, with the page that first shows it. */
  readonly commands: readonly { readonly file: string; readonly args: readonly string[] }[];
  /** The text of the examples' files, by path. */
  readonly examples: Readonly<Record<string, string>>;
}

const STORED = join(ROOT, 'releases', 'manual.json');

const PAGES = '{README.md,docs/**/*.{md,yml},examples/**/*.md}';
/** The modules of the examples, and the files that a scenario reads when it is loaded. */
const EXAMPLE_FILES = 'examples/*/**/*.{ts,js,cjs,mjs,csv,sql,proto,yaml}';

export function readReleaseManual(): ReleaseManual {
  return JSON.parse(readFileSync(STORED, 'utf8')) as ReleaseManual;
}

function git(...args: string[]): string {
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 1 << 26 });
}

function collectManual(revision: string): ReleaseManual {
  const commit = git('rev-parse', '--short=9', revision).trim();
  const files = git('ls-tree', '-r', '--name-only', commit).trimEnd().split('\n');
  const read = (file: string): string => git('show', `${commit}:${file}`);
  const pages = files.filter((file) => matchesGlob(file, PAGES));
  const documentedSources = git('grep', '-l', '* @example', commit, '--', 'src/*.ts')
    .replaceAll(`${commit}:`, '')
    .trimEnd()
    .split('\n');

  const blocks = [...pages, ...documentedSources]
    .flatMap((file) => parseBlocks(file, read(file)))
    .filter((block) => isModule(block) || isSavedFile(block) || block.marks.includes('run'));

  const commands = new Map<string, ReleaseManual['commands'][number]>();
  for (const file of pages) {
    for (const args of commandsIn(read(file))) {
      const line = args.join(' ');
      if (!commands.has(line)) commands.set(line, { file, args });
    }
  }

  const exampleFiles = files.filter((file) => matchesGlob(file, EXAMPLE_FILES));
  const examples = Object.fromEntries(exampleFiles.map((file) => [file, read(file)]));
  return { commit, blocks, commands: [...commands.values()], examples };
}

if (import.meta.main) {
  const manual = collectManual(known(process.argv[2], 'the argument names a commit'));
  writeFileSync(STORED, `${JSON.stringify(manual, null, 2)}\n`);
  execFileSync('npx', ['--no-install', 'oxfmt', STORED], { cwd: ROOT });
}
