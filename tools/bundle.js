// Part of the script `build`: bundles the sources into dist/. Node spends most of a run's start on finding and linking modules, so
// a few large files start much sooner than one for each source. Each module is in exactly one file.
// Entries keep their paths below dist/. Code finds them, and all other files, through src/runtime/package-files.ts.
import { hash } from 'node:crypto';
import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { build } from 'rolldown';

/** Packages that every run loads, that consist of many modules, and whose objects are not shared with users' code. */
const BUNDLED_PACKAGES = /^zod(\/|$)/;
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

/** The modules that an ordinary run imports on demand. Each list is loaded together. */
const STAGES = [
  ['cli/commands/http.ts'],
  ['cli/commands/run.ts'],
  ['cli/commands/node.ts'],
  ['cli/measure.ts'],
  ['harness/report/page/page.ts', 'harness/report/page/traces/read-spans.ts', 'harness/report/text/screen.ts'],
  ['harness/workloads/http/driver.ts'],
  ['harness/workloads/function/driver.ts', 'harness/workloads/clients/clients.ts'],
  ['harness/scenario/script/to-scenario.ts'],
].map((files) => files.map((file) => resolve('src', file)));
const GENERATOR = resolve('src/harness/load/generators/generator-worker.ts');

const entries = findEntries();
const programs = Object.values(entries).filter((file) => file.startsWith('src/'));
const ROOTS = [[GENERATOR], ...STAGES, ...programs.map((file) => [resolve(file)])];
let closures;

/**
 * Names the file of a module that an ordinary run loads. Modules share a file if the same programs, exports and stages need them.
 * By default every other `import()` would split them too, into some 250 files.
 */
function nameSharedFile(id, context, userCount) {
  closures ??= ROOTS.map((roots) => {
    const reached = new Set(roots);
    for (const each of reached) for (const imported of context.getModuleInfo(each)?.importedIds ?? []) reached.add(imported);
    return reached;
  });
  const users = closures.flatMap((reached, at) => (reached.has(id) ? at : []));
  return id !== GENERATOR && users.length === userCount && users[0] <= STAGES.length
    ? `run-${hash('sha1', users.join()).slice(0, 6)}`
    : null;
}

/** A group also takes the imports of its modules, so the modules with more users must be placed first. */
const sharedGroups = ROOTS.map((_, at) => ({
  debugName: 'run',
  priority: at + 1,
  name: (id, context) => nameSharedFile(id, context, at + 1),
}));

/** An `import` of node:http reads all its exports, and one of those loads Node's whole copy of undici. */
const lazyHttp = {
  name: 'lazy-http',
  transform: {
    filter: { id: /\.ts$/, code: "'node:http'" },
    handler: (code) => ({
      code: code.replace(/^import \{(.*)\} from 'node:http';$/m, (_, names) => {
        const values = names.split(',').filter((name) => !name.trim().startsWith('type '));
        return `const {${values.join().replaceAll(' as ', ': ')}} = process.getBuiltinModule('node:http');`;
      }),
      map: null,
    }),
  },
};

const { output } = await build({
  input: entries,
  plugins: [lazyHttp],
  platform: 'node',
  tsconfig: false,
  transform: { target: 'node22.19', typescript: { onlyRemoveTypeImports: true } },
  external: (id, importer = '') =>
    /^[\w@]/.test(id) && importer.endsWith('.ts') && !id.startsWith('@oxc-project/') && !BUNDLED_PACKAGES.test(id),
  preserveEntrySignatures: 'strict',
  output: {
    dir: 'dist',
    chunkFileNames: ({ name }) => (name === PACKAGE_FILES ? '[name].js' : `${CHUNKS}/[name]-[hash].js`),
    codeSplitting: {
      groups: [
        { name: PACKAGE_FILES, priority: ROOTS.length + 1, test: (id) => id === resolve(`${PACKAGE_FILES}.ts`) },
        ...sharedGroups,
      ],
    },
    keepNames: true,
    // The modules of tools/copy-simulation.js import from the bundle by name.
    minifyInternalExports: false,
    comments: false,
    sourcemap: true,
    sourcemapExcludeSources: true,
    // Mapped frames must lie below dist/ too, to be recognised as Windtunnel's own.
    sourcemapPathTransform: (source, map) => relative(dirname(map), join('dist', relative('.', resolve(dirname(map), source)))),
  },
});
writeLicences(output);
// Node reads the nearest manifest again for every import, and ours is long.
writeFileSync(`dist/${CHUNKS}/package.json`, '{ "type": "module" }\n');
