// Holds every page, and every @example of the source, to the product. The marks of a code block:
//
//   ts             a whole module. It compiles. A scenario also loads, and a program with comments
//                  `// prints: TEXT` runs and prints exactly these lines.
//   ts fragment    does not compile alone. There are few.
//   ts file=NAME   other blocks of the page may import it by that name.
//   sh run         its commands run beside the page's files and two results, and exit with 0.
//
// All other commands are only parsed. docs.long.test.ts runs the blocks and the tutorial.

import { existsSync, globSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { API, type Project, SymbolFlags } from 'typescript/sync';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseInvocation } from '../../src/cli/command.ts';
import { publicCommands } from '../../src/cli/main.ts';
import { blockPath, findCompileErrors, inFolder, writeBlocks } from './testing/block-project.ts';
import { BLOCKS, SOURCES } from './testing/examples.ts';
import {
  anchorsOf,
  commandsIn,
  isModule,
  isScenario,
  linksOf,
  PAGES,
  printsOf,
  ROOT,
  readRepositoryFile,
} from './testing/pages.ts';
import { listScenarios, loadScenarios } from '../../src/harness/scenario/discover.ts';
import { known } from '../../src/runtime/assert.ts';
import { SPANS } from '../../src/telemetry/catalogue.ts';

const TYPESCRIPT = BLOCKS.filter(({ language }) => language === 'ts');
const MODULES = BLOCKS.filter(isModule);
const { exports } = JSON.parse(readRepositoryFile('package.json')) as { exports: Record<string, { source?: string }> };
const ENTRIES = Object.values(exports).flatMap(({ source }) => (source === undefined ? [] : join(ROOT, source)));

/** A project with a folder for each page. */
let project: string;

beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), 'windtunnel-docs-'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(ROOT, 'node_modules'), join(project, 'node_modules'));
  const toSource = (whole: string, subpath: string) => {
    const source = exports[`.${subpath}`]?.source;
    return source === undefined ? whole : join(ROOT, source);
  };
  const blocks = BLOCKS.map((block) => ({ ...block, text: block.text.replaceAll(/@windtunnel\/harness([a-z/]+)/g, toSource) }));
  writeBlocks(project, blocks);
});
afterAll(() => rmSync(project, { recursive: true, force: true }));

