// Module hooks that replace imports of vitest, tinybench, mitata and Benchmark.js with wrappers (see offers.ts), and refuse modules from
// outside the commit.

import { type LoadFnOutput, registerHooks, type ResolveFnOutput } from 'node:module';
import { sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { sourceUrl } from '../../../../runtime/package-files.ts';
import { SCRIPT_RUNNERS } from '../file-kind.ts';
import { isOfCheckout } from './foreign-modules.ts';
import { offers } from './offers.ts';

const TINYBENCH = JSON.stringify(sourceUrl('harness/benchmarks/micro/runners/tinybench.ts').href);
const MITATA = JSON.stringify(sourceUrl('harness/benchmarks/micro/runners/mitata.ts').href);
const BENCHMARK_JS = JSON.stringify(sourceUrl('harness/benchmarks/micro/runners/benchmark-js.ts').href);
const VITEST = JSON.stringify(sourceUrl('harness/benchmarks/micro/runners/vitest.ts').href);
const WITHOUT_VITEST = sourceUrl('harness/benchmarks/micro/runners/without-vitest.ts').href;

/** Code that replaces exports of the module `real`. */
const WRAPPERS = {
  tinybench: `import { offering } from ${TINYBENCH};
export const Bench = offering(real.Bench);
export default Bench;`,
  'tinybench-of-vitest': `import { offering } from ${TINYBENCH};
import { tasksOfCurrentTest } from ${VITEST};
export const Bench = offering(real.Bench, tasksOfCurrentTest);`,
  mitata: `import { offeringMitata } from ${MITATA};
export const { bench, baseline, group, summary, run, measure } = offeringMitata(real);`,
  benchmark: `import { offeringBenchmarkJs } from ${BENCHMARK_JS};
const Benchmark = offeringBenchmarkJs(real.default);
export const { Suite } = Benchmark;
export { Benchmark as default, Benchmark as 'module.exports' };`,
};

const WRAPPED = /^windtunnel-([a-z-]+):(.*)$/;

export interface ProjectPlace {
  readonly root: string;
  /** Path of the user's checkout. Loading modules from there is refused, because they may not match the measured commit. */
  readonly forbidden?: string | undefined;
  /** Folder of a vitest that runs in this process and measures with a `Bench` of its tinybench. */
  readonly vitest?: string | undefined;
  /** Whether this process is a worker of the project's vitest. */
  readonly isWorker?: boolean;
  /** Export conditions to use in addition to Node's own. */
  readonly conditions?: readonly string[] | undefined;
}

let place: ProjectPlace | undefined;

/** Installs the hooks for the whole process. Later calls only replace the `ProjectPlace`. */
export function hookModules(next: ProjectPlace): void {
  const isFirst = place === undefined;
  place = next;
  if (!isFirst) return;
  registerHooks({
    resolve(specifier, given, nextResolve) {
      const context =
        place?.conditions === undefined ? given : { ...given, conditions: [...given.conditions, ...place.conditions] };
      const { parentURL } = context;
      const ours = (name: string) => nextResolve(name, { ...context, parentURL: import.meta.url });
      if (specifier === 'tinybench' && isWithin(parentURL, place?.vitest))
        return wrapped('tinybench-of-vitest', nextResolve(specifier, context));
      if (!isWithin(parentURL, place?.root) || parentURL?.includes('/node_modules/') === true)
        return nextResolve(specifier, context);
      const isRunner = specifier === 'vitest' || SCRIPT_RUNNERS.has(specifier);
      if (isRunner) offers.runners.add(specifier);
      // With `viteModuleRunner: false`, Node itself loads the files that vitest runs.
      if (specifier === 'vitest') return place?.isWorker === true ? nextResolve(specifier, context) : ours(WITHOUT_VITEST);
      let found: ResolveFnOutput;
      try {
        found = nextResolve(specifier, context);
      } catch (error) {
        if (specifier !== 'tinybench') throw error;
        found = { url: import.meta.resolve('tinybench') };
      }
      if (isRunner && offers.visit !== undefined) return wrapped(specifier as keyof typeof WRAPPERS, found);
      if (!isRunner) refuseForbidden(specifier, found.url);
      // Add the import attribute for JSON, which code written for a bundler omits.
      const isJson = found.url.endsWith('.json') && context.conditions.includes('import');
      return isJson ? { ...found, importAttributes: { type: 'json' } } : found;
    },
    load(url, context, nextLoad) {
      const [, kind, encoded] = WRAPPED.exec(url) ?? [];
      if (kind === undefined || encoded === undefined || !(kind in WRAPPERS)) return whileLoading(() => nextLoad(url, context));
      const real = JSON.stringify(decodeURIComponent(encoded));
      const source = `import * as real from ${real};\nexport * from ${real};\n${WRAPPERS[kind as keyof typeof WRAPPERS]}\n`;
      return { format: 'module', source, shortCircuit: true };
    },
  });
}

let isLoading = false;

/** Whether a loader is reading or compiling a module now. No code of that module runs meanwhile. */
export function isLoadingModule(): boolean {
  return isLoading;
}

function whileLoading(load: () => LoadFnOutput): LoadFnOutput {
  const wasLoading = isLoading;
  isLoading = true;
  try {
    return load();
  } finally {
    isLoading = wasLoading;
  }
}

function wrapped(kind: keyof typeof WRAPPERS, { url }: ResolveFnOutput): ResolveFnOutput {
  return { url: `windtunnel-${kind}:${encodeURIComponent(url)}`, format: 'module', shortCircuit: true };
}

function isWithin(url: string | undefined, folder: string | undefined): boolean {
  return url !== undefined && folder !== undefined && url.startsWith(pathToFileURL(`${folder}${sep}`).href);
}

function refuseForbidden(specifier: string, url: string): void {
  if (place === undefined || !url.startsWith('file:') || !isOfCheckout(fileURLToPath(url), place.root, place.forbidden)) return;
  throw new Error(
    `'${specifier}' is ${fileURLToPath(url)}, which belongs to the working tree and not to the commit. Import it by a relative path, so that each commit uses its own copy`,
  );
}
