import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';

const source = join(import.meta.dirname, '../../src');
const isCheckout = existsSync(join(source, 'harness/run/function/run-function.ts'));

export default defineConfig({
  test: {
    // A run takes longer than vitest's default of five seconds.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // In a project that has installed the package, this is not needed.
    alias: !isCheckout
      ? {}
      : {
          '@windtunnel/harness/run': join(source, 'harness/run/function/run-function.ts'),
          '@windtunnel/harness/scenario': join(source, 'harness/scenario/scenario.ts'),
          '@windtunnel/harness/testcontainers': join(source, 'harness/run/attach/attach.ts'),
        },
  },
});