describe('links', () => {
  test.each(PAGES)('of %s lead to a file and a heading', (file) => {
    const broken = linksOf(file).filter((link) => {
      const [path = '', anchor] = link.split('#');
      const target = path === '' ? file : join(dirname(file), path);
      return !existsSync(join(ROOT, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
    });
    expect(broken).toEqual([]);
  });

  test('of the index lead to every page', () => {
    const listed = linksOf('docs/README.md').map((link) => join('docs', link));
    expect(PAGES.filter((file) => file.startsWith('docs/') && !listed.includes(file))).toEqual(['docs/README.md']);
  });
});

test('there are at most 20 guides', () => {
  const guides = PAGES.filter((file) => file.startsWith('docs/guides/'));
  expect(guides).toContain('docs/guides/http.md');
  expect(guides.length, 'merge guides that belong together').toBeLessThanOrEqual(20);
});

describe('examples', () => {
  // Unlike tsc, the compiler's API need not check the sources that the examples import.
  let api: API;
  let compiled: Project;
  beforeAll(() => {
    const config = join(project, 'tsconfig.json');
    const compilerOptions = { noUnusedLocals: false, noUnusedParameters: false, incremental: false, composite: false };
    const include = ['**/*.ts', ...ENTRIES];
    writeFileSync(config, JSON.stringify({ extends: join(ROOT, 'tsconfig.json'), compilerOptions, include }));
    api = new API({ cwd: project });
    compiled = known(api.createSnapshot({ openProjects: [config] }).getProjects()[0], 'the project of the examples');
  });
  afterAll(() => api.close());

  test('compile', () => {
    const errors = MODULES.flatMap((block) =>
      findCompileErrors(compiled, blockPath(project, block)).map((text) => `${block.place}: ${text}`),
    );
    expect(errors).toEqual([]);
  });

  test('are given for every exported function and class, except errors', async () => {
    const { program, checker } = compiled;
    const tagsByName = new Map<string, string[]>();
    for (const entry of ENTRIES) {
      const values = (await import(entry)) as Record<string, unknown>;
      const module = known(checker.getSymbolAtLocation(known(program.getSourceFile(entry), entry)), entry);
      for (const exported of checker.getExportsOfModule(module)) {
        const value = values[exported.name];
        if (typeof value !== 'function' || value.prototype instanceof Error) continue;
        const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
        tagsByName.set(
          exported.name,
          checker.getJsDocTagsOfSymbol(symbol).map(({ name }) => name),
        );
      }
    }
    expect([...tagsByName.keys()]).toEqual(expect.arrayContaining(['processes', 'CircuitBreaker']));
    const without = [...tagsByName].filter(([, tags]) => !tags.includes('example'));
    expect(without.map(([name]) => name)).toEqual([]);
  });

  test('are whole modules, but for one in five', () => {
    expect(MODULES.length).toBeGreaterThanOrEqual(0.8 * TYPESCRIPT.length);
  });

  test.each(SOURCES)('of %s are fenced, so that they are compiled', (file) => {
    expect(readRepositoryFile(file).match(/\* @example.*\n(?! *\* ```ts\n).*/g)).toBeNull();
  });

  test.each(BLOCKS.filter(isScenario))('$place is a valid scenario', async (block) => {
    const path = blockPath(project, block);
    expect(await inFolder(join(project, block.file), () => loadScenarios([path], project))).toHaveLength(1);
  });

  test('that run are on the page of every building block', () => {
    const pages = PAGES.filter((file) => /^docs\/libraries\/[a-z]/.test(file));
    expect(pages.filter((page) => !MODULES.some((block) => block.file === page && printsOf(block).length > 0))).toEqual([]);
  });
});

const commands = new Map((await publicCommands()).map((command) => [command.name, command]));

describe('commands', () => {
  const linesIn = (file: string, text: string) =>
    commandsIn(text).map(([name = '', ...args]) => ({ file, name, args, line: [name, ...args].join(' ') }));
  const pages = [...PAGES, ...globSync('docs/**/*.yml', { cwd: ROOT })];
  const lines = pages.flatMap((file) => linesIn(file, readRepositoryFile(file)));
  // cli.md has only the first example of each command.
  const inHelp = [...commands.values()].flatMap(({ name, notes = '', moreNotes = '' }) =>
    linesIn(`${name} --help`, `${notes}\n${moreNotes}`.match(/(?<=^ +)\S.*/gm)?.join('\n') ?? ''),
  );
  const toParse = [...lines, ...inHelp].filter(({ name }) => !/^(help|--help|--version)$/.test(name));

  test.each(toParse)('$file: $line', async ({ name, args }) => {
    const command = commands.get(name);
    if (command === undefined) throw new Error(`there is no command '${name}'`);
    const { positionals, options } = parseInvocation(
      command,
      args.filter((word) => word !== '--help'),
    );
    const shipped = await listScenarios(join(ROOT, 'scenarios'));
    if (name === 'run') expect(shipped).toEqual(expect.arrayContaining(positionals.filter((word) => /^[a-z-]+$/.test(word))));
    // Committed results must exist. An id, or `latest`, stands for one of the reader's.
    const results = [...positionals, ...Object.values(options)]
      .map(String)
      .filter((word) => /^(bench\/\w+\/)?results\/(?!latest)[a-z][\w./-]+$/.test(word));
    expect(results.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  test('are all shown', () => {
    expect([...commands.keys()].filter((name) => !lines.some((line) => line.name === name))).toEqual([]);
  });
});

/** No registry has the package, so these commands fail or fetch a stranger's. */
const FETCHES = [
  // Without the pinned Node, this would download the registry's package of that name.
  /\bnpx +node\b/,
  /\b(npx|npm exec|pnpx|bunx|dlx) +(?!--no-install )(-\S* +)*@?windtunnel/,
  /\b(npm|pnpm|yarn|bun) +(install|i|add) +(-\S* +)*(windtunnel|@windtunnel\/harness)(?![\w@-])/,
];

test('no page, workflow or message gives a command that asks a registry for Windtunnel or Node', () => {
  const patterns = [
    '{src,bench,scenarios,dashboards,bin,tools}/**/*.{ts,js,json,txt}',
    '{docs/guides,.github/workflows}/*.yml',
    'examples/*/*.ts',
    '.ci/*',
  ];
  const lines = [...PAGES, ...globSync(patterns, { cwd: ROOT })].flatMap((file) =>
    readRepositoryFile(file)
      .split('\n')
      .filter((line) => FETCHES.some((pattern) => pattern.test(line)))
      .map((line) => `${file}: ${line}`),
  );
  expect(lines, 'write npx --no-install, and see docs/guides/installing.md').toEqual([]);
});

describe('the page of the containers', () => {
  const page = readRepositoryFile('docs/reference-cluster/containers.md');
  const toLookAt = page.split('\n## What to look at\n')[1]?.split(/^#/m)[0] ?? '';

  test('has every dashboard in its table, and nothing else', () => {
    const titles = globSync('dashboards/grafana/dashboards/*', { cwd: ROOT }).map((file) =>
      (JSON.parse(readRepositoryFile(file)) as { title: string }).title.replace('Windtunnel / ', ''),
    );
    const [, ...rows] = [...toLookAt.matchAll(/^\| ([A-Z][^|]+) \|/gm)].map(([, name]) => name);
    expect(titles.length).toBe(9);
    expect(new Set(rows)).toEqual(new Set(titles));
  });

  test('gives the stack only scenarios without faults', async () => {
    const names = [...page.matchAll(/WINDTUNNEL_SCENARIO=([a-z-]+)/g)].map(([, name = '']) => name);
    for (const name of names) {
      const [scenario] = await loadScenarios([name], join(ROOT, 'scenarios'));
      expect([...(scenario?.faults ?? []), ...(scenario?.nemesis?.mix ?? [])]).toEqual([]);
    }
  });

  test('names spans that are made', () => {
    const named = [...toLookAt.matchAll(/`((?:client|retry|rpc|raft)\.[a-z]+)`/g)].map(([, name = '']) => name);
    expect(named.length).toBeGreaterThan(3);
    for (const name of named) expect(SPANS).toHaveProperty([name]);
  });
});
