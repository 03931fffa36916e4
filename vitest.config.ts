import { globSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import type { TestCase } from 'vitest/node';
import { isNightly } from './src/runtime/testing/nightly.ts';
import { ALLOWED_SKIPS } from './tools/allowed-skips.ts';
import { SlowFilesFirst } from './tools/test-order.ts';
import { testSummary } from './tools/test-summary.ts';

// Tests start many threads and processes. Without Node's cache, which bin/windtunnel.js uses too,
// each of them strips the types from the same sources again.
process.env['NODE_COMPILE_CACHE'] ||= join(tmpdir(), 'node-compile-cache');
// Runs of tests must not reach a stack that the developer has started.
process.env['WINDTUNNEL_STACK'] = 'off';

const TESTS = [
  'src/**/*.test.ts',
  'test/**/*.test.ts',
  'bench/**/*.test.ts',
  'scenarios/**/*.test.ts',
  'dashboards/**/*.test.ts',
];
const LONG = '**/*.long.test.ts';
/** Real clusters on private networks and simulated disks. */
const MACHINES = '**/*.machines.long.test.ts';
/** Share one real Kubernetes. */
const CLUSTER = '**/*.cluster.long.test.ts';
/** The corpus of outages, which has packages of its own. */
const OUTAGES = 'test/outages/**';
/** Mature applications, which test/apps/install provides. */
const APPS = 'test/apps/**';
/** Some of the packages that fixtures install come with their tests. */
const PACKAGES = '**/node_modules/**';
/** Share a process, in which no other test has responses in flight. */
const GENERATED = 'test/generated/*.test.ts';
/** Generated applications in virtual time. .ci/run plays them beside the other long tests, at a low priority. */
const SEEDS = 'test/generated/seeds.long.test.ts';
/** Need registries to which no other test has added kinds of its own, or a thread without other tests' connections and responses. */
const ALONE = [
  'test/repository/kinds.test.ts',
  'test/repository/releases.test.ts',
  'src/cli/kind-list.test.ts',
  'src/harness/workloads/registry.test.ts',
  'src/harness/scenario/validate.test.ts',
  'src/harness/workloads/http/decoding.test.ts',
  'src/harness/load/generators/outside-connections.test.ts',
];
/** Long tests that compare times, as the tutorial's thresholds do. They run last, when the others no longer disturb them. */
const QUIET = [
  'dashboards/prometheus.long.test.ts',
  'src/harness/load/generators/http-load.long.test.ts',
  'test/repository/docs.long.test.ts',
];
/** Repeats a test that failed with the report of an INVALID run, unless that run found a violation. The summary counts repeats. */
const retry = { count: 2, condition: /^(?![^]*violated)[^]*(INVALID|the run cannot be judged)/ };
const native = {
  // Node loads the modules, as in the product. Vite would transform them, and slow down every import.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  setupFiles: ['tools/test-setup.ts'],
};
const quick = {
  ...native,
  execArgv: [
    // Property tests make much short-lived garbage, which a larger young generation collects less often.
    '--min-semi-space-size=32',
    '--max-semi-space-size=64',
    // A worker holds most of the product's modules, so full collections are slow. By default, short-lived buffers start many.
    '--initial-old-space-size=512',
    '--external-memory-accounted-in-global-limit',
    // Some tests set this flag. If that changed its value, V8 would reject the compile cache from then on.
    '--expose-gc',
    // Most code runs too briefly to repay the best compiler, and the collector's threads find no idle core.
    '--no-turbofan',
    '--single-threaded-gc',
  ],
  env: {
    // Starting a program copies the worker's page tables. Huge pages make that several times cheaper on Linux.
    GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
    // The TypeScript compiler, which the tests of the docs start, is a Go program. This lets it collect garbage less often.
    GOGC: '400',
  },
  // Many tests wait for processes, sockets and disks, so three keep two cores busy. Each worker loads and compiles the product again.
  maxWorkers: 3,
};
/** The files that share a process. A process of its own for each file would take a fifth of the time. */
const shared = { ...quick, include: TESTS, exclude: [LONG, APPS, OUTAGES, PACKAGES, GENERATED, ...ALONE], isolate: false };
/** vitest knows the tags of a file only after loading it, and loading all files takes longer than the heavy tests. */
const HEAVY = globSync(shared.include, { cwd: import.meta.dirname, exclude: shared.exclude }).filter((file) =>
  readFileSync(join(import.meta.dirname, file), 'utf8').includes("tags: 'heavy'"),
);

/** Selects tests by their tags, and nightly ones only at night. A tag's own option `skip` would lose against `skipIf(false)`. */
function withTags(...filters: string[]): object {
  return { tagsFilter: isNightly ? filters : [...filters, '!nightly'] };
}

/** The projects `unit` and `heavy` each skip the tests of the other. */
function runsElsewhere({ project, module, tags }: TestCase): boolean {
  return HEAVY.includes(module.relativeModuleId) && tags.includes('heavy') !== (project.name === 'heavy');
}

/** Long tests run the installed package. */
const INSTALL = 'tools/test-installation.ts';

export default defineConfig({
  test: {
    projects: [
      { extends: true, test: { ...shared, name: 'unit', ...withTags('!heavy') } },
      { extends: true, test: { ...shared, name: 'heavy', include: HEAVY, ...withTags('heavy') } },
      { extends: true, test: { ...quick, name: 'alone', include: ALONE } },
      { extends: true, test: { ...quick, name: 'generated', include: [GENERATED], exclude: [LONG], isolate: false } },
      // Each long test starts several processes, so three keep two cores busy. More would only delay faults and responses.
      {
        extends: true,
        test: {
          ...native,
          name: 'long',
          include: [LONG],
          globalSetup: [INSTALL],
          exclude: [...QUIET, SEEDS, MACHINES, CLUSTER, APPS, OUTAGES],
          retry,
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: { ...quick, name: 'long-seeds', include: [SEEDS], testTimeout: 1_800_000, sequence: { groupOrder: 1 } },
      },
      { extends: true, test: { name: 'long-quiet', include: QUIET, globalSetup: [INSTALL], retry, sequence: { groupOrder: 2 } } },
      {
        extends: true,
        test: {
          name: 'long-machines',
          include: [MACHINES],
          globalSetup: [INSTALL],
          retry,
          maxWorkers: 3,
          sequence: { groupOrder: 3 },
        },
      },
      {
        extends: true,
        test: {
          name: 'long-cluster',
          include: [CLUSTER],
          globalSetup: [INSTALL, 'src/harness/systems/kinds/kubernetes/testing/cluster/setup.ts'],
          retry,
          sequence: { groupOrder: 4 },
        },
      },
      {
        extends: true,
        test: {
          ...native,
          name: 'long-apps',
          include: ['test/apps/*.long.test.ts'],
          globalSetup: [INSTALL],
          sequence: { groupOrder: 7 },
        },
      },
      // The confirmations mostly wait, so eight run at once. They must not disturb the matrices.
      {
        extends: true,
        test: {
          name: 'long-outages',
          include: ['test/outages/*.long.test.ts'],
          globalSetup: [INSTALL],
          // The confirmations import the scenarios into the test's own process.
          alias: { '@windtunnel/harness/scenario': join(import.meta.dirname, 'src/harness/scenario/scenario.ts') },
          maxWorkers: 1,
          maxConcurrency: 8,
          sequence: { groupOrder: 5 },
        },
      },
    ],
    sequence: { sequencer: SlowFilesFirst },
    tags: [
      { name: 'nightly', description: 'Runs only with NIGHTLY=1.' },
      { name: 'heavy', description: 'Runs with the long tests, and not in npm test.' },
    ],
    ...(!isNightly && withTags()),
    reporters: [
      'default',
      testSummary({ allowed: ALLOWED_SKIPS, isNightly, runsElsewhere, file: process.env['CI_SUMMARY'] || undefined }),
    ],
    // Simulations and process clusters share the machine; two at a time keep a 2-core machine responsive.
    maxWorkers: 2,
    // Tests wait for conditions. The limit is for those that hang, also on a machine that is ten times slower.
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
