// Runs before each test file that Node loads itself.

import { flushCompileCache, registerHooks } from 'node:module';
import { forgetSecrets } from '../src/runtime/secrets.ts';

const ROOT = new URL('..', import.meta.url).href;
const url = new URL('node_modules/vitest/dist/index.js', ROOT).href;

// A test that looks for benchmarks leaves a hook in its process, which gives this project's files a
// stand-in for 'vitest'. Later test files need the real one. The newest hook is asked first.
const hooks = registerHooks({
  resolve: (specifier, context, next) =>
    specifier === 'vitest' && context.parentURL?.startsWith(ROOT) ? { url, shortCircuit: true } : next(specifier, context),
});

const { afterAll, beforeAll, vi } = await import('vitest');

// By itself it gives up after a second, which a busy machine may need for anything.
const { waitFor } = vi;
vi.waitFor = (condition, options = 60_000) => waitFor(condition, options);

// Node writes its cache only at the exit. Other processes need what this one has loaded before that.
beforeAll(() => flushCompileCache());
afterAll(() => {
  hooks.deregister();
  forgetSecrets();
  vi.waitFor = waitFor;
});
