// Part of the script `build`: bundles the sources into dist/. Node spends most of a run's start on finding and linking modules, so
// a few large files start much sooner than one for each source. Each module is in exactly one file.
// Entries keep their paths below dist/. Code finds them, and all other files, through src/runtime/package-files.ts.
import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { build } from 'rolldown';

/** Packages that every run loads, that consist of many modules, and whose objects are not shared with users' code. */
const BUNDLED_PACKAGES = /^(zod|eventsource-parser)(\/|$)/;
/** Stack traces count this folder as Windtunnel's own. */
const CHUNKS = 'src/harness/chunks';
const BROWSER_CODE = 'src/harness/report/page/client/';
/** This module finds the package from its own URL, so it must not become part of a shared file. */
const PACKAGE_FILES = 'src/runtime/package-files';

const manifest = JSON.parse(readFileSync('package.json', 'utf8'));
const isShipped = (file) => !/\.test(-d)?\.ts$|\/(testing|testdata)\//.test(file);

/** Returns the files that are loaded by their paths: exports, benchmarks, scenarios, and the programs that sources name. */
function findEntries() {
  const programs = globSync('{src/**,bench,scenarios}/*.ts')
    .filter(isShipped)
    .flatMap((file) =>
      [...readFileSync(file, 'utf8').matchAll(/\bsource(?:Url|Path)\(\s*'([^']+\.ts)'/g)].map(([, path]) => join('src', path)),
    );
  const exported = Object.values(manifest.exports).flatMap(({ source }) => (source === undefined ? [] : join(source)));
  const files = ['src/cli/main.ts', ...exported, ...programs, ...globSync('{bench,scenarios}/*.ts').filter(isShipped)];
  return Object.fromEntries(files.filter((file) => !file.startsWith(BROWSER_CODE)).map((file) => [file.slice(0, -3), file]));
}

/** Writes the licences of the packages whose code is in the bundle. */
function writeLicences(output) {
  const ids = output.flatMap(({ moduleIds = [] }) => moduleIds);
  const folders = new Set(ids.flatMap((id) => /^\/.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? []));
  const texts = [...folders]
    .toSorted((a, b) => (a < b ? -1 : 1))
    .map((folder) => {
      const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
      const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
      if (file === undefined) throw new Error(`${name} has no licence file, so it cannot be bundled`);
      return `${name} ${version}\n\n${readFileSync(join(folder, file), 'utf8').trim()}\n`;
    });
  writeFileSync('dist/THIRD-PARTY-LICENSES.txt', texts.join('\n\n'));
}

const GENERATOR = resolve('src/harness/load/generators/generator-worker.ts');
const inSource = (...files) => files.map((file) => resolve('src', file));

const MAIN = resolve('src/cli/main.ts');
/** These modules have effects on import, so a program must not get them with a file that it shares. */
const UNSHARED = new Set([MAIN, GENERATOR]);

const entries = findEntries();
const programs = [
  ...Object.values(entries).flatMap((file) => (file.startsWith('src/') ? resolve(file) : [])),
  ...inSource('cli/commands/node.ts', 'cli/commands/links.ts'),
].filter((file) => file !== MAIN);

/** Returns the modules that each stage of an ordinary run loads, and those of the programs and exports that need less. */
function findStages(context) {
  const withImports = (...roots) => {
    const reached = new Set(inSource(...roots));
    for (const each of reached) for (const imported of context.getModuleInfo(each).importedIds) reached.add(imported);
    return reached;
  };
  const ofPrograms = programs.map((program) => [...withImports(program)]);
  const without = (pattern) => new Set(ofPrograms.filter((ids) => !ids.some((id) => pattern.test(id))).flat());
  return {
    cli: withImports(MAIN),
    generator: withImports(GENERATOR),
    http: withImports('harness/workloads/http/driver.ts'),
    flow: withImports('harness/workloads/function/driver.ts', 'harness/workloads/clients/clients.ts'),
    script: withImports('harness/scenario/script/to-scenario.ts'),
    scenario: withImports('harness/scenario/discover.ts'),
    library: withImports('harness/scenario/scenario.ts'),
    checkers: withImports('harness/check/judge-worker.ts', 'harness/check/linearizability/share-worker.ts'),
    caller: withImports('harness/run/function/run-function.ts'),
    commands: withImports('cli/commands/http.ts').intersection(withImports('cli/commands/run.ts')),
    run: withImports(
      'cli/measure.ts',
      'harness/systems/members/launched-system.ts',
      'harness/report/page/page.ts',
      'harness/report/page/traces/read-spans.ts',
      'harness/report/text/screen.ts',
    ),
    withoutSchemas: without(/\/node_modules\/zod\//),
    // Some of these programs are copied into containers, where no package is installed.
    withoutPackages: without(/\/node_modules\/zod\/|\/(prom-client|undici)-parts\.ts$/),
  };
}

/**
 * The files of an ordinary run. A module goes into the first file that selects it, so a file imports only from earlier ones. By
 * default every program and every `import()` would split them, into some 250 files. Linking those costs more than loading a little
 * code that is not needed.
 */
const SHARED_FILES = {
  base: (of) => of.cli.intersection(of.generator.union(of.withoutPackages)),
  cli: (of) => of.cli,
  helpers: (of) => of.withoutPackages.intersection(of.generator.union(of.http)),
  'run-helpers': (of) => of.withoutPackages.intersection(of.run.union(of.commands)),
  metrics: (of) => of.withoutSchemas.intersection(of.generator.union(of.http)),
  'run-metrics': (of) => of.withoutSchemas.intersection(of.run.union(of.commands)),
  schemas: (of) => of.checkers.intersection(of.generator),
  checks: (of) => of.checkers.intersection(of.run),
  kinds: (of) => of.run.intersection(of.generator.union(of.http)),
  scenario: (of) => of.scenario.union(of.run.intersection(of.library.union(of.flow).union(of.script))),
  results: (of) => of.run.intersection(of.caller),
  run: (of) => of.run,
  requests: (of) => of.http.intersection(of.flow),
  commands: (of) => of.commands,
};

let stages;
const sharedGroups = Object.entries(SHARED_FILES).map(([name, select], at, all) => {
  let selected;
  return {
    debugName: name,
    priority: all.length - at,
    name(id, context) {
      selected ??= select((stages ??= findStages(context))).difference(UNSHARED);
      return selected.has(id) ? name : null;
    },
  };
});

/** An `import` of one of Node's modules reads all its exports, and many of those load further modules, such as Node's copy of undici. */
const namedBuiltins = {
  name: 'named-builtins',
  renderChunk: (code) => ({
    code: code.replaceAll(
      /^import (\{.*\}) from ("node:.*");$/gm,
      (_, names, id) => `const ${names.replaceAll(' as ', ': ')} = process.getBuiltinModule(${id});`,
    ),
    map: null,
  }),
};

const { output } = await build({
  input: entries,
  plugins: [namedBuiltins],
  platform: 'node',
  tsconfig: false,
  transform: { target: 'node26', typescript: { onlyRemoveTypeImports: true } },
  external: (id, importer = '') =>
    /^[\w@]/.test(id) && importer.endsWith('.ts') && !id.startsWith('@oxc-project/') && !BUNDLED_PACKAGES.test(id),
  // Such an import still saves time in a checkout, which runs the sources.
  checks: { ineffectiveDynamicImport: false },
  preserveEntrySignatures: 'strict',
  output: {
    dir: 'dist',
    chunkFileNames: ({ name }) => (name === PACKAGE_FILES ? '[name].js' : `${CHUNKS}/[name]-[hash].js`),
    codeSplitting: {
      groups: [
        { name: PACKAGE_FILES, priority: sharedGroups.length + 1, test: (id) => id === resolve(`${PACKAGE_FILES}.ts`) },
        ...sharedGroups,
      ],
    },
    keepNames: true,
    // The modules of tools/copy-simulation.js import from the bundle by name.
    minifyInternalExports: false,
    comments: false,
    // A single other character makes Node decode the whole file, and keep it with two bytes for each character.
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
    sourcemap: true,
    sourcemapExcludeSources: true,
    // Mapped frames must lie below dist/ too, to be recognised as Windtunnel's own.
    sourcemapPathTransform: (source, map) => relative(dirname(map), join('dist', relative('.', resolve(dirname(map), source)))),
  },
});
writeLicences(output);
// Node reads the nearest manifest again for every import, and ours is long.
writeFileSync(`dist/${CHUNKS}/package.json`, '{ "type": "module" }\n');
