// Runs before each test file that Node loads itself.

import { flushCompileCache, registerHooks, setSourceMapsSupport } from 'node:module';
import { setPretenuring } from '../src/harness/load/generators/pretenuring.ts';
import { forgetSecrets } from '../src/runtime/secrets.ts';

const ROOT = new URL('..', import.meta.url).href;
const url = new URL('node_modules/vitest/dist/index.js', ROOT).href;
const SOURCE = `${ROOT}src/`;
/** In watch mode, vitest must see every import. */
const isWatching = process.env['VITEST_MODE'] === 'WATCH';

// The newest hook is asked first.
const hooks = registerHooks({
  resolve(specifier, context, next) {
    const { parentURL = '' } = context;
    // A test that looks for benchmarks leaves a hook in its process, which gives this project's files a
    // stand-in for 'vitest'. Later test files need the real one.
    if (specifier === 'vitest' && parentURL.startsWith(ROOT)) return { url, shortCircuit: true };
    // For each of these imports, Node would ask the file system, and vitest would send a message to its main process.
    if (!isWatching && parentURL.startsWith(SOURCE) && /^\..*\.ts$/.test(specifier))
      return { url: new URL(specifier, parentURL).href, format: 'module-typescript', shortCircuit: true };
    if (specifier.startsWith('node:') && parentURL.startsWith(SOURCE)) return { url: specifier, shortCircuit: true };
    return next(specifier, context);
  },
});

// Stripping types keeps all positions, so source maps would only slow down imports and stack traces.
setSourceMapsSupport(false);

const { afterAll, beforeAll, vi } = await import('vitest');

// By itself it gives up after a second, which a busy machine may need for anything.
const { waitFor } = vi;
vi.waitFor = (condition, options = 60_000) => waitFor(condition, options);

// Node writes its cache only at the exit. Other processes need what this one has loaded before that.
beforeAll(() => flushCompileCache());
afterAll(() => {
  hooks.deregister();
  forgetSecrets();
  // While a flag of V8 differs, the process rejects the cached code of the other workers, and overwrites it.
  setPretenuring(true);
  vi.waitFor = waitFor;
});
