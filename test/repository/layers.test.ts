// Checks the code against the layers in ARCHITECTURE.md. Imports go only downwards, every file is
// used, and only runtime/ accesses time, timers and chance. The linter looks for import cycles.

import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { findImports, findPackageFiles } from '../../tools/imports.ts';

const ROOT = resolve(import.meta.dirname, '../..');

/** The folders of `src/harness`, from the top down. */
const HARNESS =
  'sweep gate explore inputs run survey report compare benchmarks verdict observe load check scenario k6 faults workloads systems links history result options'.split(
    ' ',
  );

/** All layers from the top down. Folders in the same row do not import each other. */
const LAYERS: readonly (readonly string[])[] = [
  ['bench', 'scenarios'],
  ['src/cli'],
  ['src/maelstrom'],
  ['src/simulate'],
  ...HARNESS.map((layer) => [`src/harness/${layer}`]),
  ['src/reference/node'],
  ['src/reference/rpc'],
  ['actor', 'breaker', 'pool', 'retry', 'partial', 'raft', 'store'].map((block) => `src/reference/${block}`),
  ['src/telemetry'],
  ['src/runtime'],
];

/** Calls that only runtime/ may make, with their replacements. */
const FORBIDDEN: readonly { pattern: RegExp; instead: string }[] = [
  { pattern: /\bDate\.now\(|\bnew Date\(\)/, instead: 'Clock.wallTime() of src/runtime/clock.ts' },
  { pattern: /\bperformance\.now\(/, instead: 'Clock.now() of src/runtime/clock.ts' },
  { pattern: /\bMath\.random\(/, instead: 'Random of src/runtime/random.ts' },
  { pattern: /\bsetTimeout\(|\bsetInterval\(|timers\/promises/, instead: 'Clock.schedule() or sleep() of src/runtime/clock.ts' },
  { pattern: /\bTODO\b|\bFIXME\b|\bXXX\b/, instead: 'an issue' },
];

const files = ['src', 'test', 'bench', 'scenarios', 'dashboards'].flatMap((folder) =>
  globSync('**/*.ts', { cwd: join(ROOT, folder), exclude: ['**/node_modules'] }).map((file) => `${folder}/${file}`),
);
const sources = new Map(files.map((file) => [file, readFileSync(join(ROOT, file), 'utf8')]));
const isTest = (file: string) => /\.test(-d)?\.ts$|(^|\/)testing\/|^test\/(apps|engine|generated|outages)\//.test(file);

const importsOf = (file: string) => findImports(file, sources.get(file) as string);
const namedFilesOf = (file: string) => findPackageFiles(sources.get(file) as string);

const FOLDERS = LAYERS.flatMap((row, depth) => row.map((folder) => ({ folder: `${folder}/`, depth })));
const placeOf = (file: string) => FOLDERS.find(({ folder }) => file.startsWith(folder));
const folderOf = (file: string) => placeOf(file)?.folder;
const depthOf = (file: string) => placeOf(file)?.depth ?? -1;
const sourceFiles = files.filter((file) => !isTest(file) && !file.startsWith('dashboards/'));

describe('layers', () => {
  test('every source file is in a layer', () => {
    expect(sourceFiles.filter((file) => folderOf(file) === undefined)).toEqual([]);
  });

  test('ARCHITECTURE.md lists the layers of the harness in their order', () => {
    const rows = readFileSync(join(ROOT, 'ARCHITECTURE.md'), 'utf8').matchAll(/^\| `(\w+)\/` \|/gm);
    expect([...rows].map(([, layer]) => layer)).toEqual(HARNESS);
  });

  test('the survey and the lists of the gate need no report, and no report answers a question', () => {
    const isReport = (file: string) => file.startsWith('src/harness/report/');
    const independent = sourceFiles.filter((file) => /^src\/harness\/(survey|gate\/lists)\//.test(file));
    expect(independent.filter((file) => importsOf(file).some(isReport))).toEqual([]);
    const answers = (file: string) => /(?<!Extract<Question, \{ )\banswer: '/.test(sources.get(file) as string);
    expect(sourceFiles.filter(isReport).filter(answers)).toEqual([]);
  });

  test('imports go only downwards', () => {
    const wrong = sourceFiles.flatMap((file) =>
      importsOf(file)
        .filter((target) => folderOf(target) !== folderOf(file) && depthOf(target) <= depthOf(file))
        .map((target) => `${file} imports ${target}`),
    );
    expect(wrong).toEqual([]);
  });

  test.each([
    ['report', 'formats page text'],
    ['compare', 'variants trends recorded rounds plans figures statistics'],
    ['benchmarks', 'micro formats'],
    ['observe', 'findings ledger calls costs profiles sqlite resources script-outputs stack traces otlp logs metrics'],
    ['load', 'generators users statistics'],
  ])('the folders of %s import each other in the order %s', (layer, order) => {
    const inside = (file: string) => file.startsWith(`src/harness/${layer}/`);
    const rank = (file: string) => order.split(' ').indexOf(file.split('/')[3] as string);
    const isWrong = (file: string) =>
      rank(file) < 0 || importsOf(file).some((target) => inside(target) && rank(target) < rank(file));
    expect(sourceFiles.filter((file) => inside(file) && isWrong(file))).toEqual([]);
  });

  test('checked workloads and their drivers do not import the registry that lists them', () => {
    const workloads = sourceFiles.filter((file) => /^src\/harness\/workloads\/(checked|sql)\//.test(file));
    expect(workloads.filter((file) => importsOf(file).includes('src/harness/workloads/registry.ts'))).toEqual([]);
  });

  test('scenarios import src/harness/scenario and nothing else', () => {
    const wrong = files
      .filter((file) => file.startsWith('scenarios/') && !isTest(file))
      .flatMap((file) =>
        importsOf(file)
          .filter((target) => !target.startsWith('src/harness/scenario/'))
          .map((target) => `${file} imports ${target}`),
      );
    expect(wrong).toEqual([]);
  });

  test('every file is reached from the command line, a package export, a benchmark or a scenario', () => {
    const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
      exports?: Record<string, { source: string }>;
    };
    const roots = [
      'src/cli/main.ts',
      ...Object.values(manifest.exports ?? {}).flatMap((entry) =>
        typeof entry === 'string' ? [] : [entry.source.replace('./', '')],
      ),
      ...files.filter((file) => file.startsWith('bench/') || file.startsWith('scenarios/') || file.startsWith('dashboards/')),
    ];
    const reached = new Set<string>();
    const visit = (file: string) => {
      if (reached.has(file) || !sources.has(file)) return;
      reached.add(file);
      importsOf(file).forEach(visit);
    };
    roots.forEach(visit);
    // Files for tests must be used by one.
    const usedByTests = new Set(files.filter(isTest).flatMap(importsOf));
    const testOnly = (file: string) => /(^|\/)(virtual-clock|simulation|testing)\b/.test(file) && usedByTests.has(file);
    expect(files.filter((file) => !isTest(file) && !reached.has(file) && !testOnly(file))).toEqual([]);
  });

  test('what only runtime/ may call is called nowhere else', () => {
    const wrong: string[] = [];
    for (const [file, text] of sources) {
      if (file.startsWith('src/runtime/') || file === 'test/repository/layers.test.ts') continue;
      text.split('\n').forEach((line, at) => {
        for (const { pattern, instead } of FORBIDDEN) {
          if (pattern.test(line) && !/^\s*(\/\/|\*)/.test(line)) wrong.push(`${file}:${at + 1}: ${line.trim()}: use ${instead}`);
        }
      });
    }
    expect(wrong).toEqual([]);
  });

  test('programs are started by runtime/program.ts', () => {
    expect(
      sourceFiles.filter((file) => file.startsWith('src/') && sources.get(file)?.includes("from 'node:child_process'")).sort(),
    ).toEqual([
      // Replaces `fork` for vitest.
      'src/harness/benchmarks/micro/runners/vitest-server.ts',
      // Streams an archive to a reader that may be slow.
      'src/harness/systems/docker/engine-files.ts',
      'src/runtime/program.ts',
    ]);
  });

  test('no folder that only collects leftovers, and no barrel file', () => {
    expect(
      files.filter((file) => /\/(utils|common|helpers)\/|\/(types|index|util|utils)\.ts$/.test(file) && file.startsWith('src/')),
    ).toEqual([]);
  });
});

describe("the package's files", () => {
  const bundled = sourceFiles.filter((file) => /^src\/|^\w+\/[^/]+$/.test(file));
  const filesWith = (pattern: RegExp) => bundled.filter((file) => pattern.test(sources.get(file) as string)).sort();

  test('are found through runtime/package-files.ts, because the bundle moves all other modules', () => {
    // Other packages are found from any place in the bundle. An escaped `${` is the text of a scenario that `init` writes.
    expect(filesWith(/(?<!createRequire\(|parentURL: |\\\$\{)import\.meta\.(url|dirname|filename)/)).toEqual([
      // This entry reads the query of its URL.
      'src/harness/gate/observer-cost/slow-timers.ts',
      'src/runtime/package-files.ts',
    ]);
  });

  test('are named by literals, and exist', () => {
    expect(filesWith(/\bsource(Url|Path)\((?!\s*'[^']+',?\s*\))/)).toEqual(['src/runtime/package-files.ts']);
    const named = bundled.flatMap(namedFilesOf);
    expect(named).toContain('src/reference/rpc/query.proto');
    expect(named.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });
});

describe('a workload owns its driver', () => {
  const PROTOCOLS = globSync('*/driver.ts', { cwd: join(ROOT, 'src/harness/workloads') }).map((file) => dirname(file));

  test.each(PROTOCOLS)('only its own folder asks whether a workload is of the kind %s', (kind) => {
    const asks = new RegExp(
      `\\bkind [!=]== '${kind}'|'${kind}' [!=]== \\S*kind\\b|\\bcase '${kind}'|'${kind}'.*\\]\\)?\\.(includes|has)\\(\\S*kind\\b`,
    );
    const outside = files.filter((file) => /^src\/(harness|cli)\//.test(file) && !file.includes(`/workloads/${kind}/`));
    expect(outside.filter((file) => !isTest(file) && asks.test(sources.get(file) as string))).toEqual([]);
  });

  test('the registry loads no driver and none of their libraries', () => {
    const loaded = new Set(['src/harness/workloads/registry.ts']);
    const packages = new Set<string>();
    for (const file of loaded)
      for (const [, specifier = ''] of (sources.get(file) as string).matchAll(/^import (?!type)[^;]*?'([^']+)';/gm))
        if (specifier.startsWith('.')) loaded.add(join(dirname(file), specifier));
        else if (!specifier.startsWith('node:')) packages.add(specifier);
    expect([...loaded].filter((file) => file.endsWith('driver.ts'))).toEqual([]);
    expect([...packages]).toEqual(['zod']);
  });
});

describe('systems', () => {
  const KINDS = 'src/harness/systems/kinds';
  /** Anybody may use the client in a kind's `api/`. */
  const kindOf = (file: string) => new RegExp(`^${KINDS}/([^/]+)/(?!api/)`).exec(file)?.[1];
  const importsWhere = (isWrong: (file: string, imported: string) => boolean) =>
    files
      .filter((file) => /^src\/(harness|cli)\//.test(file) && !isTest(file))
      .flatMap((file) => importsOf(file).flatMap((imported) => (isWrong(file, imported) ? [`${file} imports ${imported}`] : [])));

  test('the folder of kinds has the kinds of the registry, and nothing else', () => {
    const registered = new Set(importsOf('src/harness/systems/registry.ts').flatMap((file) => kindOf(file) ?? []));
    expect(new Set(readdirSync(join(ROOT, KINDS)))).toEqual(registered);
  });

  test('nothing generic imports Raft, our RPC, our nodes or their store', () => {
    const mayImport =
      /^src\/(harness\/(systems\/kinds\/reference|workloads\/sql)\/|cli\/(commands\/(node|cluster|query)|cluster\/(running-cluster|cluster-access|timing-options))\.ts)/;
    expect(
      importsWhere((file, imported) => /^src\/reference\/(raft|rpc|node|store)\//.test(imported) && !mayImport.test(file)),
    ).toEqual([]);
  });

  test('a kind imports no other kind, and in the harness only the registry, the inputs and the scenario API import a kind', () => {
    const mayImport = /^src\/(cli\/|harness\/inputs\/|harness\/(systems\/registry|scenario\/(scenario|discover))\.ts)/;
    expect(
      importsWhere(
        (file, imported) => kindOf(imported) !== undefined && kindOf(imported) !== kindOf(file) && !mayImport.test(file),
      ),
    ).toEqual([]);
  });
});
