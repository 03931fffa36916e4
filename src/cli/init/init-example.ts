// `windtunnel init --example`: copies one of the package's examples into the user's project.

import { cpSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { errorMessage } from '../../runtime/error-message.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { PACKAGE_ROOT } from '../../runtime/package-files.ts';
import { isInstalledFor } from '../../harness/inputs/source/scenario-file.ts';

/** An entry of examples/needs.json. */
interface Needs {
  /** Debian's packages. */
  readonly programs?: readonly string[];
  /** Packages from npm that examples/package.json does not list. */
  readonly packages?: readonly string[];
  readonly other?: string;
}

const EXAMPLES = join(PACKAGE_ROOT, 'examples');
/** Files that belong to a checkout, and not to the example. */
const LEFT_OUT = new Set(['node_modules', 'results', 'target', '__pycache__']);

/** Lists the examples if `name` is undefined. Returns the exit code. @throws UsageError */
export function initFromExample(name: string | undefined): number {
  const all = readJson('needs.json') as Readonly<Record<string, Needs>>;
  const names = Object.keys(all);
  if (name !== undefined && !names.includes(name))
    throw new UsageError(`there is no example '${name}'; the examples are ${names.join(', ')}`);
  const lines = name === undefined ? listExamples(names) : copyExample(name, all[name] ?? {});
  process.stdout.write(`${lines.join('\n')}\n`);
  return EXIT.passed;
}

function listExamples(names: readonly string[]): string[] {
  const width = Math.max(...names.map(({ length }) => length));
  return [
    ...names.map((name) => `${name.padEnd(width)}  ${/^# (.+)/.exec(readReadme(name))?.[1]}`),
    '',
    'copy one into this project: npx --no-install windtunnel init --example NAME',
  ];
}

/** The copy has the same path as in a checkout, so that the commands in its README hold. Returns what to tell the user. */
function copyExample(name: string, { programs = [], packages = [], other }: Needs): string[] {
  const [source, target] = [join(EXAMPLES, name), join('examples', name)];
  if (existsSync(target)) throw new UsageError(`${target} exists already; nothing is overwritten: remove or rename it`);
  const needed = [...findPackages(source), ...packages];
  const install = needed.length === 0 ? undefined : `npm install --save-dev ${needed.join(' ')}`;
  const readme = readReadme(name)
    .replaceAll(/^npm ci\b.*\n/gm, install === undefined ? '' : `${install}\n`)
    .replaceAll(/(?<=\]\()\.\.\/[^)]*/g, (link) => relative(target, join(source, link)));
  try {
    mkdirSync(dirname(target), { recursive: true });
    cpSync(source, target, { recursive: true, filter: (path) => !LEFT_OUT.has(basename(path)) });
    writeFileSync(join(target, 'README.md'), readme);
    // The examples are ES modules, whatever the type of the user's project.
    if (!existsSync(join(target, 'package.json'))) writeFileSync(join(target, 'package.json'), '{ "type": "module" }\n');
  } catch (error) {
    throw new UsageError(`cannot write ${target}: ${errorMessage(error)}. Run init in a folder that you may write to`);
  }
  const [, command] = /^((?:\w+=\S+ )*npx --no-install .*?) *(?:#.*)?$/m.exec(readme) ?? [];
  return [
    `wrote ${target}; its README.md says what to expect`,
    ...(install === undefined ? [] : [`it needs these packages: ${install}`]),
    ...(programs.length === 0 ? [] : [`it needs these programs, on Debian or Ubuntu: apt-get install ${programs.join(' ')}`]),
    ...(other === undefined ? [] : [`it needs ${other}`]),
    ...(lacksWindtunnel(target)
      ? ['its programs import Windtunnel, so install that in this project too: npm install --save-dev FILE_OR_GIT_URL']
      : []),
    `run it: ${command}`,
  ];
}

/** Returns the packages of examples/package.json that the example's code names, each with its version. */
function findPackages(folder: string): string[] {
  const files = globSync('*.{ts,js,cjs,mjs}', { cwd: folder }).map((file) => join(folder, file));
  const code = files.map((file) => readFileSync(file, 'utf8')).join('\n');
  const { dependencies } = readJson('package.json') as { dependencies: Readonly<Record<string, string>> };
  return Object.entries(dependencies).flatMap(([name, version]) =>
    new RegExp(`(from |require\\(|import\\(|['"](?=@))['"]?${name}['"/]`).test(code) ? [`${name}@${version}`] : [],
  );
}

/** A global installation serves scenarios, but no servers or tests, which Windtunnel does not load itself. */
function lacksWindtunnel(folder: string): boolean {
  const programs = globSync('*.{js,test.ts}', { cwd: folder }).map((file) => resolve(folder, file));
  return programs.some((file) => readFileSync(file, 'utf8').includes("from '@windtunnel/") && !isInstalledFor(file));
}

function readReadme(name: string): string {
  return readFileSync(join(EXAMPLES, name, 'README.md'), 'utf8');
}

function readJson(file: string): unknown {
  return JSON.parse(readFileSync(join(EXAMPLES, file), 'utf8'));
}
